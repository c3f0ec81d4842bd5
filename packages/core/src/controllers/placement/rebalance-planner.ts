import type { PeerId, Pin, SizedPin, SizeTotal } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { replicaSize } from '../../allocation/allocator/index.ts'
import { keyOfCid } from '../../state/cid-key.ts'
import type { CidKey } from '../../state/cid-key.ts'
import { MAX_MOVES, MAX_PLAN_SCANS } from './defaults.ts'

/** Storage of a peer in bytes. */
export interface PeerStorage {
  readonly used: number
  readonly capacity: number
  /** The free space that the IPFS node reports. */
  readonly free: number
  /**
   * The trust and the tags of the peer, as text. Storage is balanced only within a group, so that the distribution of
   * replicas over failure domains does not change.
   */
  readonly group: string
  /** The reason why the allocator gives the peer no pins, as a clause. The peer can still give up pins. */
  readonly obstacle?: string | undefined
}

/** Move of one replica of a pin. */
export interface Move {
  readonly cid: CID
  /** The old peer. Empty if a policy adds a replica. */
  readonly from: PeerId
  /**
   * The new peer. Empty if a policy removes a replica. If both peers are empty, the pin gets the replication factors of
   * its policy.
   */
  readonly to: PeerId
  /** Name of the policy whose violation the move corrects. */
  readonly policy?: string | undefined
  /** True if the move spreads the replicas over the groups of `allocate_by`. */
  readonly isSpread?: boolean | undefined
}

/** Moves that correct policy violations, spread replicas, and balance the storage of the peers in each group. */
export interface RebalancePlan {
  readonly moves: readonly Move[]
  /** Size of the replicas to move. Not needed to start a plan. */
  readonly size?: SizeTotal | undefined
  /** Pinned bytes of each peer before, and estimated after the moves. */
  readonly before: ReadonlyMap<PeerId, number>
  readonly after: ReadonlyMap<PeerId, number>
  /** Capacity of each peer in bytes. */
  readonly capacity: ReadonlyMap<PeerId, number>
  /** Number of policy violations without enough available peers. */
  readonly blocked?: number | undefined
  /** Trusted peers that are up but did not report their storage, so that the plan leaves them out. */
  readonly excluded?: readonly PeerId[] | undefined
  /** The reason why a peer gets no pins, as a clause, for each such member. Not needed to start a plan. */
  readonly getsNothing?: ReadonlyMap<PeerId, string> | undefined
  /** False if there are more moves than a plan may contain. */
  readonly isComplete: boolean
}

/** The pinset, as a plan reads it. Each call starts a scan, in the same order. */
export interface PlannedPins {
  all(): AsyncIterable<SizedPin>
  shards(): AsyncIterable<Pin>
}

/** A pin that may be moved. */
interface Candidate {
  readonly pin: SizedPin
  /** The size of the pin, or the average size if its own is unknown. */
  readonly bytes: number
  /** The position of the pin in the scan, which orders pins of equal size. */
  readonly position: number
}

/**
 * Plans moves, largest pin first. Each scan of the pinset selects the next `maxMoves` candidates, which bounds the
 * memory.
 *
 * @param pinSize - bytes to assume for a pin of unknown size
 */
export async function planMoves(
  peers: ReadonlyMap<PeerId, PeerStorage>,
  pins: PlannedPins,
  pinSize: number,
  maxMoves: number = MAX_MOVES
): Promise<RebalancePlan> {
  const planner = new RebalancePlanner(peers, maxMoves)
  let last: Candidate | undefined
  for (let scan = 0; scan < MAX_PLAN_SCANS && planner.isComplete; scan++) {
    let largest: Candidate[] = []
    let position = 0
    for await (const pin of pins.all()) {
      const candidate = { pin, bytes: replicaSize(pin) ?? pinSize, position }
      position++
      if ((last !== undefined && largestFirst(candidate, last) <= 0) || !planner.canMove(candidate)) continue
      largest.push(candidate)
      if (largest.length === 2 * maxMoves) largest = largest.sort(largestFirst).slice(0, maxMoves)
    }
    largest = largest.sort(largestFirst).slice(0, maxMoves)
    const groups = new Set<CidKey | undefined>(largest.flatMap(({ pin }) => groupOf(pin) ?? []))
    if (groups.size > 0) {
      for await (const shard of pins.shards())
        if (groups.has(groupOf(shard))) planner.keepApart(shard, shard.allocations ?? [])
    }
    for (const candidate of largest) planner.consider(candidate)
    if (largest.length < maxMoves) return planner.plan
    last = largest.at(-1)
  }
  return { ...planner.plan, isComplete: false }
}

