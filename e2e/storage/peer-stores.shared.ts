/** Each store of a peer in each wrong state, on real processes. `node-stores.shared.ts` has those of the IPFS node. */
import { randomBytes } from 'node:crypto'
import { cpSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { TestCluster } from '../harness/cluster.ts'
import { discardUnpinned } from '../harness/garbage.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { ipfsPins, pinnedCids } from '../harness/pins.ts'
import { call } from '../harness/public-network.ts'
import { LONG_GRACE_PERIOD } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'

const STORES = { pinset: 'leveldb', records: 'records', raft: 'raft' }
const STATES = ['missing', 'empty', 'older', 'foreign', 'back'] as const

type Store = keyof typeof STORES
type State = (typeof STATES)[number]
type Cell = readonly [store: Store, state: State, peers: number]

/** Every store and state, for a peer that is alone and for one with a majority of other members. */
export const ALL_CELLS: readonly Cell[] = (Object.keys(STORES) as Store[]).flatMap((store) =>
  STATES.flatMap((state) => [1, 3].map((peers) => [store, state, peers] as const))
)

export function testPeerStores(cells: readonly Cell[]): void {
  it.each(cells)('%s: %s, in a cluster of %i', async (store, state, count) => {
    // The only replica must stay on the peer while it is down.
    await using cluster = new TestCluster({ env: LONG_GRACE_PERIOD })
    const options = { ipfsPort: undefined, init: store === 'raft' ? ['--consensus', 'raft'] : [] }
    // The founder of a Raft cluster has no --bootstrap.
    const peer = await cluster.add(OUR_BINS, options)
    for (let i = 1; i < count; i++) await cluster.add(OUR_BINS, options)
    await cluster.settled()
    const path = join(peer.directory, 'peer', STORES[store])
    const copy = join(peer.directory, 'copy')
    const contents = new Map([await addOnlyTo(peer)])
    await peer.stop()
    cpSync(path, copy, { recursive: true })
    await peer.start()
    await cluster.settled()
    const token = await addUser(peer)
    contents.set(...(await addOnlyTo(peer)))
    const backup = join(peer.directory, 'backup')
    for (const each of cluster.peers) await untilComplete(each, contents, token)
    expect(await peer.ctl('backup', 'export', backup)).toMatchObject({ code: 0 })
    await peer.stop()

    const original = join(peer.directory, 'original')
    renameSync(path, original)
    if (state === 'empty' || state === 'back') mkdirSync(join(path, 'lost+found'), { recursive: true })
    if (state === 'older') renameSync(copy, path)
    if (state === 'foreign') {
      await using other = new TestCluster()
      const source = await other.add(OUR_BINS, options)
      await source.stop()
      renameSync(join(source.directory, 'peer', STORES[store]), path)
    }

    const isRefused = state === 'foreign' || (count === 1 && store !== 'records')
    if (isRefused) {
      const { code, stderr } = await peer.service(['daemon'])
      expect([code, stderr]).toEqual([1, expect.stringMatching(/To accept the loss, run "(.* state cleanup|mv .*)"/)])
      if (state === 'missing') expect(await peer.service(['state', 'export'])).toMatchObject({ code: 1, stdout: '' })
    } else await peer.start()
    if (state === 'back') {
      if (peer.running) await peer.stop()
      rmSync(path, { recursive: true })
      renameSync(original, path)
    } else if (isRefused && store === 'records') renameSync(path, `${path}.old`)
    else if (isRefused) expect(await peer.service(['state', 'cleanup', '--force'])).toMatchObject({ code: 0 })
    if (!peer.running) await peer.start()

    if (count === 1 && state !== 'back') {
      expect((await peer.ctl('backup', 'export', backup)).code).toBe(2)
      await expectStored(peer, contents)
      expect(await peer.ctl('backup', 'restore', backup)).toMatchObject({ code: 0 })
      if (store === 'records') await peer.ctl('state', 'accept-loss', '--force')
    }
    await untilComplete(peer, contents, token)
    await expectStored(peer, contents)
  })
}

/** Adds content whose only replica is on a peer. */
async function addOnlyTo(peer: Peer): Promise<[string, Buffer]> {
  const content = randomBytes(300_000)
  const body = new FormData()
  body.append('file', new Blob([content]))
  const query = `replication-min=1&replication-max=1&user-allocations=${peer.id}&stream-channels=false`
  const [{ cid }] = (await (await fetch(`${peer.rest}/add?${query}`, { method: 'POST', body })).json()) as [
    { cid: string }
  ]
  await until(async () => (await ipfsPins(peer.ipfsRpc)).includes(cid))
  return [cid, content]
}

async function addUser(peer: Peer): Promise<string> {
  await peer.ctl('user', 'add', 'alice')
  return (await peer.ctl('token', 'add', '--user', 'alice')).stdout.trim()
}

function untilComplete(peer: Peer, contents: ReadonlyMap<string, Buffer>, token: string): Promise<void> {
  return until(async () => {
    const pinned = await pinnedCids(peer)
    const login = await peer.ctl('--token', token, 'whoami')
    return contents.keys().every((cid) => pinned.has(cid)) && login.stdout.includes('alice')
  })
}

async function expectStored(peer: Peer, contents: ReadonlyMap<string, Buffer>): Promise<void> {
  await discardUnpinned([peer])
  for (const [cid, content] of contents)
    expect([cid, content.equals(await call(peer.ipfsRpc, `cat?offline=true&arg=${cid}`))]).toEqual([cid, true])
}
