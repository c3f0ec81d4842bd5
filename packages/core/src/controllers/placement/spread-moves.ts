import type { PeerId, Pin, SizedPin } from '@ipfs-cluster/api'
import { replicaSize, Spread } from '../../allocation/allocator/index.ts'
import type { GroupsOf, StorageTrust } from '../../allocation/allocator/index.ts'
import { isMoving, isReplicated } from '../../state/index.ts'
import { MAX_MOVES } from './defaults.ts'
import { PlanDraft } from './plan-draft.ts'
import { planMoves } from './rebalance-planner.ts'
import type { Move, PeerStorage, PlannedPins, RebalancePlan } from './rebalance-planner.ts'

/** The state of the cluster that a plan depends on. */
export interface SpreadPlanInput {
  /** The peers that take part. */
  loads: ReadonlyMap<PeerId, PeerStorage>
  pins: PlannedPins
  /** Bytes to assume for a pin of unknown size. */
  pinSize: number
  groupsOf: GroupsOf
  isTrustedToStore: StorageTrust
  /** False if the policy of a pin forbids a move. If absent, all moves are allowed. */
  allows?: (pin: Pin, move: Move) => boolean
}

/** Plans the moves that spread replicas over the groups of `allocate_by`, and then those that balance the result. */
export async function planSpreadMoves(input: SpreadPlanInput, maxMoves: number = MAX_MOVES): Promise<RebalancePlan> {
  const { loads, pins, pinSize, groupsOf } = input
  const draft = new PlanDraft(loads, pinSize, maxMoves)
  // A cluster with one group needs no scan.
  const hasGroups = new Set(loads.keys().map((peer) => groupsOf(peer).join('\n'))).size > 1
  for await (const pin of hasGroups ? pins.all() : []) {
    if (!isReplicated(pin) || isMoving(pin)) continue
    let allocations = pin.allocations ?? []
    const moves: Move[] = []
    for (;;) {
      const move = nextMove(input, draft.loads, { ...pin, allocations })
      if (move === undefined) break
      moves.push(move)
      allocations = allocations.map((peer) => (peer === move.from ? move.to : peer))
    }
    if (moves.length > 0 && !draft.add(pin, moves, allocations)) return draft.plan
  }
  const moved = { all: () => draft.moved(pins.all()), shards: () => pins.shards() }
  return draft.followedBy(await planMoves(draft.loads, moved, pinSize, draft.remaining))
}

/**
 * Finds a move from the group with the most replicas to the group with the fewest: among equals, from the fullest peer
 * to the emptiest. Untrusted peers take no part, because they report their own groups.
 */
function nextMove(
  { groupsOf, isTrustedToStore, pinSize, allows }: SpreadPlanInput,
  loads: ReadonlyMap<PeerId, PeerStorage>,
  pin: SizedPin
): Move | undefined {
  const allocations = pin.allocations ?? []
  const spread = new Spread(groupsOf, allocations)
  let sources = allocations.filter((peer) => spread.sharesGroup(peer) && loads.has(peer) && isTrustedToStore(peer))
  if (sources.length === 0) return undefined
  const bytes = replicaSize(pin) ?? pinSize
  const emptiestFirst = [...loads].sort(([, a], [, b]) => a.used / a.capacity - b.used / b.capacity)
  const able = emptiestFirst.flatMap(([peer, { free, obstacle }]) =>
    obstacle === undefined && free >= bytes && isTrustedToStore(peer) && !allocations.includes(peer) ? peer : []
  )
  sources = emptiestFirst.flatMap(([peer]) => (sources.includes(peer) ? peer : []))
  for (;;) {
    const others = new Spread(groupsOf, allocations)
    const from = others.drop(sources)
    if (from === undefined) return undefined
    const moveTo = (to: PeerId): Move => ({ cid: pin.cid, from, to, isSpread: true })
    const better = able.filter((to) => spread.isImprovedBy(from, to) && allows?.(pin, moveTo(to)) !== false)
    const [to] = others.add(better, 1)
    if (to !== undefined) return moveTo(to)
    sources = sources.filter((peer) => peer !== from)
  }
}
