import type { PeerId, Pin, SizeTotal } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { keyOfCid } from '../pintracker/cid-key.ts'
import { MAX_MOVES } from './defaults.ts'

/** Storage of a peer in bytes. */
export interface PeerLoad {
  readonly used: number
  readonly capacity: number
  /** Pins move only within a group, so that the distribution of replicas over groups does not change. */
  readonly group: string
}

/** Move of one replica of a pin. */
export interface Move {
  readonly cid: CID
  readonly from: PeerId
  readonly to: PeerId
}

/** Moves that make the peers of each group equally full. */
export interface RebalancePlan {
  readonly moves: readonly Move[]
  /** Size of the pins to move. Not needed to start a plan. */
  readonly size?: SizeTotal | undefined
  /** Used bytes of each peer before, and estimated after the moves. */
  readonly before: ReadonlyMap<PeerId, number>
  readonly after: ReadonlyMap<PeerId, number>
  /** Capacity of each peer in bytes. */
  readonly capacity: ReadonlyMap<PeerId, number>
  /** False if there are more moves than a plan may contain. */
  readonly isComplete: boolean
}

/**
 * Plans moves, pin by pin. The result depends only on peers and pins. A pin is moved from a peer that is at least one
 * pin above its share to the emptiest one that is as far below. So the result of a plan needs no further moves.
 */
export class RebalancePlanner {
  readonly #peers: ReadonlyMap<PeerId, PeerLoad>
  readonly #pinSize: number
  readonly #maxMoves: number
  readonly #used: Map<PeerId, number>
  readonly #targets: ReadonlyMap<PeerId, number>
  readonly #moves = new Set<Move>()
  /** Moves of shards, by group and new peer. */
  readonly #shardMoves = new Map<string, Move>()
  #isComplete = true

  /** @param pinSize - average size of a pin in bytes */
  constructor(peers: ReadonlyMap<PeerId, PeerLoad>, pinSize: number, maxMoves: number = MAX_MOVES) {
    this.#peers = peers
    this.#pinSize = pinSize
    this.#maxMoves = maxMoves
    this.#used = new Map([...peers].map(([peer, { used }]) => [peer, used]))
    this.#targets = targetsOf(peers)
  }

  /** Plans at most one move for the next pin. */
  consider(pin: Pick<Pin, 'cid' | 'allocations' | 'replicationFactorMin' | 'type' | 'reference'>): void {
    const listed = pin.allocations ?? []
    if (pin.replicationFactorMin < 1 || pin.type === 'meta-pin') return
    const from = this.#fullest(listed.filter((peer) => this.#excess(peer) >= this.#pinSize))
    if (from === undefined) return
    const to = this.#emptiest(from, listed)
    if (to === undefined) return
    const move = { cid: pin.cid, from, to }
    const key = shardKey(pin, to)
    if (key !== undefined && this.#shardMoves.has(key)) return
    if (this.#moves.size >= this.#maxMoves) {
      this.#isComplete = false
      return
    }
    this.#moves.add(move)
    if (key !== undefined) this.#shardMoves.set(key, move)
    this.#shift(from, to)
  }

  /**
   * Cancels the move of another shard of the same erasure-coded group to a peer of this one. Has to be called with each
   * shard after all pins were considered: the groups are known only then, and need no memory before.
   */
  keepApart(shard: Pick<Pin, 'cid' | 'allocations' | 'type' | 'reference'>): void {
    for (const peer of shard.allocations ?? []) {
      const key = shardKey(shard, peer)
      const move = key === undefined ? undefined : this.#shardMoves.get(key)
      if (key === undefined || move === undefined || move.cid.equals(shard.cid)) continue
      this.#shardMoves.delete(key)
      this.#moves.delete(move)
      this.#shift(move.to, move.from)
    }
  }

  get plan(): RebalancePlan {
    return {
      moves: [...this.#moves],
      before: new Map([...this.#peers].map(([peer, { used }]) => [peer, used])),
      after: new Map(this.#used),
      capacity: new Map([...this.#peers].map(([peer, { capacity }]) => [peer, capacity])),
      isComplete: this.#isComplete
    }
  }

  #shift(from: PeerId, to: PeerId): void {
    this.#used.set(from, (this.#used.get(from) ?? 0) - this.#pinSize)
    this.#used.set(to, (this.#used.get(to) ?? 0) + this.#pinSize)
  }

  #emptiest(from: PeerId, listed: readonly PeerId[]): PeerId | undefined {
    const group = this.#peers.get(from)?.group
    const able = [...this.#peers.keys()].filter(
      (peer) => this.#peers.get(peer)?.group === group && !listed.includes(peer) && this.#excess(peer) <= -this.#pinSize
    )
    return able.reduce<PeerId | undefined>(
      (best, peer) => (best === undefined || this.#excess(peer) < this.#excess(best) ? peer : best),
      undefined
    )
  }

  #fullest(peers: readonly PeerId[]): PeerId | undefined {
    return peers.reduce<PeerId | undefined>(
      (best, peer) => (best === undefined || this.#excess(peer) > this.#excess(best) ? peer : best),
      undefined
    )
  }

  /** Bytes above the share of a peer; 0 for unknown peers. */
  #excess(peer: PeerId): number {
    return (this.#used.get(peer) ?? 0) - (this.#targets.get(peer) ?? 0)
  }
}

/** Identifies an erasure-coded group on a peer; undefined for other pins. */
function shardKey({ type, reference }: Pick<Pin, 'type' | 'reference'>, peer: PeerId): string | undefined {
  return type === 'shard-pin' && reference !== null ? `${keyOfCid(reference)} ${peer}` : undefined
}

/** Used bytes of each peer if all peers of its group were equally full. */
function targetsOf(peers: ReadonlyMap<PeerId, PeerLoad>): ReadonlyMap<PeerId, number> {
  const groups = new Map<string, { used: number; capacity: number }>()
  for (const { group, used, capacity } of peers.values()) {
    const sum = groups.get(group) ?? { used: 0, capacity: 0 }
    groups.set(group, { used: sum.used + used, capacity: sum.capacity + capacity })
  }
  const share = ({ group, capacity }: PeerLoad): number => {
    const sum = groups.get(group)
    return sum === undefined || sum.capacity === 0 ? 0 : (sum.used / sum.capacity) * capacity
  }
  return new Map([...peers].map(([peer, load]) => [peer, share(load)]))
}
