import { join } from 'node:path'
import type { HealthCheck } from '@ipfs-cluster/api'
import { encodePin, pinKey } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { levelDatastore } from '@ipfs-cluster/datastore'
import type { Write } from '@ipfs-cluster/datastore'
import { blockIdOf } from '@ipfs-cluster/merkle-crdt'
import type { CompactionResult, Delta } from '@ipfs-cluster/merkle-crdt'
import { pinOf, testReplica } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import type { TestReplica } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { makeBlock } from '../../packages/lib/merkle-crdt/src/blocks/delta-block.ts'
import { Heads } from '../../packages/lib/merkle-crdt/src/set/heads.ts'
import { rawCid } from './cids.ts'
import type { Peer } from './peer.ts'

/** Milliseconds of history that no test outlasts, so that only a forced pass deletes blocks. */
export const LONG_HISTORY = 86_400_000

/** The same as the environment of a peer. */
export const COMPACTING: Readonly<Record<string, string>> = { CLUSTER_CRDT_HISTORY: '24h' }

const WRITES_PER_BATCH = 4000

/** Bytes. Block IDs are random, so LevelDB would rewrite small tables many times. */
const BULK_BUFFER_SIZE = 256 << 20

/** Directory of the datastore that has the pinset of a peer. */
export function storeOf(peer: Peer): string {
  return join(peer.directory, 'peer', 'leveldb')
}

/** Opens the pinset of a stopped peer, without a network or periodic tasks. */
export async function openStore(
  location: string,
  { history = LONG_HISTORY, ...options }: { history?: number; writeBufferSize?: number } = {}
): Promise<TestReplica & AsyncDisposable> {
  const replica = testReplica({ history }, { datastore: levelDatastore({ location, ...options }) })
  await replica.datastore.open()
  await replica.consensus.start()
  return { ...replica, [Symbol.asyncDispose]: () => replica.stop() }
}

/** Folds and deletes all blocks of a stopped peer. */
export async function compactStore(location: string): Promise<CompactionResult> {
  await using store = await openStore(location)
  return await store.consensus.set.compact()
}

/**
 * Appends pin and unpin cycles to the history of a stopped peer, with one change per block. They leave the pinset
 * unchanged, so only blocks and heads are written, which is much faster than the API.
 */
export async function appendCycles(location: string, cycles: number): Promise<void> {
  await using store = await openStore(location, { writeBufferSize: BULK_BUFFER_SIZE })
  const { datastore } = store
  const { keys, heads: cids, maxHeight: height } = store.consensus.set
  const before = new Heads(cids.map((cid) => ({ id: blockIdOf(cid), cid, height })))
  let heads = before
  const writes: Write[] = []
  const append = (changes: Partial<Delta>): string => {
    const priority = heads.maxHeight + 1
    const { id, cid, bytes } = makeBlock({ elements: [], tombstones: [], ...changes, priority }, heads.cids())
    heads = new Heads([{ id, cid, height: priority }])
    writes.push({ type: 'put', key: keys.blocks + id, value: bytes })
    writes.push({ type: 'put', key: keys.processedBlock(id), value: new Uint8Array(0) })
    return id
  }
  const template = pinOf(rawCid(''))
  for (let i = 0; i < cycles; i++) {
    const cid = rawCid(`cycle ${heads.maxHeight}`)
    const key = pinKey(cid)
    const id = append({ elements: [{ key, value: encodePin({ ...template, cid }) }] })
    append({ tombstones: [{ key, id }] })
    if (writes.length >= WRITES_PER_BATCH) await datastore.batch(writes.splice(0))
  }
  // With the old heads in the summary, the next start would scan all blocks.
  const summary = JSON.parse(new TextDecoder().decode(await datastore.get(keys.summary))) as object
  const value = Buffer.from(JSON.stringify({ ...summary, heads: heads.ids() }))
  await datastore.batch([...writes, ...heads.writesSince(before, keys), { type: 'put', key: keys.summary, value }])
  await datastore.reclaim?.({})
}

/** The `state` of `GET /sync`. */
export async function syncState(peer: Peer): Promise<string> {
  return ((await (await fetch(`${peer.rest}/sync`)).json()) as { state: string }).state
}

/** The health check `history`: `ok`, or its state, text and advice. */
export async function historyCheck(peer: Peer): Promise<string> {
  const checks = (await (await fetch(`${peer.rest}/health/checks`)).json()) as HealthCheck[]
  const { state = 'ok', text, advice } = checks.find(({ name }) => name === 'history') ?? {}
  return state === 'ok' ? state : `${state}: ${text}; ${advice}`
}
