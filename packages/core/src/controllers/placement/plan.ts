import { verdictOf } from '@ipfs-cluster/api'
import type { PeerId, Pin, Replica } from '@ipfs-cluster/api'
import { NO_GROUPS, Spread } from '../../allocation/allocator/index.ts'
import type { GroupsOf } from '../../allocation/allocator/index.ts'
import { isPinnedEverywhere } from '../../state/index.ts'

/**
 * State of a peer that a pin is allocated to:
 *
 * - `online`: its replica counts, and stays;
 * - `expected`: offline, but expected back, so its replica counts;
 * - `down`: offline for too long, so its replica does not count;
 * - `leaving`: drained or marked as lost, so its pins are reallocated, whether it is online or not.
 */
export type PeerState = 'online' | 'expected' | 'down' | 'leaving'

/** The fields of a pin that determine its replicas. */
export type PlannedPin = Pick<Pin, 'replicationFactorMin' | 'replicationFactorMax' | 'allocations' | 'type'>

/** Next step for the replicas of a pin. */
export type PinPlan =
  | { readonly action: 'none' }
  /** Allocate up to `wanted` more peers. With fewer than `needed`, the pin is under-replicated. */
  | {
      readonly action: 'allocate'
      readonly needed: number
      readonly wanted: number
      /** True if the pin has enough replicas, so that only peers that improve its spread are of use. */
      readonly isForSpread?: boolean
    }
  /** Remove peers that are no longer needed, depending on which peers store the content: see {@link trim}. */
  | { readonly action: 'trim' }

const NONE: PinPlan = { action: 'none' }

/** Conditions of a plan besides the pin. */
export interface PlanRules {
  stateOf(peer: PeerId): PeerState
  /** True if the claim of a peer counts as a replica. If absent, the claim of every peer counts. */
  isTrusted?(peer: PeerId): boolean
  /** True if the replica of a peer only fills a place that no other peer takes. If absent, no peer is supplementary. */
  isSupplementary?(peer: PeerId): boolean
  /** True if the peers that are not down have less spread than the policy of the pin requires. */
  hasLostSpread?(): boolean
  /** True if a peer that the pin is not allocated to could store it. */
  hasSparePeer?(): boolean
  /** If true, lost replicas are replaced. The replicas of leaving peers are always replaced. */
  repairs: boolean
  /** If true, surplus peers are removed even if none of them is down or leaving. */
  trims: boolean
  /** Number of replicas to keep while peers are leaving. If absent, the current number is kept. */
  replicas?: number
}

/**
 * Plans the next step for a pin. An under-replicated pin, or a pin with too little spread after a loss, gets its
 * maximum, like a new pin. Each leaving peer is replaced by one other peer, and so is the last trusted peer. Peers are
 * removed only in a later step, once there are enough other replicas. An imported pin can lack allocations, and gets
 * them even without repair.
 */
export function planPin(pin: PlannedPin, rules: PlanRules): PinPlan {
  const { replicationFactorMin: min, replicationFactorMax: max } = pin
  const all = pin.allocations ?? []
  if (pin.type === 'meta-pin' || isPinnedEverywhere(pin)) return NONE
  if (all.length === 0) return { action: 'allocate', needed: min, wanted: max }
  if (min < 1 || max < min) return NONE
  const allocations = all.filter((peer) => rules.isSupplementary?.(peer) !== true)
  const states = allocations.map((peer) => rules.stateOf(peer))
  const count = (state: PeerState): number => states.filter((each) => each === state).length
  const staying = count('online') + count('expected')
  const leaving = count('leaving')
  const replicas = leaving > 0 ? (rules.replicas ?? replicasToKeep(pin, staying + leaving)) : 0
  if (staying < replicas) return { action: 'allocate', needed: replicas - staying, wanted: replicas - staying }
  if (rules.repairs && staying < min) return { action: 'allocate', needed: min - staying, wanted: max - staying }
  const trusted = states.filter((_, i) => rules.isTrusted?.(allocations[i] ?? '') ?? true)
  const isLastTrustedLost = !trusted.includes('online') && !trusted.includes('expected')
  if (isLastTrustedLost && (trusted.includes('leaving') || (rules.repairs && trusted.length > 0))) {
    return { action: 'allocate', needed: 1, wanted: 1 }
  }
  if (all.some((peer) => rules.stateOf(peer) === 'leaving')) return { action: 'trim' }
  if (rules.repairs && staying < max && count('down') > 0 && rules.hasLostSpread?.() === true)
    return { action: 'allocate', needed: 1, wanted: max - staying, isForSpread: true }
  // Too few peers were available when the pin was allocated. An offline peer may soon need a replacement, which comes
  // first.
  if (rules.repairs && allocations.length < max && count('expected') === 0 && rules.hasSparePeer?.() === true)
    return { action: 'allocate', needed: 0, wanted: max - allocations.length }
  const hasSurplus = all.length > max && (rules.trims || (rules.repairs && count('down') > 0))
  return hasSurplus ? { action: 'trim' } : NONE
}

