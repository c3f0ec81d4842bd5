import type { CodedOverview } from './erasure.ts'
import type { PinsOverview } from '../peers/overview.ts'
import type { PeerId } from '../identifiers/peer.ts'

/** States of pins that lack replicas, or may lack them, named as the counts of `PinsOverview` in JSON. */
export const COPY_STATES = ['reduced', 'under_replicated', 'unavailable', 'uncertain'] as const
export type CopyState = (typeof COPY_STATES)[number]

/** Availability of the content of a cluster, as seen by one peer. */
export interface Safety {
  /** The peer that counted. */
  peer: PeerId
  /** Peers that were counted as offline on request, whether or not they are. */
  without: PeerId[]
  /** Number of pins without a replica, and of erasure-coded items that cannot be read. */
  unavailable: number
  /** Number of these that are unavailable with the peers of {@link without}, too. */
  alreadyUnavailable: number
  /**
   * Upper bound of the further pins and items that may be unavailable, because the holdings of some peers are unknown.
   * With {@link without}, only of those that these peers may hold.
   */
  possiblyUnavailable: number
  /**
   * Number of available pins with fewer replicas than their minimum, and of erasure-coded items that may be lost with the
   * next peer.
   */
  underReplicated: number
  pins: PinsOverview
  /** Erasure-coded items, which are not among the pins above; undefined until the peer has checked all of them. */
  erasure?: CodedOverview | undefined
}
