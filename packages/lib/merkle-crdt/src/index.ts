/**
 * @packageDocumentation
 *
 * A replicated set of keys with values, compatible on the wire and on disk with go-ds-crdt as the Go release of IPFS
 * Cluster uses it. Every replica changes the set without coordination and sends each change as a delta. Deltas form a
 * DAG of blocks; replicas with the same deltas have the same set, whatever the order in which they arrived. Values are
 * bytes that the set does not look into.
 *
 * Blocks travel between connected peers by bitswap, and between peers of this implementation by a protocol that pushes
 * new blocks and sends a whole range of the DAG in one stream.
 *
 * @example
 * async function startReplica() {
 *   const libp2p = await createLibp2p(options)
 *   const datastore = memoryDatastore()
 *   const deltas = deltaExchange()({ network: protocolNetwork({ libp2p }), logger, dag: () => set })
 *   const set = merkleCrdt()({ datastore, deltas, logger })
 *   await startAll([datastore, deltas, set])
 *   return { libp2p, set }
 * }
 *
 * const [a, b] = [await startReplica(), await startReplica()]
 * await a.set.put('greeting', Buffer.from('hello'))
 * await b.set.put('name', Buffer.from('world'))
 * // Soon after the dial, both replicas contain both entries.
 * await a.libp2p.dial(b.libp2p.getMultiaddrs())
 */
import { PeerDeltaExchange } from './exchange/delta-exchange.ts'
import type { DeltaExchange, DeltaExchangeComponents, DeltaExchangeInit } from './exchange/interface.ts'
import type { MerkleCrdtComponents, MerkleCrdtInit } from './interface.ts'
import { MerkleCrdt } from './merkle-crdt.ts'

export type { Row } from './base/rows.ts'
export { blockIdOf, cidOfBlockId } from './blocks/block-id.ts'
export type { BlockId } from './blocks/block-id.ts'
export type { BlockReader } from './blocks/blockstore.ts'
export { readBlock } from './blocks/delta-block.ts'
export type { DeltaBlock, HashedBlock } from './blocks/delta-block.ts'
export type { Delta, Element, Tombstone } from './blocks/delta.ts'
export { DEFAULT_NAMESPACE, DEFAULT_REBROADCAST_INTERVAL, DEFAULT_REPAIR_INTERVAL } from './defaults.ts'
export { DELTAS_PROTOCOL } from './exchange/defaults.ts'
export type * from './exchange/interface.ts'
export type * from './history/interface.ts'
export type * from './interface.ts'
export type { LogTexts } from './log-texts.ts'
export type { MerkleCrdt } from './merkle-crdt.ts'
export type { Change, ConditionalChange, Put, Removal } from './set/changes.ts'
export { changeSize } from './set/changes.ts'
export { CrdtKeys } from './set/keys.ts'
export { beats, liveIds } from './set/merge.ts'
export type { History, KeyChange, Merge, SetView, Winner } from './set/merge.ts'
export type { ReplaceOptions } from './set/replica.ts'
export type { BulkIndex, SetIndex, ValueChange } from './set/set-index.ts'
export type { StoredChange } from './set/stored-changes.ts'
export type { Effect } from './set/transaction.ts'
export type { CommitView } from './set/writer.ts'
export type * from './sync/interface.ts'
export type { SyncProgress } from './sync/progress.ts'

/** Creates a replica of the set. */
export function merkleCrdt(init: MerkleCrdtInit = {}): (components: MerkleCrdtComponents) => MerkleCrdt {
  return (components) => new MerkleCrdt(components, init)
}

/** Creates the exchange of delta blocks between peers. */
export function deltaExchange(init: DeltaExchangeInit = {}): (components: DeltaExchangeComponents) => DeltaExchange {
  return (components) => new PeerDeltaExchange(components, init)
}
