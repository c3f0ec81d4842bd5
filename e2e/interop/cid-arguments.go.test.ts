import { FakeCluster } from '@ipfs-cluster/testing/http/fake-cluster'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { EventFeed, pinsvcRoutes, restRoutes } from '../../packages/http/src/index.ts'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import type { Peer } from '../harness/peer.ts'
import { files, objectsOf, rpc, store } from './kubo-rpc.shared.ts'

const CONTENT = 'the content'
const NAME = 'a b+ü%41?#;&.txt'
const TREE = files({ d: null, 'd/sub': null, [`d/sub/${NAME}`]: CONTENT })

/** Bases that Go decodes in any case. */
const CASE_INSENSITIVE = /^base(16|32|32hex|32pad|32hexpad|36)$/

/** Routes that take a CID, with `@` in its place. */
const CID_ROUTES = Object.entries({ rest: restRoutes(new EventFeed(new FakeCluster())), pinsvc: pinsvcRoutes }).flatMap(
  ([api, routes]) =>
    routes.flatMap(({ method, path, pathParameters, queryParameters }) =>
      [
        ...pathParameters.filter(({ type }) => type === 'cid').map(({ name }) => path.replace(`{${name}}`, '@')),
        ...queryParameters.filter(({ type }) => type === 'cid').map(({ name }) => `${path}?${name}=@`)
      ].map((target) => [api, method, target])
    )
)

const escapePath = (path: string): string => path.split('/').map(encodeURIComponent).join('/')

