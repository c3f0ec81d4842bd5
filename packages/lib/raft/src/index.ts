/**
 * @packageDocumentation
 *
 * Raft consensus with the wire protocol and the files of hashicorp/raft, for any {@link StateMachine}. `RaftCore` is the
 * algorithm without I/O; {@link RaftServer} connects it to timers, the log on disk and the transport.
 */
export type { Outage } from './outage.ts'
export type { StateMachine } from './state-machine.ts'
export type { Configuration, Entry, Position, Request, SnapshotPosition } from './core/types.ts'
export type { SnapshotFile } from './storage/snapshot-files.ts'
export { SnapshotFiles } from './storage/snapshot-files.ts'
export { isFromNewerCluster, RaftServer } from './server.ts'
export { membersWithout, RemovalDetector } from './removal-detector.ts'
export type { AskMembers } from './removal-detector.ts'
export type { RaftNetwork } from './transport.ts'
export { NEW_CLUSTER_TERMS } from './core/core.ts'
export { RaftLog } from './core/log.ts'
export { EntryType } from './core/types.ts'
export { DAMAGED_DATABASE, DATABASE, moveToBackup, namesIn, removeData, SNAPSHOTS } from './storage/data-directory.ts'
export { decodeEntry } from './storage/log-codec.ts'
export { readRecords } from './storage/log-records.ts'
export { EMPTY_LOG, RaftLogStore } from './storage/raft-log-store.ts'
export { Admission } from './admission.ts'
export { RaftTransport } from './transport.ts'
