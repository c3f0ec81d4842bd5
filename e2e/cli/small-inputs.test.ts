import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { temporaryDirectory } from '../harness/directory.ts'
import { Peer } from '../harness/peer.ts'

const HELLO = 'bafkqabtimvwgy3yk'

let directory: ReturnType<typeof temporaryDirectory>
let peer: Peer

beforeAll(async () => {
  directory = temporaryDirectory()
  peer = await Peer.init({ directory: directory.path })
  await peer.start()
})

afterAll(async () => {
  await peer.dispose()
  directory[Symbol.dispose]()
})

async function upload(url: string, files: readonly string[]): Promise<string[]> {
  const form = new FormData()
  for (const text of files) form.append('file', new File([text], `${text}.txt`))
  const answer = await fetch(url, { method: 'POST', body: form })
  const lines = (await answer.text()).trim().split('\n')
  return lines.map((line) => {
    const { cid, Hash } = JSON.parse(line) as { cid?: string; Hash?: string }
    return cid ?? Hash ?? line
  })
}

/** Number of commits that led to the newest change. */
async function height(): Promise<number> {
  const answer = await fetch(`${peer.rest}/sync`)
  return ((await answer.json()) as { highest_height: number }).highest_height
}

it('pins unwrapped files individually in a single commit', async () => {
  const [, , , , proxyPort = ''] = (peer.env.CLUSTER_IPFSPROXY_LISTENMULTIADDRESS ?? '').split('/')
  const ways = [`${peer.rest}/add?name=many`, `http://127.0.0.1:${proxyPort}/api/v0/add?name=many`]
  for (const [i, url] of ways.entries()) {
    const before = await height()
    const cids = await upload(url, [`one ${i}`, `two ${i}`, `three ${i}`])
    expect(new Set(cids).size).toBe(3)
    for (const cid of cids) {
      expect((await peer.ctl('--enc=json', 'pin', 'ls', cid)).stdout).toContain('"name": "many"')
      const pinned = await fetch(`${peer.ipfsRpc}/pin/ls?arg=${cid}`, { method: 'POST' })
      expect(await pinned.text()).toContain(cid)
    }
    expect(await height()).toBe(before + 1)
  }
})

it('accepts a path with a trailing slash', async () => {
  for (const command of ['add', 'rm']) {
    expect(await peer.ctl('pin', command, '--no-status', `/ipfs/${HELLO}/`)).toMatchObject({ code: 0, stderr: '' })
  }
})
