import { controlOf, leavingPeersOf, quote } from '@ipfs-cluster/api'
import type { PeerId, Pin, Policy, SizedPin } from '@ipfs-cluster/api'
import { placeShards } from '@ipfs-cluster/erasure'
import type { ShardSite } from '@ipfs-cluster/erasure'
import { replicaSize, Spread } from '../../allocation/allocator/index.ts'
import {
  chooseSpread,
  eligiblePeers,
  exclusionOf,
  factorsOf,
  isUnchecked,
  raisedFor,
  shortfallOf,
  spreadDeficit,
  violationOf
} from '../../allocation/policies/index.ts'
import type { PeerProfiles } from '../../allocation/policies/index.ts'
import type { CidKey } from '../../state/cid-key.ts'
import { isCodedShard, isMoving, isPinnedEverywhere, isReplicated, policyNameOf } from '../../state/index.ts'
import { MAX_MOVES } from './defaults.ts'
import { PlanDraft } from './plan-draft.ts'
import { groupOf } from './rebalance-planner.ts'
import type { Move, RebalancePlan } from './rebalance-planner.ts'
import { planSpreadMoves } from './spread-moves.ts'
import type { SpreadPlanInput } from './spread-moves.ts'

export interface PolicyPlanInput extends Omit<SpreadPlanInput, 'allows'> {
  peers: PeerProfiles
  find: (name: string | undefined) => Policy | undefined
  /** True for a peer that is down for longer than its grace period, or is being drained. */
  isLost: (peer: PeerId) => boolean
  /** If true, the plan also spreads the replicas and balances the storage that result from the corrections. */
  balances: boolean
}

/** Plans the moves that correct policy violations. */
export async function planPolicyMoves(input: PolicyPlanInput): Promise<RebalancePlan> {
  const { pins, peers, find, balances } = input
  const planner = new CorrectionPlanner(input)
  for await (const shard of pins.shards()) planner.watchGroup(shard)
  for await (const shard of pins.shards()) planner.recordShard(shard)
  for await (const pin of pins.all()) planner.consider(pin)
  const { draft } = planner
  const blocked = planner.blocked || undefined
  if (!balances || !draft.isComplete) return { ...draft.plan, blocked }
  const next: SpreadPlanInput = {
    ...input,
    loads: draft.loads,
    pins: { all: () => planner.movable(pins.all()), shards: () => draft.moved(pins.shards()) },
    allows: (pin, move) => whyForbidden(find(policyNameOf(pin)), peers, pin, move) === undefined
  }
  return { ...draft.followedBy(await planSpreadMoves(next, draft.remaining)), blocked }
}

/**
 * Returns the reason why a policy forbids a move. Clients can send any plan, and a policy can change after planning.
 */
export function whyForbidden(
  policy: Policy | undefined,
  peers: PeerProfiles,
  pin: Pin,
  { from, to }: Move
): string | undefined {
  if ((from === '' || to === '') && (policy === undefined || !isReplicated(pin)))
    return 'only a policy can change the number of replicas. Specify both "from" and "to"'
  if (policy === undefined) return undefined
  const before = eligiblePeers(policy, peers, pin.allocations ?? [])
  const after = [...new Set([...before, to])].filter((peer) => peer !== from && peer !== '')
  const setting = [
    to !== '' && exclusionOf(policy, peers.get(to)),
    isReplicated(pin) && spreadDeficit(policy, peers, after) > spreadDeficit(policy, peers, before) && 'spread',
    from !== '' && to === '' && shortfallOf(policy, peers, after, 'allocated'),
    from === '' &&
      to !== '' &&
      after.length > Math.max(factorsOf(policy).replicationFactorMax, pin.replicationFactorMax) &&
      'replicas.max'
  ].find(Boolean)
  return setting ? `the policy ${quote(policy.name)} forbids this move: ${setting}` : undefined
}

class CorrectionPlanner {
  readonly draft: PlanDraft
  /** Number of violations that cannot be corrected. */
  blocked = 0
  readonly #input: PolicyPlanInput
  /** Current and planned peers of each erasure-coded group with a violation. */
  readonly #groups = new Map<CidKey | undefined, PeerId[]>()

  constructor(input: PolicyPlanInput) {
    this.#input = input
    this.draft = new PlanDraft(input.loads, input.pinSize, MAX_MOVES)
  }

