/**
 * @packageDocumentation
 *
 * The CRDT consensus: the pinset is a replicated set (`merkle-crdt`), which every peer changes without coordination.
 * This directory adds what concerns pins: conditions on changes, the index of the pinset, reallocations that give way
 * to changes of users, batching with its journal, members and trust. Bytes on the wire and on disk match the Go release
 * v1.1.6.
 *
 * @example
 * const consensus = crdt({ trustedPeers: ['*'] })({ peerId, datastore, hooks, logger })
 * await startAll([datastore, consensus])
 * await consensus.logPin(pin)
 * await stopAll([datastore, consensus])
 */
import { CrdtConsensus } from './crdt.ts'
import type { CrdtComponents, CrdtInit } from './interface.ts'

export type { BatchingOptions } from './batcher.ts'
export { EVERYBODY } from './defaults.ts'
export type { CrdtConsensus } from './crdt.ts'
export type * from './interface.ts'
export { crdtTopic } from './topic.ts'
export type { CompactionResult, StoredChange } from '@ipfs-cluster/merkle-crdt'

/** The CRDT consensus. */
export function crdt(init: CrdtInit = {}): (components: CrdtComponents) => CrdtConsensus {
  return (components) => new CrdtConsensus(components, init)
}
