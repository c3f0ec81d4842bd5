import { Readable } from 'node:stream'
import { pinKey } from '@ipfs-cluster/core/codec'
import { CID } from 'multiformats/cid'
import { pinnedCids } from '../../e2e/harness/pins.ts'
import type { ImportedPeer } from '../lib/imported-peer.ts'
import { importedPeer } from '../lib/imported-peer.ts'
import type { Figure, Scenario } from '../lib/scenario.ts'
import { settled } from '../lib/settled.ts'
import { median } from '../lib/statistics.ts'

const SIZES = { small: [200], full: [100_000], large: [100_000] }
const USERS = 10
const REPEATS = 21

const scenario = importedPeer({ name: 'requests', sizes: SIZES, isHeld: true, measure })

/** First pages of a user, while each of ten users has a request for every pin. The Go release has no users. */
export const requests: Scenario = {
  ...scenario,
  run: async (context) => (context.hasBatches ? scenario.run(context) : [])
}

async function measure({ peer }: ImportedPeer): Promise<Figure[]> {
  await peer.start()
  const send = async (path: string, init: object): Promise<string> => {
    const response = await fetch(peer.rest + path, { duplex: 'half', ...init })
    if (response.status !== 200) throw new Error(`${path}: ${response.status} ${await response.text()}`)
    return response.text()
  }
  const cids = [...(await pinnedCids(peer))]
  // Otherwise, the peer would measure the pins and work through the new requests while the pages are timed.
  await send('/records', { method: 'POST', body: cids.map(sizeRecordOf).join('') })
  await send('/users', { method: 'POST', body: '{"name":"user5"}' })
  for (let user = 0; user < USERS; user++)
    await send('/records', { method: 'POST', body: Readable.from(recordsOf(`user${user}`, cids)) })
  await settled(peer.daemon)
  const { token } = JSON.parse(await send('/tokens', { method: 'POST', body: '{"user":"user5"}' })) as { token: string }
  const figures: Figure[] = []
  for (const path of ['/allocations?limit=100', '/allocations?limit=100&order=newest', '/pins?limit=100']) {
    const durations: number[] = []
    for (let n = 0; n < REPEATS; n++) {
      const start = performance.now()
      const page = await send(path, { headers: { authorization: `Bearer ${token}` } })
      durations.push(performance.now() - start)
      if (page.split('"name":"file ').length !== 101) throw new Error(`${path} did not list 100 requests`)
    }
    figures.push({ name: `GET ${path}`, value: median(durations), unit: 'ms' })
  }
  return figures
}

function sizeRecordOf(cid: string): string {
  return `${JSON.stringify({ key: `size:${pinKey(CID.parse(cid))}`, value: '{"bytes":1000}' })}\n`
}

function* recordsOf(owner: string, cids: readonly string[]): Generator<Buffer> {
  for (const [n, cid] of cids.entries()) {
    const id = (2 ** 46 + n).toString(16).padEnd(24, '0')
    const value = JSON.stringify({ id, owner, cid, created: new Date(n), name: `file ${n}` })
    yield Buffer.from(`${JSON.stringify({ key: `request:${owner}:${id}`, value })}\n`)
  }
}
