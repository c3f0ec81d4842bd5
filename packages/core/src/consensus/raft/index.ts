/**
 * @packageDocumentation
 *
 * The Raft consensus: peers elect a leader, and a change is committed once a majority has stored it on disk. Messages,
 * log entries and snapshots match the Go release v1.1.6, so peers of both implementations can form one cluster and use
 * the same directory.
 *
 * @example
 * const consensus = raft({ dataFolder: '/home/me/.ipfs-cluster/raft' })({ peerId, datastore, hooks, logger, network })
 * await startAll([datastore, consensus])
 * await consensus.ready()
 * await consensus.logPin(pin)
 * await stopAll([datastore, consensus])
 */
import type { RaftComponents, RaftInit } from './interface.ts'
import { RaftConsensus } from './raft.ts'

export { changeResultMsgpack, forwardedChangeMsgpack } from './forwarded-change.ts'
export { raftInitFromConfig } from './from-config.ts'
export type * from './interface.ts'
export type { RaftConsensus } from './raft.ts'

/** Creates the Raft consensus. */
export function raft(init: RaftInit): (components: RaftComponents) => RaftConsensus {
  return (components) => new RaftConsensus(components, init)
}