  watchGroup(shard: Pin): void {
    const group = groupOf(shard)
    if (group !== undefined && this.#groups.size < MAX_MOVES && this.#violatedPolicy(shard) !== undefined)
      this.#groups.set(group, [])
  }

  recordShard(shard: Pin): void {
    this.#groups.get(groupOf(shard))?.push(...(shard.allocations ?? []))
  }

  consider(pin: SizedPin): void {
    const policy = this.#violatedPolicy(pin)
    if (policy === undefined || !this.draft.isComplete || leavingPeersOf(pin).length > 0 || controlOf(pin).rebalance)
      return
    // A peer whose tags have not arrived yet may be eligible.
    const isAwaited = (peer: PeerId): boolean => !this.#input.peers.has(peer) && !this.#input.isLost(peer)
    if (exclusionOf(policy, undefined) !== undefined && pin.allocations?.some(isAwaited) === true) {
      this.blocked++
      return
    }
    const allocations = isCodedShard(pin) ? this.#placeShard(policy, pin) : this.#placeReplicas(policy, pin)
    if (allocations === undefined) {
      this.blocked++
      return
    }
    const current = this.draft.peersOf(pin)
    const added = allocations.filter((peer) => !current.includes(peer))
    // Ineligible peers are replaced first, so that no move reduces the spread.
    const eligible = eligiblePeers(policy, this.#input.peers, current)
    const removed = current
      .filter((peer) => !allocations.includes(peer))
      .sort((a, b) => Number(eligible.includes(a)) - Number(eligible.includes(b)))
    // A replica is removed only if the minimum of other peers confirm their replicas, which lost peers cannot.
    const confirming = allocations.filter((peer) => !this.#input.isLost(peer))
    if (
      added.length === 0 &&
      removed.length > 0 &&
      isReplicated(pin) &&
      confirming.length < factorsOf(policy).replicationFactorMin
    ) {
      this.blocked++
      return
    }
    const steps = isPinnedEverywhere(pin) ? [{ from: '', to: '' }] : stepsOf(added, removed)
    const moves = steps.map((step) => ({ cid: pin.cid, ...step, policy: policy.name }))
    if (this.draft.add(pin, moves, allocations)) this.#groups.get(groupOf(pin))?.push(...added)
  }

  /**
   * Yields the corrected pins that comply. They stay compliant, because spreading checks each move, and balancing moves
   * them between peers with equal tags.
   */
  async *movable(pins: AsyncIterable<SizedPin>): AsyncGenerator<SizedPin> {
    for await (const pin of this.draft.moved(pins)) {
      const name = policyNameOf(pin)
      const isKnown = name === undefined || this.#input.find(name) !== undefined
      const complies = this.draft.has(pin) || this.#violatedPolicy(pin) === undefined
      if (isKnown && complies && !isMoving(pin)) yield pin
    }
  }

  #violatedPolicy(pin: Pin): Policy | undefined {
    const { find, peers } = this.#input
    const policy = raisedFor(find(policyNameOf(pin)), pin)
    return policy && !isUnchecked(policy, peers, pin) && violationOf(policy, peers, pin) !== undefined
      ? policy
      : undefined
  }

  /**
   * Keeps as many current peers as possible, and prefers the peers that are up. A lost peer stays only if no other peer
   * can replace it.
   */
  #placeReplicas(policy: Policy, pin: SizedPin): PeerId[] | undefined {
    const { peers, groupsOf, isTrustedToStore, isLost } = this.#input
    const rank = (peer: PeerId): number => (this.draft.loads.has(peer) ? 1 : 0) + (isTrustedToStore(peer, pin) ? 2 : 0)
    const kept = eligiblePeers(policy, peers, this.draft.peersOf(pin)).sort((a, b) => rank(b) - rank(a))
    const up = kept.filter((peer) => !isLost(peer))
    const tiers = [...Map.groupBy(up, rank).values(), this.#destinations(policy, pin), kept.filter(isLost)]
    const count = factorsOf(policy).replicationFactorMax
    const spread = new Spread(groupsOf)
    const ranked = tiers.flatMap((tier) => [...new Set([...spread.add(tier, count), ...tier])])
    const chosen = chooseSpread(policy, peers, { ranked, count })
    return shortfallOf(policy, peers, chosen, 'available') === undefined ? chosen : undefined
  }

  /** Never puts two shards of a group on one peer, because that would reduce the redundancy. */
  #placeShard(policy: Policy, shard: SizedPin): PeerId[] | undefined {
    const { peers } = this.#input
    const group = groupOf(shard)
    const taken = group === undefined ? this.draft.peersOf(shard) : this.#groups.get(group)
    if (taken === undefined) return undefined
    const siteOf = (peer: PeerId): ShardSite => ({
      peer,
      domains: Object.entries(peers.get(peer)?.tags ?? {}).map((tag) => tag.join('='))
    })
    const kept = eligiblePeers(policy, peers, this.draft.peersOf(shard))
    const needed = this.draft.peersOf(shard).length - kept.length
    const sites = this.#destinations(policy, shard)
      .filter((peer) => !taken.includes(peer))
      .map(siteOf)
    if (sites.length < needed) return undefined
    return [
      ...kept,
      ...placeShards(sites, needed, eligiblePeers(policy, peers, taken).map(siteOf)).map(({ peer }) => peer)
    ]
  }

  /**
   * Other eligible peers with space for a pin, emptiest first. The claim of an untrusted peer cannot confirm a move.
   */
  #destinations(policy: Policy, pin: SizedPin): PeerId[] {
    const holders = this.draft.peersOf(pin)
    const bytes = replicaSize(pin) ?? this.#input.pinSize
    const candidates = [...this.draft.loads]
      .filter(
        ([peer, { free, obstacle }]) =>
          !holders.includes(peer) && obstacle === undefined && free >= bytes && this.#input.isTrustedToStore(peer, pin)
      )
      .sort(([, a], [, b]) => a.used / a.capacity - b.used / b.capacity)
    return eligiblePeers(
      policy,
      this.#input.peers,
      candidates.map(([peer]) => peer)
    )
  }
}

/** Pairs new peers with former ones, so that a surplus replica is removed last. There is always at least one step. */
function stepsOf(added: readonly PeerId[], removed: readonly PeerId[]): Pick<Move, 'from' | 'to'>[] {
  const length = Math.max(added.length, removed.length, 1)
  return Array.from({ length }, (_, i) => ({ from: removed[i] ?? '', to: added[i] ?? '' }))
}
