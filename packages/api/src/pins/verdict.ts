/**
 * The one rule that decides whether a pin is stored (docs/concepts/data-safety.md#count-the-replicas). Its callers
 * differ only in their evidence: health has the polled holdings of the peers, and all others request fresh statuses.
 */
import type { PeerId } from '../identifiers/peer.ts'

/** What is known about a replica, from the best to the worst. Only polled holdings can be `presumed`. */
const EVIDENCE = ['held', 'presumed', 'claimed', 'pending', 'unknown', 'missing'] as const
export type Evidence = Exclude<(typeof EVIDENCE)[number], 'claimed'>

/** The replica of a pin on one peer. */
export interface Replica {
  readonly peer: PeerId
  /** ID of the peer's IPFS node. Empty if it is unknown. */
  readonly node: string
  readonly evidence: Evidence
  /** False if the peer may discard content and still report it. */
  readonly isTrusted: boolean
}

/** The number of replicas that a pin needs. */
export interface Requirement {
  /** The minimum. A pin always needs at least one replica. */
  readonly replicationFactorMin: number
  /** Also requires every listed IPFS node, as a wait for a pin on every peer does. @default false */
  readonly needsAll?: boolean
}

/**
 * The peers of a pin by their evidence. An untrusted peer that reports its replica is in `claimed`. Of the peers that
 * use one IPFS node, all but the one with the best evidence are in `shared`.
 */
export interface Verdict extends Readonly<Record<Evidence | 'claimed' | 'shared', readonly PeerId[]>> {
  /**
   * - `stored`: the needed replicas exist, and at least one of them is on a trusted peer;
   * - `pending`: the pin will be stored if the peers finish their work;
   * - `unknown`: that depends on peers that do not respond, or are not trusted;
   * - `failed`: too few peers can provide a replica.
   */
  readonly state: 'stored' | 'pending' | 'unknown' | 'failed'
  readonly needed: number
  /** Number of replicas that are held or claimed. */
  readonly count: number
}

export function verdictOf({ replicationFactorMin, needsAll }: Requirement, replicas: readonly Replica[]): Verdict {
  const ranked = replicas.map(({ peer, node, evidence, isTrusted }) => {
    const isClaim = !isTrusted && (evidence === 'held' || evidence === 'presumed')
    return { peer, node: node || peer, rank: EVIDENCE.indexOf(isClaim ? 'claimed' : evidence) }
  })
  const best = new Map<string, (typeof ranked)[number]>()
  for (const each of ranked) if (each.rank < (best.get(each.node)?.rank ?? Infinity)) best.set(each.node, each)
  const peers: Record<Evidence | 'claimed' | 'shared', PeerId[]> = {
    held: [],
    presumed: [],
    claimed: [],
    pending: [],
    unknown: [],
    missing: [],
    shared: []
  }
  for (const each of ranked) peers[(best.get(each.node) === each && EVIDENCE[each.rank]) || 'shared'].push(each.peer)
  const needed = Math.max(1, replicationFactorMin, needsAll === true ? best.size : 0)
  const count = peers.held.length + peers.claimed.length
  // A raised minimum can be requested before the pin is allocated to further peers.
  const unallocated = Math.max(0, needed - replicas.length)
  const expectsTrusted =
    peers.held.length + unallocated > 0 || replicas.some((each) => each.isTrusted && each.evidence === 'pending')
  let state: Verdict['state'] = best.size + unallocated - peers.missing.length >= needed ? 'unknown' : 'failed'
  if (count + peers.pending.length + unallocated >= needed && expectsTrusted) state = 'pending'
  if (count >= needed && peers.held.length > 0) state = 'stored'
  return { ...peers, state, needed, count }
}

/**
 * Explains a verdict that is not `stored`, such as `1 of 2 replicas (peer2: disk full)`.
 *
 * @param nameOf - returns the name of a peer
 * @param reasonOf - returns why a peer lacks its replica
 */
export function shortfallOf(
  verdict: Verdict,
  nameOf: (peer: PeerId) => string,
  reasonOf: (peer: PeerId) => string,
  summary: string = summaryOf(verdict)
): string {
  const { missing, unknown, pending, shared } = verdict
  const obstacles = [
    ...[...missing, ...unknown, ...pending].map((peer) => `${nameOf(peer)}: ${reasonOf(peer)}`),
    ...shared.map((peer) => `${nameOf(peer)}: shares its IPFS node with another peer`)
  ]
  return obstacles.length === 0 ? summary : `${summary} (${obstacles.join('; ')})`
}

function summaryOf({ count, needed }: Verdict): string {
  return count >= needed ? 'only untrusted peers report a replica' : `${count} of ${needed} replicas`
}
