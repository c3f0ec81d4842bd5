import { absentable, integer, list } from '../json/codec.ts'
import { peerId } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'
import { CodedOverview } from './erasure.ts'
import { PinsOverview } from '../peers/overview.ts'

/** States of pins that lack replicas, or may lack them, named as the counts of `PinsOverview` in JSON. */
export const REPLICATION_STATES = ['reduced', 'under_replicated', 'unavailable', 'uncertain'] as const
export type ReplicationState = (typeof REPLICATION_STATES)[number]

/** Availability of the content of a cluster, as seen by one peer. */
export interface Safety extends Infer<typeof Safety> {}
export const Safety = struct('Safety', {
  /** The peer that counted. */
  peer: field('peer', peerId),
  /** Peers that were counted as offline on request, whether or not they are. */
  without: field('without', list(peerId)),
  /** Number of pins without a replica, and of erasure-coded items that cannot be read. */
  unavailable: field('unavailable', integer),
  /** Number of these that are unavailable with the peers of `without`, too. */
  alreadyUnavailable: field('already_unavailable', integer),
  /**
   * Upper bound of the further pins and items that may be unavailable, because the holdings of some peers are unknown.
   * With `without`, only of those that these peers may hold.
   */
  possiblyUnavailable: field('possibly_unavailable', integer),
  /**
   * Number of available pins with fewer replicas than their minimum, and of erasure-coded items that may be lost with the
   * next peer.
   */
  underReplicated: field('under_replicated', integer),
  pins: field('pins', PinsOverview),
  /** Erasure-coded items, which are not among the pins above; absent until the peer has checked all of them. */
  erasure: optional('erasure', absentable(CodedOverview))
})
