import type { PeerId } from '@ipfs-cluster/api'
import { comparePeerIds } from '@ipfs-cluster/api'
import type { Placement } from './place.ts'
import { shortageText } from './place.ts'

/** Reason why a peer cannot be allocated a pin. */
export type Obstacle =
  /** The request excludes the peer; `because` is the reason, if known. */
  | { reason: 'excluded'; because?: string }
  /** `pin_only_on_trusted_peers` or `pin_only_on_untrusted_peers` excludes the peer. */
  | { reason: 'untrusted' | 'trusted' }
  /** The peer has not published the metric, or the latest one has expired or is invalid. */
  | { reason: 'metric-missing' | 'metric-expired' | 'metric-invalid'; metric: string }
  /** `allocate_by` contains the metric twice, which excludes every peer. */
  | { reason: 'metric-named-twice'; metric: string }

/** Position of a peer that can be allocated a pin. */
export type Candidacy =
  /** The pin is already allocated to the peer. */
  | { reason: 'current' }
  /**
   * The peer ranks at position `rank` (from 1) of `of`, either among the peers that the user prefers or among the
   * others.
   */
  | { reason: 'preferred' | 'candidate'; rank: number; of: number }
  /** No other peers are needed. */
  | { reason: 'not-needed' }
  /** The spread of a policy overrides the rank of the peer. */
  | { reason: 'spread' }

/** Decision about one peer, with its reason. */
export type PeerVerdict = (Obstacle | Candidacy) & {
  peer: PeerId
  /**
   * True if the pin is allocated to the peer. Current allocations may include peers that cannot be allocated new pins,
   * as long as there are enough others.
   */
  chosen: boolean
  /** True for a currently allocated peer if the allocation failed for lack of peers. */
  hasFailed?: boolean
  /** The values of the peer's valid metrics, by name. */
  values: Readonly<Record<string, string>>
}

/** Decision of an allocator, with its reasons. */
export interface AllocationExplanation {
  /** The chosen peers. Empty if there are not enough peers. */
  allocations: PeerId[]
  outcome: Placement['outcome']
  /** Error of the pin if there are not enough peers. */
  error?: string
  /** Metrics by which peers are ranked. */
  allocateBy: readonly string[]
  /** First the chosen peers in the order of the allocations, then the others by rank and peer ID. */
  peers: PeerVerdict[]
}

export interface ExplainedPeer {
  peer: PeerId
  values: Readonly<Record<string, string>>
  /** The reason why the peer cannot be allocated pins. Absent if it can. */
  obstacle?: Obstacle
}

/** Returns the verdict on each peer in a placement. */
export function explainPlacement(
  placement: Placement,
  peers: readonly ExplainedPeer[],
  allocateBy: readonly string[]
): AllocationExplanation {
  const verdicts = peers.map(({ peer, values, obstacle }): PeerVerdict => ({
    ...(obstacle ?? candidacyOf(peer, placement)),
    peer,
    chosen: placement.allocations.includes(peer),
    ...(placement.outcome === 'short' && placement.current.includes(peer) && { hasFailed: true }),
    values
  }))
  const order = [...placement.allocations, ...placement.preferred, ...placement.candidates]
  const places = new Map([...order].reverse().map((peer, index) => [peer, order.length - index]))
  return {
    allocations: [...placement.allocations],
    outcome: placement.outcome,
    ...(placement.outcome === 'short' && { error: shortageText(placement) }),
    allocateBy,
    peers: verdicts.sort((a, b) => compareVerdicts(a, b, places))
  }
}

/** Formats a verdict as a line: `12D3KooW... chosen: ranked 1 of 4 (tag:group=eu, freespace=1000)`. */
export function verdictText(verdict: PeerVerdict): string {
  return `${verdict.peer} ${verdict.chosen ? 'chosen' : 'not chosen'}: ${verdictReason(verdict)}`
}

/**
 * Formats the reason of a verdict: `ranked 1 of 4 (tag:group=eu, freespace=1000)`.
 *
 * @param isHolder - true if the peer is known to store the content, and is not merely allocated the pin
 */
export function verdictReason(verdict: PeerVerdict, isHolder: boolean = false): string {
  const values = Object.entries(verdict.values).map(([name, value]) => `${name}=${value}`)
  const measured = values.length === 0 ? '' : ` (${values.join(', ')})`
  return `${reasonText(verdict, isHolder ? 'already has a replica' : 'already allocated')}${measured}`
}

/** The reason why a peer cannot be allocated pins, as a clause; undefined if it can. */
export function obstacleOf(verdict: PeerVerdict): string | undefined {
  switch (verdict.reason) {
    case 'current':
    case 'preferred':
    case 'candidate':
    case 'spread':
    case 'not-needed':
      return undefined
    default:
      return obstacleText(verdict)
  }
}

function candidacyOf(peer: PeerId, { current, preferred, candidates }: Placement): Candidacy {
  if (current.includes(peer)) return { reason: 'current' }
  const byUser = preferred.indexOf(peer)
  if (byUser >= 0) return { reason: 'preferred', rank: byUser + 1, of: preferred.length }
  const rank = candidates.indexOf(peer)
  return rank >= 0 ? { reason: 'candidate', rank: rank + 1, of: candidates.length } : { reason: 'not-needed' }
}

/** @param allocated - text for a peer that the pin is already allocated to */
function reasonText(verdict: PeerVerdict, allocated: string): string {
  switch (verdict.reason) {
    case 'current':
      return verdict.chosen || verdict.hasFailed === true
        ? allocated
        : `${allocated}, but exceeds the maximum number of replicas`
    case 'preferred':
      return `preferred by the user, ranked ${verdict.rank} of ${verdict.of}`
    case 'candidate':
      return `ranked ${verdict.rank} of ${verdict.of}`
    case 'spread':
      return `the spread of the policy requires ${verdict.chosen ? 'this' : 'another'} peer`
    case 'not-needed':
      return 'not needed, because the pin has enough peers'
    default:
      return verdict.chosen ? `${allocated}, and is kept although ${obstacleText(verdict)}` : obstacleText(verdict)
  }
}

function obstacleText(obstacle: Obstacle): string {
  switch (obstacle.reason) {
    case 'excluded':
      return `it is ${obstacle.because ?? 'excluded'}`
    case 'untrusted':
      return 'it is not a trusted peer, and pin_only_on_trusted_peers is set'
    case 'trusted':
      return 'it is a trusted peer, and pin_only_on_untrusted_peers is set'
    case 'metric-missing':
      return `it has not published the metric ${obstacle.metric}${likelyCause(obstacle.metric)}`
    case 'metric-expired':
      return `its metric ${obstacle.metric} has expired`
    case 'metric-invalid':
      return `its metric ${obstacle.metric} is invalid`
    case 'metric-named-twice':
      return `allocate_by lists ${obstacle.metric} twice`
  }
}

/** A full peer stops publishing its free space. */
function likelyCause(metric: string): string {
  return metric === 'freespace' ? ', which usually means that its IPFS node is full or down' : ''
}

/** @param places - position of each peer, from 1; the others are last */
function compareVerdicts(a: PeerVerdict, b: PeerVerdict, places: ReadonlyMap<PeerId, number>): number {
  const left = places.get(a.peer) ?? Infinity
  const right = places.get(b.peer) ?? Infinity
  return left === right ? comparePeerIds(a.peer, b.peer) : left - right
}
