import type { Entry, SnapshotPosition } from './core/types.ts'
import type { SnapshotFile, SnapshotFiles } from './storage/snapshot-files.ts'

/** The replicated state, to which a server applies committed entries. The server halts if a change of it fails. */
export interface StateMachine {
  /** The last applied entry, with the configuration at that point. */
  readonly applied: SnapshotPosition
  /** Number of items. A larger state is saved less often. */
  readonly size: number
  /** Applies entries in order, skipping those that are applied already. */
  apply(entries: readonly Entry[]): Promise<void>
  /** Replaces the state with the content of a snapshot. Must be repeatable after a crash. */
  restore(file: SnapshotFile): Promise<void>
  /** Writes a snapshot of the current state. */
  save(snapshots: SnapshotFiles): Promise<SnapshotFile>
}
