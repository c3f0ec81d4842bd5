import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { Browser } from '../harness/browser.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { HostileSite } from '../harness/hostile-site.ts'
import type { PageRequest } from '../harness/hostile-site.ts'
import { Peer } from '../harness/peer.ts'

/** Content that nobody has pinned, inline in its CID. */
const OTHER = 'bafkqabtimvwgy3yk'

/** The parts of openapi.json that say which requests there are. */
interface Description {
  paths: Record<string, Record<string, unknown>>
}

needs('chromium').describe("a cross-origin page in a browser on the peer's machine", () => {
  const chromium = pathOf('chromium')
  const directory = temporaryDirectory()
  let peer: Peer
  let pinned: string
  let loose: string
  let before: unknown

  beforeAll(async () => {
    // As after `init` without --embedded-ipfs.
    const env = { CLUSTER_RESTAPI_CORSALLOWEDORIGINS: '*', CLUSTER_PINSVCAPI_CORSALLOWEDORIGINS: '*' }
    peer = await Peer.init({ directory: directory.path, env })
    await peer.start()
    pinned = (await peer.ctl('add', '--quieter', import.meta.filename)).stdout.trim()
    loose = await putBlock('in nobody’s pinset, so that a garbage collection takes it')
    before = await snapshot()
  })
  afterAll(async () => {
    await peer.dispose()
    directory[Symbol.dispose]()
  })

  it('cannot make changes through forms, fetch or images', async () => {
    const targets = [...(await restRequests(peer.rest)), ...pinsvcRequests(), ...ipfsRequests()]
    await using site = await HostileSite.open(targets)
    await using _browser = new Browser(chromium, `http://evil.example:${site.port}/page`, {
      'evil.example': '127.0.0.1'
    })
    const statuses = await site.report
    // Its requests do arrive: what every page may read can be read.
    expect(statuses).toMatchObject({ [`GET ${peer.rest}/id`]: 200 })
    expect(Object.entries(statuses).filter(([name, status]) => status < 400 && !name.endsWith('/id'))).toEqual([])
    expect(await snapshot()).toEqual(before)
  })

  // Only Linux has 127.0.0.2 by default.
  needs('linux').it('cannot read or change anything through DNS rebinding', async () => {
    const requests = [...(await restRequests('')), { method: 'GET', url: '/allocations' }]
    await using site = await HostileSite.open(requests, { host: '127.0.0.2', port: peer.restPort }, peer.restPort)
    await using _browser = new Browser(chromium, `http://evil.example:${peer.restPort}/page`, {
      'evil.example': '127.0.0.2'
    })
    const statuses = await site.report
    expect(Object.keys(statuses)).toHaveLength(requests.length)
    expect(new Set(Object.values(statuses))).toEqual(new Set([403]))
    expect(await snapshot()).toEqual(before)
  })

  it('sends requests that would succeed from a non-browser client', async () => {
    for (const { method, url } of ipfsRequests().filter((request) => request.url.includes('pin/add'))) {
      expect([200, 405]).toContain((await fetch(url, { method })).status)
    }
    expect((await fetch(`${peer.rest}/pins/${pinned}`, { method: 'DELETE' })).status).toBe(200)
    expect(await snapshot()).not.toEqual(before)
  })

  /** Each route that changes something, and one that every page may read. */
  async function restRequests(base: string): Promise<PageRequest[]> {
    const { paths } = (await (await fetch(`${peer.rest}/openapi.json`)).json()) as Description
    const requests = Object.entries(paths).flatMap(([path, methods]) => {
      const url =
        base + path.replace('{cid}', pinned).replace('{peer}', peer.id).replace('{namespace}/{path}', `ipfs/${OTHER}`)
      return Object.keys(methods).map((method) => ({ method: method.toUpperCase(), url }))
    })
    const changes = requests.filter(({ method }) => method !== 'GET')
    expect(changes.length).toBeGreaterThan(10)
    const withOther = changes.filter(({ url }) => url.includes(pinned))
    return [
      ...changes.map((request) => ({ ...request, ...(request.method === 'POST' && { body: `{"cid":"${OTHER}"}` }) })),
      ...withOther.map(({ method, url }) => ({ method, url: url.replace(pinned, OTHER) })),
      { method: 'GET', url: `${base}/id` }
    ]
  }

  function pinsvcRequests(): PageRequest[] {
    const base = urlOf('CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS')
    const body = `{"cid":"${OTHER}"}`
    return [
      { method: 'POST', url: `${base}/pins`, body },
      { method: 'POST', url: `${base}/pins/${pinned}`, body },
      { method: 'DELETE', url: `${base}/pins/${pinned}` }
    ]
  }

  /** Commands of the IPFS node, to the proxy before it and to itself, by both methods. */
  function ipfsRequests(): PageRequest[] {
    const commands = [
      ...[`pin/add?arg=${OTHER}`, `pin/rm?arg=${pinned}`, `pin/update?arg=${pinned}&arg=${OTHER}`, 'add', 'repo/gc'],
      ...['block/put?pin=true', 'dag/put?pin=true', `block/rm?arg=${loose}`]
    ]
    const bases = ['CLUSTER_IPFSPROXY_LISTENMULTIADDRESS', 'CLUSTER_IPFSNODE_APIMULTIADDRESS'].map(urlOf)
    return bases.flatMap((base) =>
      commands.flatMap((command) => ['GET', 'POST'].map((method) => ({ method, url: `${base}/api/v0/${command}` })))
    )
  }

  function urlOf(variable: string): string {
    const [, , host = '', , port = ''] = (peer.env[variable] ?? '').split('/')
    return `http://${host}:${port}`
  }

  /** All that the requests would change. */
  async function snapshot(): Promise<unknown> {
    const read = async (url: string, method = 'GET'): Promise<string> => (await fetch(url, { method })).text()
    return {
      pinset: await read(`${peer.rest}/allocations`),
      schedulingStates: await read(`${peer.rest}/peers/scheduling`),
      rebalance: await read(`${peer.rest}/rebalance`),
      pins: await read(`${peer.ipfsRpc}/pin/ls`, 'POST'),
      blocks: (await read(`${peer.ipfsRpc}/refs/local`, 'POST')).split('\n').sort()
    }
  }

  async function putBlock(content: string): Promise<string> {
    const body = new FormData()
    body.append('data', new Blob([content]))
    const answer = await fetch(`${peer.ipfsRpc}/block/put`, { method: 'POST', body })
    return ((await answer.json()) as { Key: string }).Key
  }
})
