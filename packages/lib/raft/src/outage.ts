import type { PeerId } from '@ipfs-cluster/api'

/** A period without a leader. */
export interface Outage {
  /** Unix milliseconds at which the leader was lost, or this peer started. */
  readonly since: number
  /** Voting members that have not been heard from since. */
  readonly missing: readonly PeerId[]
}
