/**
 * The one rule that decides whether a pin is stored (docs/concepts/data-safety.md#count-the-replicas). Its callers
 * differ only in their evidence: health has the polled holdings of the peers, and all others request fresh statuses.
 */
import type { PeerId } from '../identifiers/peer.ts'

/** What is known about a replica. Only polled holdings can be `presumed`. */
export type Evidence = 'held' | 'presumed' | 'pending' | 'unknown' | 'missing'

/**
 * How a replica counts, from the best to the worst. An untrusted peer has only `claimed` what it reports. Of the peers
 * that use one IPFS node, all but the best are `shared`.
 */
const STANDINGS = ['held', 'presumed', 'claimed', 'pending', 'unknown', 'missing', 'shared'] as const
export type Standing = (typeof STANDINGS)[number]

/** The replica of a pin on one peer. */
export interface Replica {
  readonly peer: PeerId
  /** ID of the peer's IPFS node. Empty if it is unknown. */
  readonly node: string
  readonly evidence: Evidence
  /** False if the peer may discard content and still report it. */
  readonly isTrusted: boolean
  /** Name of the peer for messages. @default its ID */
  readonly name?: string
  /** Why the peer lacks its replica. */
  readonly reason?: string
}

/** The number of replicas that a pin needs. */
export interface Requirement {
  /** The minimum. A pin always needs at least one replica. */
  readonly replicationFactorMin: number
  /** Also requires every listed IPFS node, as a wait for a pin on every peer does. @default false */
  readonly needsAll?: boolean
}

export interface Verdict {
  /**
   * - `stored`: the needed replicas exist, and at least one of them is on a trusted peer;
   * - `pending`: the pin will be stored if the peers finish their work;
   * - `unknown`: that depends on peers that do not respond, or are not trusted;
   * - `failed`: too few peers can provide a replica.
   */
  readonly state: 'stored' | 'pending' | 'unknown' | 'failed'
  readonly needed: number
  /** Number of replicas that count. Claims count only beside a replica on a trusted peer. */
  readonly count: number
  /** The replicas in their given order. */
  readonly replicas: readonly (Replica & { readonly standing: Standing })[]
}

export function verdictOf({ replicationFactorMin, needsAll }: Requirement, given: readonly Replica[]): Verdict {
  const replicas = given.map((each) => ({ ...each, standing: standingOf(each) }))
  const nodes = new Set<string>()
  for (const each of replicas.toSorted((a, b) => STANDINGS.indexOf(a.standing) - STANDINGS.indexOf(b.standing))) {
    if (nodes.has(each.node || each.peer)) each.standing = 'shared'
    nodes.add(each.node || each.peer)
  }
  const countOf = (...standings: Standing[]): number => peersWith({ replicas }, ...standings).length
  const needed = Math.max(1, replicationFactorMin, needsAll === true ? nodes.size : 0)
  const count = countOf('held') > 0 ? countOf('held', 'claimed') : 0
  // A raised minimum can be requested before the pin is allocated to further peers.
  const unallocated = Math.max(0, needed - given.length)
  const expectsTrusted = given.some((each) => each.isTrusted && ['held', 'pending'].includes(each.evidence))
  let state: Verdict['state'] = nodes.size + unallocated - countOf('missing') >= needed ? 'unknown' : 'failed'
  if (countOf('held', 'claimed', 'pending') + unallocated >= needed && (expectsTrusted || unallocated > 0))
    state = 'pending'
  if (count >= needed) state = 'stored'
  return { state, needed, count, replicas }
}

function standingOf({ evidence, isTrusted }: Replica): Standing {
  return !isTrusted && (evidence === 'held' || evidence === 'presumed') ? 'claimed' : evidence
}

export function peersWith({ replicas }: Pick<Verdict, 'replicas'>, ...standings: Standing[]): PeerId[] {
  return replicas.flatMap(({ peer, standing }) => (standings.includes(standing) ? peer : []))
}

/** Explanations of the standings that a status does not show. */
export const UNCOUNTED: Readonly<Partial<Record<Standing, string>>> = {
  claimed: 'an untrusted peer counts only beside a trusted one',
  shared: 'shares its IPFS node with another peer'
}

/** Names each replica that keeps a pin from being stored, with the reason, such as `peer2: disk full`. */
export function obstaclesOf({ count, replicas }: Verdict): string[] {
  const lacking = replicas.filter(({ standing }) => count === 0 || (standing !== 'held' && standing !== 'claimed'))
  return lacking.map(({ peer, name, standing, reason }) => `${name || peer}: ${UNCOUNTED[standing] ?? reason}`)
}

/** Explains a verdict that is not `stored`, such as `1 of 2 replicas (peer2: disk full)`. */
export function shortfallOf(verdict: Verdict): string {
  const obstacles = obstaclesOf(verdict).join('; ')
  return `${verdict.count} of ${verdict.needed} replicas${obstacles && ` (${obstacles})`}`
}
