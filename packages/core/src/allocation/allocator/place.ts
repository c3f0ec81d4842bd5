import type { PeerId } from '@ipfs-cluster/api'
import { ClusterError } from '@ipfs-cluster/api'
import type { MeasuredPeer } from './rank.ts'
import { rankPeers } from './rank.ts'
import { NO_GROUPS, Spread } from './spread.ts'
import type { GroupsOf } from './spread.ts'

export interface PlacementInput {
  replicationFactorMin: number
  replicationFactorMax: number
  /** Current allocations of the CID, in their order. */
  stored: readonly PeerId[]
  /** Peers that the user prefers, in any order. Unavailable peers are ignored. */
  preferred: readonly PeerId[]
  /** Peers that can be allocated the pin, in any order. */
  able: readonly MeasuredPeer[]
  /** Peers that keep the pin besides the result. */
  staying?: readonly PeerId[] | undefined
  /** Current peers that store the content. @default all of them */
  holders?: readonly PeerId[] | undefined
  /** @default no groups */
  groupsOf?: GroupsOf
  /**
   * Ranks candidates.
   *
   * @default {@link rankPeers}
   */
  rank?: (peers: readonly MeasuredPeer[]) => readonly PeerId[]
}

/**
 * Allocations of a pin, and how they were determined:
 *
 * - `kept`: enough current peers are available, so nothing changes;
 * - `reduced`: more current peers than the maximum are available, so some are removed;
 * - `extended`: peers are added to the available current ones;
 * - `short`: there are not enough peers, and `allocations` is empty.
 */
export interface Placement {
  readonly outcome: 'kept' | 'reduced' | 'extended' | 'short'
  readonly allocations: readonly PeerId[]
  /** Current allocations that are available. */
  readonly current: readonly PeerId[]
  /** Other available peers that the user prefers, best first. Empty if no peers are added. */
  readonly preferred: readonly PeerId[]
  /** The remaining available peers, best first. Empty if no peers are added. */
  readonly candidates: readonly PeerId[]
  /** Minimum number of peers to add; negative if there are more already. */
  readonly needed: number
  /** Maximum number of peers to add; negative if there are more already. */
  readonly wanted: number
}

/**
 * Determines allocations with as few changes as the replication factors allow (docs/dev/spec/wire.md#113-decision).
 * Unlike the Go release, it counts the replicas that stay when it adds or drops others.
 *
 * @throws ClusterError `ERR_BAD_REPLICATION_FACTOR` for factors that no pin can have
 */
export function placePin(input: PlacementInput): Placement {
  const { stored, able, replicationFactorMin: min, replicationFactorMax: max } = input
  if (min + max === 0) {
    throw new ClusterError('ERR_BAD_REPLICATION_FACTOR', `bad replication factors: ${min}/${max}`)
  }
  const current = currentPeers(stored, able)
  const counts = { current, needed: min - current.length, wanted: max - current.length }
  const none = { preferred: [], candidates: [] }
  if (counts.wanted < 0) return { outcome: 'reduced', allocations: reduce(input, current), ...none, ...counts }
  if (counts.needed <= 0) return { outcome: 'kept', allocations: stored, ...none, ...counts }
  const ranked = rankFree(input, current, counts.wanted)
  const free = [...ranked.preferred, ...ranked.candidates]
  if (free.length < counts.needed) return { outcome: 'short', allocations: [], ...ranked, ...counts }
  return { outcome: 'extended', allocations: [...current, ...free.slice(0, counts.wanted)], ...ranked, ...counts }
}

/** Error for a pin without enough peers, with the message of the Go release. */
export function notEnoughPeers(placement: Placement): ClusterError {
  return new ClusterError('ERR_NOT_ENOUGH_PEERS', `${shortageText(placement)} See logs for more info.`)
}

export function isShortage(err: unknown): err is ClusterError {
  return err instanceof ClusterError && (err.code === 'ERR_NOT_ENOUGH_PEERS' || err.code === 'ERR_POLICY_UNSATISFIED')
}

/** @returns the peers, or an empty list if there are not enough peers */
export function orNone<T>(peers: Promise<T[]>): Promise<T[]> {
  return peers.catch((err: unknown) => {
    if (isShortage(err)) return []
    throw err
  })
}

/** Message for a pin without enough peers, for callers that also show the reasons. */
export function shortageText({ preferred, candidates, needed, wanted }: Placement): string {
  const available = preferred.length + candidates.length
  return `not enough peers to allocate CID. Needed at least: ${needed}. Wanted at most: ${wanted}. Available candidates: ${available}.`
}

/** Available current allocations without duplicates, in their order. */
function currentPeers(stored: readonly PeerId[], able: readonly MeasuredPeer[]): PeerId[] {
  return stored.length === 0 ? [] : [...new Set(stored)].filter((peer) => able.some((each) => each.peer === peer))
}

/** Drops peers without the content first, then those that the user has not named, each from the fullest group. */
function reduce(input: PlacementInput, current: readonly PeerId[]): PeerId[] {
  const { replicationFactorMax: max, preferred, holders = current, staying = [], groupsOf = NO_GROUPS } = input
  const valueOf = (peer: PeerId): number => 2 * Number(holders.includes(peer)) + Number(preferred.includes(peer))
  const spread = new Spread(groupsOf, [...staying, ...current])
  let kept = [...current]
  while (kept.length > max) {
    const least = Math.min(...kept.map(valueOf))
    const dropped = spread.drop(kept.filter((peer) => valueOf(peer) === least))
    kept = kept.filter((peer) => peer !== dropped)
  }
  return kept
}

/** Ranks preferred and other peers separately, without the current allocations. */
function rankFree(
  { able, preferred, staying = [], groupsOf = NO_GROUPS, rank = rankPeers }: PlacementInput,
  current: readonly PeerId[],
  wanted: number
): Pick<Placement, 'preferred' | 'candidates'> {
  const free = current.length === 0 ? able : able.filter(({ peer }) => !current.includes(peer))
  // Without other replicas, the ranking itself takes the groups in turn, exactly as the Go release does.
  if (preferred.length + current.length + staying.length === 0) return { preferred: [], candidates: rank(free) }
  const spread = new Spread(groupsOf, [...staying, ...current])
  const bySpread = (ranked: readonly PeerId[], count: number): PeerId[] => [
    ...new Set([...spread.add(ranked, count), ...ranked])
  ]
  const named = bySpread(rankPeers(free.filter(({ peer }) => preferred.includes(peer))), wanted)
  const others = rank(free.filter(({ peer }) => !preferred.includes(peer)))
  return { preferred: named, candidates: bySpread(others, wanted - named.length) }
}
