import type { PeerId } from '../identifiers/peer.ts'
import type { Time } from '../time.ts'

/** A value that a peer publishes about itself. */
export interface Metric {
  name: string
  peer: PeerId
  value: string
  /** Unix nanoseconds on the sender's clock. */
  expire: bigint
  valid: boolean
  /** Ranks peers: larger is better. */
  weight: bigint
  /** True if equal values form a group (tags), false if values rank peers. */
  partitionable: boolean
  /** Unix nanoseconds, set by the receiver. */
  receivedAt: bigint
}

/** A metric that expired without a successor. */
export interface Alert extends Metric {
  triggeredAt: Time
}
