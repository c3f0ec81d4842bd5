import type { PeerId, Pin, SizedPin } from '@ipfs-cluster/api'
import { replicaSize } from '../../allocation/allocator/index.ts'
import { keyOfCid } from '../../state/cid-key.ts'
import type { CidKey } from '../../state/cid-key.ts'
import { isPinnedEverywhere } from '../../state/index.ts'
import type { Move, PeerStorage, RebalancePlan } from './rebalance-planner.ts'

/** One stage of a rebalancing plan. The next stage starts from the pins and the storage that these moves result in. */
export class PlanDraft {
  /** The storage after the moves. */
  readonly loads: Map<PeerId, PeerStorage>
  /** False once the moves of a pin have exceeded the limit. */
  isComplete = true
  readonly #before: ReadonlyMap<PeerId, PeerStorage>
  readonly #pinSize: number
  readonly #maxMoves: number
  readonly #moves: Move[] = []
  readonly #size = { bytes: 0, unknown: 0 }
  readonly #allocations = new Map<CidKey, PeerId[]>()

  /** @param pinSize - bytes to assume for a pin of unknown size */
  constructor(loads: ReadonlyMap<PeerId, PeerStorage>, pinSize: number, maxMoves: number) {
    this.loads = new Map(loads)
    this.#before = loads
    this.#pinSize = pinSize
    this.#maxMoves = maxMoves
  }

  get plan(): RebalancePlan {
    const column = (loads: ReadonlyMap<PeerId, PeerStorage>, key: 'used' | 'capacity'): Map<PeerId, number> =>
      new Map(Array.from(loads, ([peer, load]) => [peer, load[key]]))
    return {
      moves: this.#moves,
      size: this.#size,
      before: column(this.#before, 'used'),
      after: column(this.loads, 'used'),
      capacity: column(this.loads, 'capacity'),
      isComplete: this.isComplete
    }
  }

  /** Number of moves that the next stage may plan. At least 1. */
  get remaining(): number {
    return this.#maxMoves - this.#moves.length
  }

  /**
   * Adds all moves of a pin.
   *
   * @param allocations - the peers of the pin after the moves
   * @returns false if the plan is full
   */
  add(pin: SizedPin, moves: readonly Move[], allocations: PeerId[]): boolean {
    this.isComplete &&= moves.length < this.remaining
    if (!this.isComplete) return false
    this.#moves.push(...moves)
    if (!isPinnedEverywhere(pin)) this.#allocations.set(keyOfCid(pin.cid), allocations)
    const size = replicaSize(pin)
    const current = this.peersOf(pin)
    const added = allocations.filter((peer) => !current.includes(peer))
    for (const peer of added) this.#grow(peer, size ?? this.#pinSize)
    for (const peer of current) if (!allocations.includes(peer)) this.#grow(peer, -(size ?? this.#pinSize))
    if (size === undefined) this.#size.unknown += added.length
    else this.#size.bytes += added.length * size
    return true
  }

  /** The peers that store a pin before the moves. */
  peersOf(pin: Pin): PeerId[] {
    return isPinnedEverywhere(pin) ? [...this.loads.keys()] : (pin.allocations ?? [])
  }

  has({ cid }: Pin): boolean {
    return this.#allocations.has(keyOfCid(cid))
  }

  /** Yields the pins with their allocations after the moves. */
  async *moved<T extends Pin>(pins: AsyncIterable<T>): AsyncGenerator<T> {
    for await (const pin of pins) {
      const allocations = this.#allocations.size === 0 ? undefined : this.#allocations.get(keyOfCid(pin.cid))
      yield allocations === undefined ? pin : { ...pin, allocations }
    }
  }

  followedBy({ moves, size, after, isComplete }: RebalancePlan): RebalancePlan {
    const sum = (key: 'bytes' | 'unknown'): number => this.#size[key] + (size?.[key] ?? 0)
    return {
      ...this.plan,
      moves: [...this.#moves, ...moves],
      size: { bytes: sum('bytes'), unknown: sum('unknown') },
      after,
      isComplete
    }
  }

  #grow(peer: PeerId, bytes: number): void {
    const load = this.loads.get(peer)
    if (load !== undefined) this.loads.set(peer, { ...load, used: load.used + bytes, free: load.free - bytes })
  }
}
