import { absentable, integer, list, text } from '../json/codec.ts'
import { peerId } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'
import { CodedOverview } from './erasure.ts'
import { PinsOverview } from '../peers/overview.ts'
import { SizeTotal } from './size.ts'

/**
 * States of pins that lack replicas, or may lack them. The names match the JSON keys of the counts in `PinsOverview`.
 */
export const REPLICATION_STATES = ['reduced', 'under_replicated', 'unavailable', 'never_stored', 'uncertain'] as const
export type ReplicationState = (typeof REPLICATION_STATES)[number]

/** Availability of the content of a cluster, as seen by one peer. */
export interface Safety extends Infer<typeof Safety> {}
export const Safety = struct('Safety', {
  /** ID of the peer that produced the report. */
  peer: field('peer', peerId),
  /** Peers that the request asked to treat as down. */
  without: field('without', list(peerId)),
  /** Number of pins that have no replica, plus erasure-coded pins that cannot be read. */
  unavailable: field('unavailable', integer),
  /** Number of pins that are unavailable even if the peers in `without` stay up. Included in `unavailable`. */
  alreadyUnavailable: field('already_unavailable', integer),
  /**
   * Number of pins in `already_unavailable` that have a damaged replica on a peer in `without`. Their intact files may
   * be lost with that peer. Omitted if there are none.
   */
  damaged: optional('damaged', absentable(integer)),
  /**
   * Upper bound on the number of pins whose availability is unknown because some peers have not reported what they
   * store. These pins are not included in `unavailable`. If `without` is set, the count covers only pins that the peers
   * in `without` might store.
   */
  possiblyUnavailable: field('possibly_unavailable', integer),
  /**
   * Number of available pins with fewer replicas than their minimum, plus erasure-coded pins that cannot tolerate
   * another peer failure.
   */
  underReplicated: field('under_replicated', integer),
  /** Why the pinset of this peer may be incomplete, so that all counts are unreliable. Omitted if it is up to date. */
  outdated: optional('outdated', absentable(text)),
  /** Reasons why new pins would fail without the peers in `without`. Omitted if there are none. */
  blockedWrites: optional('blocked_writes', absentable(list(text))),
  /** Number of pins in each replication state. */
  pins: field('pins', PinsOverview),
  /** Total size of all pins, including erasure-coded pins. Omitted on followers. */
  size: optional('size', absentable(SizeTotal)),
  /**
   * Counts of erasure-coded pins, which are not included in the `pins` field. Omitted until the peer has checked every
   * erasure-coded pin.
   */
  erasure: optional('erasure', absentable(CodedOverview))
})