/** Number of replicas to keep while peers are leaving: the current number, within the replication factors. */
export function replicasToKeep(pin: PlannedPin, current: number): number {
  return Math.max(pin.replicationFactorMin, Math.min(pin.replicationFactorMax, current))
}

/** A peer that a pin is allocated to. */
export interface Holder {
  readonly peer: PeerId
  readonly state: PeerState
  /** True if the peer stores the content; false if the peer is offline. */
  readonly isPinned: boolean
  /** ID of the peer's IPFS node, if it is known. */
  readonly node?: string
  /** True if the peer is known to lack the content. */
  readonly lacksContent?: boolean
  /** True if the peer's claim to store the content does not count as a replica. */
  readonly isUntrusted?: boolean
  /** See {@link PlanRules.isSupplementary}. */
  readonly isSupplementary?: boolean
}

/**
 * Removes the peers that are no longer needed, and returns the others.
 * - A leaving peer is removed once `replicas` other peers store the content, or at once if it lacks the content itself.
 * - While there are more peers than the maximum, they are removed in this order: peers that are down, supplementary
 *   peers, peers without the content, and the others. Among equals, the group with the most replicas loses the peer
 *   that was allocated last.
 *
 * At least the minimum of replicas remains on other peers after each removal. A trusted peer is removed only once
 * another trusted peer stores the content.
 *
 * @param replicas - see {@link replicasToKeep}
 */
export function trim(
  pin: PlannedPin,
  holders: readonly Holder[],
  replicas: number,
  groupsOf: GroupsOf = NO_GROUPS
): PeerId[] {
  const { replicationFactorMin: min, replicationFactorMax: max } = pin
  let kept = holders
  const staying = (): number => kept.filter(({ state }) => state !== 'leaving').length
  const isRemovable = ({ peer, state, lacksContent = false, isUntrusted = false }: Holder): boolean => {
    const others = kept.filter((each) => each.peer !== peer && isCounted(each))
    // One claim can replace another, but not a trusted replica.
    const { count } = verdictOf(
      pin,
      others.map((each) => replicaOf(each, isUntrusted))
    )
    if (!isUntrusted && !lacksContent && count === 0) return false
    if (state !== 'leaving') return staying() > max && count >= min
    if (lacksContent) return others.length >= replicas
    // Peers that share an IPFS node count once toward the minimum. Above it, they must not stall a drain.
    return count >= Math.min(min, replicas) && others.filter(({ isPinned }) => isPinned).length >= replicas
  }
  const spread = new Spread(
    groupsOf,
    holders.flatMap(({ peer, state }) => (state === 'online' || state === 'expected' ? peer : []))
  )
  for (;;) {
    const removable = kept.filter(isRemovable)
    const first = Math.min(...removable.map(removalOrder))
    const dropped = spread.drop(removable.flatMap((each) => (removalOrder(each) === first ? each.peer : [])))
    if (dropped === undefined) return kept.map(({ peer }) => peer)
    kept = kept.filter(({ peer }) => peer !== dropped)
  }
}

function replicaOf({ peer, node = '', isPinned, isUntrusted = false }: Holder, trustsAll: boolean): Replica {
  return { peer, node, evidence: isPinned ? 'held' : 'missing', isTrusted: trustsAll || !isUntrusted }
}

function isCounted({ state, isSupplementary = false }: Holder): boolean {
  return state !== 'leaving' && !isSupplementary
}

/** Peers with smaller numbers are removed first. Peers that are expected back are assumed to store the content. */
function removalOrder({ state, isPinned, isSupplementary = false }: Holder): number {
  if (state === 'leaving') return 0
  if (state === 'down') return 1
  if (isSupplementary) return 2
  if (state === 'expected') return 4
  return isPinned ? 5 : 3
}