needs('kubo', 'go-release').describe('every form of a CID or path gives the same result', () => {
  const stack = new AsyncDisposableStack()
  let kubo: Kubo
  let peer: Peer
  let embedded: Peer
  let goPeer: Peer
  let pinsvc: string
  let cid: string
  /** Forms of `cid`: other encodings, paths of its own, paths below a directory, and paths below an IPNS name. */
  const forms = { encodings: [] as string[], roots: [] as string[], below: [] as string[], named: [] as string[] }

  beforeAll(async () => {
    const namespace = stack.use(await Namespace.open())
    const { path } = stack.use(temporaryDirectory())
    kubo = stack.adopt(await startKubo(pathOf('kubo'), path, namespace), (node) => node.stop())
    const start = (ipfsPort: number | undefined, bins?: string): Promise<Peer> =>
      stack.use(new TestCluster({ namespace, intervals: 'default' })).add(bins, { ipfsPort })
    peer = await start(kubo.port)
    goPeer = await start(kubo.port, pathOf('go-release'))
    embedded = await start(undefined)
    const port = Number(peer.env['CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS']?.split('/').at(-1))
    pinsvc = `http://127.0.0.1:${await namespace.reach(port)}`

    const directory = await store(kubo.rpc, TREE, 'cid-version=1')
    await store(embedded.ipfsRpc, TREE, 'cid-version=1')
    cid = await store(kubo.rpc, files({ a: CONTENT }), 'cid-version=1')
    for (const { Name } of objectsOf<{ Name: string }[]>(await rpc(kubo.rpc, 'cid/bases')).flat()) {
      // Raw bytes are not text.
      if (Name === 'identity') continue
      const { text } = await rpc(kubo.rpc, `multibase/encode?b=${Name}`, files({ a: new Blob([CID.parse(cid).bytes]) }))
      forms.encodings.push(
        text,
        ...(CASE_INSENSITIVE.test(Name) ? [text.slice(0, 9) + text.slice(9).toUpperCase()] : [])
      )
    }
    forms.roots = [`${cid}/`, `/ipfs/${cid}`, `/ipfs/${cid}/`, `/ipld/${cid}`, `//ipfs//${cid}/.`, `/${cid}`]
    forms.roots.push(`/ipfs/${directory}/../${cid}`, `ipfs://${cid}`, `ipfs:${cid}`)
    forms.below = [directory, `/ipfs/${directory}`, `/ipfs/${directory}/x/..//.`, `ipfs://${directory}`].map(
      (root) => `${root}/sub/${NAME}`
    )
    const [published] = objectsOf<{ Name: string }>(
      await rpc(kubo.rpc, `name/publish?offline&allow-offline&arg=${directory}`)
    )
    forms.named = ['/ipns/', 'ipns://'].map((prefix) => `${prefix}${published!.Name}/sub/${NAME}`)
  })
  afterAll(() => stack.disposeAsync())

  const allForms = (): string[] => Object.values(forms).flat()

  /** Runs a request with `cid` and with each form, each time while `cid` is pinned. @returns the common result */
  async function compare<T>(texts: string[], run: (text: string) => Promise<T>): Promise<T> {
    const results = new Map<string, T>()
    for (const text of [cid, ...texts]) {
      expect((await rpc(peer.rest, `pins/${cid}`)).status).toBe(200)
      results.set(text, await run(text))
      // One of the routes denies the CID.
      await (await fetch(`${peer.rest}/denylist/${cid}`, { method: 'DELETE' })).text()
    }
    const expected = results.get(cid)!
    expect(results).toEqual(new Map([cid, ...texts].map((text) => [text, expected])))
    return expected
  }

  /** Leaves out times and statuses, which change between requests. */
  const summary = (status: number | string, text: string): { status: number | string; isFound: boolean } => ({
    status,
    isFound: text.includes(cid) || text.includes(CONTENT)
  })

  async function request(method: string, url: string, body?: object): Promise<ReturnType<typeof summary>> {
    const response = await fetch(url, { method, ...(body && { body: JSON.stringify(body) }) })
    const text = await response.text()
    expect([url, text]).toEqual([url, expect.not.stringContaining('invalid cid')])
    return summary(response.status, text)
  }

  it('in Kubo, which defines the forms', async () => {
    // Older versions lack URIs, and none takes a CID with a slash as a path.
    const texts = allForms().filter((text) => !/^(ip[fn]s:|m.*\/)/i.test(text))
    const result = await compare(texts, (text) => rpc(kubo.rpc, `cat?arg=${encodeURIComponent(text)}`))
    expect(result.text).toBe(CONTENT)
  })

  it('in the Go release', async () => {
    const texts = allForms().filter((text) => !/^(ip[fn]s:|m.*\/)/i.test(text))
    const result = await compare(texts, (text) => rpc(goPeer.ipfsProxy, `pin/add?arg=${encodeURIComponent(text)}`))
    expect(result).toEqual({ status: 200, text: `{"Pins":["${cid}"]}` })
  })

  it.each([...CID_ROUTES, ['pinsvc', 'POST', '/pins']])('in the %s API: %s %s', async (api, method, target) => {
    const path = target.replace('{cid}', cid).replace('{peer}', peer.id).replace('{namespace}/{path...}', `ipfs/${cid}`)
    const filter = api === 'pinsvc' && path.includes('?') ? '&status=queued,pinning,pinned,failed' : ''
    // As in the Go release, an escaped slash ends a path segment.
    const texts = forms.encodings.filter((text) => !path.includes('/@') || !text.includes('/'))
    await compare(texts, (text) => {
      const url = (api === 'rest' ? peer.rest : pinsvc) + path.replace('@', encodeURIComponent(text)) + filter
      return request(method, url, api === 'pinsvc' && method === 'POST' ? { cid: text } : undefined)
    })
  })

  it('in a batch', async () => {
    const result = await compare(forms.encodings, (text) => request('POST', `${peer.rest}/pins/batch`, { cid: text }))
    expect(result).toEqual({ status: 200, isFound: true })
  })

  it.each([
    ['POST', '/pins'],
    ['DELETE', '/pins'],
    ['GET', '/content']
  ])('in %s %s/{path}', async (method, prefix) => {
    const texts = allForms().filter((text) => /^(\/+ip|[^/:]+$)/.test(text))
    const result = await compare(texts, (text) =>
      request(method, peer.rest + prefix + escapePath(text.startsWith('/') ? text : `/ipfs/${text}`))
    )
    expect(result).toEqual({ status: 200, isFound: true })
  })

  it('except that content below a name is not cached', async () => {
    const { headers } = await fetch(`${peer.rest}/content${escapePath(forms.named[0]!)}`, { method: 'HEAD' })
    expect(headers.get('cache-control')).toBe('no-cache')
  })

  it.each(['pin/add?', 'pin/rm?', 'pin/ls?', 'pin/update?arg=@&'])('in the proxy: %s', async (target) => {
    const result = await compare(allForms(), (text) =>
      rpc(peer.ipfsProxy, `${target}arg=@`.replaceAll('@', encodeURIComponent(text)))
    )
    expect(result).toEqual({ status: 200, text: expect.stringContaining(cid) })
  })

  it('for a CIDv0 with a multibase prefix', async () => {
    const v0 = await store(kubo.rpc, files({ a: CONTENT }))
    for (const text of [`z${v0}`, `f${Buffer.from(CID.parse(v0).bytes).toString('hex')}`]) {
      expect(await rpc(peer.ipfsProxy, `pin/add?arg=${text}`)).toEqual(await rpc(kubo.rpc, `pin/add?arg=${text}`))
    }
  })

  it.each(['block/get', 'block/stat', 'cat', 'dag/export', 'dag/get', 'dag/resolve', 'dag/stat', 'pin/add', 'refs'])(
    'in the embedded node: %s',
    async (command) => {
      const texts = [...forms.encodings, ...forms.roots, ...forms.below]
      const result = await compare(texts, (text) => rpc(embedded.ipfsRpc, `${command}?arg=${encodeURIComponent(text)}`))
      expect(result.status).toBe(200)
    }
  )

  it('in the gateway of the embedded node', async () => {
    const texts = forms.encodings.filter((text) => !text.includes('/'))
    const result = await compare(texts, (text) =>
      request('GET', `${embedded.gateway}/ipfs/${encodeURIComponent(text)}`)
    )
    expect(result).toEqual({ status: 200, isFound: true })
  })

  it.each([
    ['pin add --no-status @', 'path', 0],
    ['pin add bafkqaaa @ bafkqaaa', 'path', 0],
    ['pin rm --no-status @', 'path', 0],
    ['pin update --no-status CID @', 'path', 0],
    ['get --output - @', 'path', 0],
    ['pin update --no-status @ CID', 'bare CID', 0],
    ['pin ls @', 'cid', 0],
    ['pin set --name x @', 'cid', 0],
    ['status @', 'cid', 0],
    ['recover @', 'cid', 0],
    ['ec show @', 'cid', 2],
    ['ec repair @', 'cid', 2]
  ])('in ipfs-cluster-ctl %s', async (line, kind, status) => {
    const texts = kind === 'path' ? allForms() : [...forms.encodings, ...(kind === 'cid' ? forms.roots : [])]
    const result = await compare(texts, async (text) => {
      const args = line.replace('CID', cid).split(' ')
      const { code, stdout, stderr } = await peer.ctl(...args.map((arg) => (arg === '@' ? text : arg)))
      return summary(code, stdout + stderr)
    })
    expect(result).toEqual({ status, isFound: true })
  })
})
