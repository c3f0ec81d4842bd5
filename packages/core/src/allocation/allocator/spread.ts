/** The one rule that spreads the replicas of a pin over the groups of `allocate_by`. */
import type { Metric, PeerId } from '@ipfs-cluster/api'

/**
 * Returns the nested groups of a peer, outermost first, such as `['eu', 'rack-1']`. The list ends at the first group
 * that is unknown.
 */
export type GroupsOf = (peer: PeerId) => readonly string[]

/** For a cluster without groups. */
export const NO_GROUPS: GroupsOf = () => []

/** See `AllocatorComponents`. */
interface GroupSource {
  metrics: { latest(name: string): Metric[]; history?(name: string, peer: PeerId): Metric[] }
  knownTags?: () => ReadonlyMap<PeerId, Readonly<Record<string, string>>>
}

/**
 * Reads the groups from the leading metrics of `allocate_by` that form groups. Expired metrics count, because a peer
 * that is down for a moment keeps its replicas.
 */
export function groupsBy(allocateBy: readonly string[], { metrics, knownTags }: GroupSource): GroupsOf {
  const groupOf = (name: string, peer: PeerId): string | undefined => {
    const published = metrics.history?.(name, peer) ?? metrics.latest(name).filter((each) => each.peer === peer)
    const metric = published.find(({ valid }) => valid)
    if (metric !== undefined) return metric.partitionable ? metric.value : undefined
    return name.startsWith('tag:') ? knownTags?.().get(peer)?.[name.slice('tag:'.length)] : undefined
  }
  return (peer) => {
    const groups: string[] = []
    for (const name of allocateBy) {
      const group = groupOf(name, peer)
      if (group === undefined) break
      groups.push(group)
    }
    return groups
  }
}

/** The replicas of one pin. Peers are compared by the replicas in their outermost group, then in the next one. */
export class Spread {
  readonly #groupsOf: GroupsOf
  readonly #groups = new Map<PeerId, readonly string[]>()
  readonly #replicas: Set<PeerId>

  constructor(groupsOf: GroupsOf, replicas: Iterable<PeerId> = []) {
    this.#groupsOf = groupsOf
    this.#replicas = new Set(replicas)
  }

  /**
   * Adds up to `count` replicas, each in the group with the fewest.
   *
   * @param candidates - in order of preference among equals
   * @returns the added peers, in the order of their choice
   */
  add(candidates: Iterable<PeerId>, count: number = Infinity): PeerId[] {
    const open = new Set(candidates).difference(this.#replicas)
    const added: PeerId[] = []
    while (added.length < count && open.size > 0) {
      const best = open.values().reduce((a, b) => (this.#compare(b, a) < 0 ? b : a))
      open.delete(best)
      this.#replicas.add(best)
      added.push(best)
    }
    return added
  }

  /** Removes the replica of the candidate in the group with the most, the last one among equals. */
  drop(candidates: readonly PeerId[]): PeerId | undefined {
    if (candidates.length === 0) return undefined
    const worst = candidates.reduce((a, b) => (this.#compare(b, a) >= 0 ? b : a))
    this.#replicas.delete(worst)
    return worst
  }

  /** True if the move of a replica spreads the pin better. */
  isImprovedBy(from: PeerId, to: PeerId): boolean {
    return this.#compare(to, from, from) < 0
  }

  /** True if a replica shares a group with another one. No other replica is worth moving. */
  sharesGroup(peer: PeerId): boolean {
    return this.#neighbors(peer, 0) > 0
  }

  /** Negative if `a` has fewer replicas beside it than `b`, without the replica of `ignored`. */
  #compare(a: PeerId, b: PeerId, ignored?: PeerId): number {
    const levels = Math.max(this.#of(a).length, this.#of(b).length)
    for (let level = 0; level < levels; level++) {
      const difference = this.#neighbors(a, level, ignored) - this.#neighbors(b, level, ignored)
      if (difference !== 0) return difference
    }
    return 0
  }

  /** Number of other replicas in the group of a peer at a level. */
  #neighbors(peer: PeerId, level: number, ignored?: PeerId): number {
    const own = this.#of(peer).slice(0, level + 1)
    if (own.length <= level) return 0
    let count = 0
    for (const other of this.#replicas)
      if (other !== peer && other !== ignored && own.every((group, i) => group === this.#of(other)[i])) count++
    return count
  }

  #of(peer: PeerId): readonly string[] {
    const groups = this.#groups.get(peer) ?? this.#groupsOf(peer)
    this.#groups.set(peer, groups)
    return groups
  }
}