function largestFirst(a: Candidate, b: Candidate): number {
  return b.bytes - a.bytes || a.position - b.position
}

/**
 * Moves a replica only if neither peer crosses its share. A pin that cannot move therefore never becomes movable, and
 * the result of a plan needs no further moves.
 */
class RebalancePlanner {
  /** False once a move has exceeded the limit. */
  isComplete = true
  readonly #peers: ReadonlyMap<PeerId, PeerStorage>
  readonly #maxMoves: number
  readonly #used: Map<PeerId, number>
  readonly #targets: ReadonlyMap<PeerId, number>
  readonly #moves: Move[] = []
  readonly #size = { bytes: 0, unknown: 0 }
  /** Current and planned peers of the shards of each group. */
  readonly #groups = new Map<CidKey | undefined, Set<PeerId>>()

  constructor(peers: ReadonlyMap<PeerId, PeerStorage>, maxMoves: number) {
    this.#peers = peers
    this.#maxMoves = maxMoves
    this.#used = new Map([...peers].map(([peer, { used }]) => [peer, used]))
    this.#targets = targetsOf(peers)
  }

  get plan(): RebalancePlan {
    return {
      moves: [...this.#moves],
      size: { ...this.#size },
      before: new Map([...this.#peers].map(([peer, { used }]) => [peer, used])),
      after: new Map(this.#used),
      capacity: new Map([...this.#peers].map(([peer, { capacity }]) => [peer, capacity])),
      isComplete: this.isComplete
    }
  }

  canMove(candidate: Candidate): boolean {
    return this.#nextMove(candidate, candidate.pin.allocations ?? []) !== undefined
  }

  /** Plans the moves of all replicas of a pin. */
  consider(candidate: Candidate): void {
    let allocations = candidate.pin.allocations ?? []
    for (;;) {
      const move = this.#nextMove(candidate, allocations)
      if (move === undefined || !this.#add(move, candidate)) return
      allocations = allocations.map((peer) => (peer === move.from ? move.to : peer))
    }
  }

  /** Keeps the other shards of an erasure-coded group away from these peers. */
  keepApart(shard: Pin, peers: readonly PeerId[]): void {
    const group = groupOf(shard)
    if (group !== undefined) this.#groups.set(group, new Set([...(this.#groups.get(group) ?? []), ...peers]))
  }

  /** @returns false if the plan is full */
  #add(move: Move, { pin, bytes }: Candidate): boolean {
    if (this.#moves.length >= this.#maxMoves) this.isComplete = false
    if (!this.isComplete) return false
    this.#moves.push(move)
    this.keepApart(pin, [move.to])
    this.#used.set(move.from, (this.#used.get(move.from) ?? 0) - bytes)
    this.#used.set(move.to, (this.#used.get(move.to) ?? 0) + bytes)
    if (pin.size === undefined) this.#size.unknown++
    else this.#size.bytes += bytes
    return true
  }

  /** Finds a move from the fullest peer that can give up the pin to the emptiest peer that can take it. */
  #nextMove(candidate: Candidate, allocations: readonly PeerId[]): Move | undefined {
    const { pin, bytes } = candidate
    if (pin.replicationFactorMin < 1 || bytes === 0) return undefined
    const sources = allocations.filter((peer) => this.#excess(peer) >= bytes)
    for (const from of sources.sort((a, b) => this.#excess(b) - this.#excess(a))) {
      const group = this.#peers.get(from)?.group
      const to = this.#destinations(candidate, allocations).find(
        (peer) => this.#peers.get(peer)?.group === group && this.#excess(peer) <= -bytes
      )
      if (to !== undefined) return { cid: pin.cid, from, to }
    }
    return undefined
  }

  /** Peers that have space for the pin, and neither a replica of it nor a shard of its group. Emptiest first. */
  #destinations({ pin, bytes }: Candidate, allocations: readonly PeerId[]): PeerId[] {
    const taken = this.#groups.get(groupOf(pin))
    return [...this.#peers]
      .filter(([, { obstacle }]) => obstacle === undefined)
      .filter(([peer, { used, free }]) => (this.#used.get(peer) ?? used) - used + bytes <= free)
      .map(([peer]) => peer)
      .filter((peer) => !allocations.includes(peer) && taken?.has(peer) !== true)
      .sort((a, b) => this.#excess(a) - this.#excess(b))
  }

  /** Bytes above the share of a peer; 0 for unknown peers. */
  #excess(peer: PeerId): number {
    return (this.#used.get(peer) ?? 0) - (this.#targets.get(peer) ?? 0)
  }
}

/** Identifies the erasure-coded group of a shard; undefined for other pins. */
export function groupOf({ type, reference }: Pin): CidKey | undefined {
  return type === 'shard-pin' && reference !== null ? keyOfCid(reference) : undefined
}

/**
 * Explains for each peer that receives no pin in a plan why that is so.
 *
 * @param loads - the storage before the plan
 */
export function whyNothing(loads: ReadonlyMap<PeerId, PeerStorage>, plan: RebalancePlan): Map<PeerId, string> {
  const receivers = new Set(plan.moves.map(({ to }) => to))
  const sources = new Set(plan.moves.map(({ from }) => from))
  const groups = Map.groupBy(loads.values(), ({ group }) => group)
  const after = new Map(Array.from(loads, ([peer, load]) => [peer, { ...load, used: plan.after.get(peer) ?? 0 }]))
  const inGroup = targetsOf(after)
  const inCluster = targetsOf(new Map(Array.from(after, ([peer, load]) => [peer, { ...load, group: '' }])))
  const reasonOf = (peer: PeerId, { used, group, obstacle }: PeerStorage): string => {
    const isBelow = (targets: ReadonlyMap<PeerId, number>): boolean => used + 1 <= (targets.get(peer) ?? 0)
    if (obstacle !== undefined) return obstacle
    if (sources.has(peer)) return 'it gives up pins in this plan'
    if (!plan.isComplete) return 'the plan has reached its size limit'
    if (isBelow(inGroup))
      return 'each pin of the fuller peers is on it already, cannot move, or is too large to improve the balance'
    const isAlone = groups.size > 1 && groups.get(group)?.length === 1
    return isAlone || isBelow(inCluster)
      ? `storage is balanced only among peers with equal tags and trust, and none of those is fuller (${group})`
      : 'it already stores its share'
  }
  return new Map([...after].flatMap(([peer, load]) => (receivers.has(peer) ? [] : [[peer, reasonOf(peer, load)]])))
}

/** Like {@link sharesOf}. A peer that cannot receive its share keeps what it has, and the others share the rest. */
function targetsOf(peers: ReadonlyMap<PeerId, PeerStorage>): ReadonlyMap<PeerId, number> {
  const shares = sharesOf(peers)
  const isStuck = (peer: PeerId, { used, obstacle }: PeerStorage): boolean =>
    obstacle !== undefined && used < (shares.get(peer) ?? 0)
  const others = sharesOf(new Map([...peers].filter(([peer, load]) => !isStuck(peer, load))))
  return new Map(Array.from(peers, ([peer, { used }]) => [peer, others.get(peer) ?? used]))
}

/** Used bytes of each peer if all peers of its group were equally full. */
function sharesOf(peers: ReadonlyMap<PeerId, PeerStorage>): ReadonlyMap<PeerId, number> {
  const groups = new Map<string, { used: number; capacity: number }>()
  for (const { group, used, capacity } of peers.values()) {
    const sum = groups.get(group) ?? { used: 0, capacity: 0 }
    groups.set(group, { used: sum.used + used, capacity: sum.capacity + capacity })
  }
  const share = ({ group, capacity }: PeerStorage): number => {
    const sum = groups.get(group)
    return sum === undefined || sum.capacity === 0 ? 0 : (sum.used / sum.capacity) * capacity
  }
  return new Map([...peers].map(([peer, load]) => [peer, share(load)]))
}
