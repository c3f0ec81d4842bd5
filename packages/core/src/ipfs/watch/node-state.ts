/** Derives the state of an IPFS node, without I/O. Health checks, allocation and repair all read this one result. */

/**
 * Whether the replicas on a node can be counted:
 *
 * - `up`: the replicas can be counted;
 * - `busy`: a long listing delays other calls;
 * - `unreadable`: the node's bucket fails;
 * - `unresponsive`: the node fails, or does not respond in time;
 * - `down`: the node cannot be reached.
 *
 * Only `unresponsive` and `down` lead to a repair of the node's replicas.
 */
export type NodeAvailability = 'up' | 'busy' | 'unreadable' | 'unresponsive' | 'down'

/**
 * Whether a node can take new pins:
 *
 * - `ok`: the node takes pins, unless it is full;
 * - `collecting`: a garbage collection of this peer delays pins, so other peers are preferred;
 * - `failing`: the node cannot list or change pins, and gets no new ones.
 */
export type NodePinning = 'ok' | 'collecting' | 'failing'

export interface NodeState {
  readonly node: NodeAvailability
  readonly pinning: NodePinning
  /** The error that `pinning` is based on; empty if `pinning` is `ok`. */
  readonly reason: string
}

/** A call to the node that has failed, and has not succeeded since. */
export interface NodeFailure {
  readonly reason: string
  readonly isUnreachable: boolean
  /**
   * True once the failure has persisted. A restart of the node or one slow response must not make a small cluster
   * refuse pins.
   */
  readonly isLasting: boolean
}

/** A peer's observations of its node. */
export interface NodeEvidence {
  /** Set if the last read of the node's size and of some pins has failed, or if the node hangs on its blocks. */
  readonly readFailure: NodeFailure | undefined
  /** Set if the last probe of the node's pin commands and storage has failed. */
  readonly probeFailure: NodeFailure | undefined
  /** True while a listing of all pins makes progress. Kubo blocks other pin commands meanwhile. */
  readonly isListing: boolean
  readonly isCollecting: boolean
  /** True if the node is full, or if its bucket has a fault. Both conditions have their own checks and remedies. */
  readonly lacksStorage: boolean
  readonly isUnreadable: boolean
}

export function deriveNodeState(evidence: NodeEvidence): NodeState {
  const node = availabilityOf(evidence)
  const { readFailure, probeFailure, isCollecting, lacksStorage } = evidence
  if (readFailure?.isLasting === true && node !== 'busy')
    return { node, pinning: 'failing', reason: readFailure.reason }
  if (probeFailure?.isLasting !== true || lacksStorage) return { node, pinning: 'ok', reason: '' }
  return { node, pinning: isCollecting ? 'collecting' : 'failing', reason: probeFailure.reason }
}

function availabilityOf({ readFailure, isListing, isUnreadable }: NodeEvidence): NodeAvailability {
  if (readFailure === undefined) return isUnreadable ? 'unreadable' : 'up'
  if (readFailure.isUnreachable) return 'down'
  return isListing ? 'busy' : 'unresponsive'
}
