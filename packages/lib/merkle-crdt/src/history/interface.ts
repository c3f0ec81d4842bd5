import type { PeerId } from '@ipfs-cluster/api'

/** The state of the history of a replica. */
export interface HistoryStatus {
  /** Milliseconds for which blocks are kept; `Infinity` if all are. */
  readonly history: number
  /** True if the replica lacks old blocks, and stores only their base. */
  readonly isPruned: boolean
  /** Numbers of blocks and live additions in the base, and its approximate bytes. */
  readonly base: { readonly blocks: number; readonly additions: number; readonly size: number }
  /** True while the base of another replica is being fetched or applied. */
  readonly isJoining: boolean
  /** The error of the last join, until the replica has merged the changes that it needed. */
  readonly joinError: string | undefined
  /** The error of the last compaction pass, if it failed. */
  readonly compactionError: string | undefined
  /**
   * Replicas that need all blocks, if the last pass kept old blocks for them because no archive has confirmed these
   * blocks.
   */
  readonly heldFor: readonly PeerId[]
  /** Connected replicas that cannot join a base, if this replica is pruned and no connected replica is an archive. */
  readonly stranded: readonly PeerId[]
  /** Number of additions from a damaged base that only this replica is known to store. */
  readonly salvaged: number
}

/** The outcome of a compaction pass. */
export interface CompactionResult {
  /** Number of blocks that were added to the base. */
  readonly folded: number
  /** Number of blocks that were deleted. */
  readonly deleted: number
  /** See {@link HistoryStatus.heldFor}. */
  readonly heldFor: readonly PeerId[]
}
