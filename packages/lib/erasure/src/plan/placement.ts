import type { PeerId } from '@ipfs-cluster/api'

/** A peer that stores shards, or can store more. */
export interface ShardSite {
  readonly peer: PeerId
  /** Failure domains of the peer, such as `tag:region=eu`: one of each kind, in the same order for all peers. */
  readonly domains: readonly string[]
  /** True if the user has requested this peer. */
  readonly isPreferred?: boolean
  /** Number of shards of the same pin on this peer, in any group. */
  readonly load?: number
}

/**
 * Counts the shards of a group on each peer and in each failure domain. The best site for another shard is the one
 * whose loss would affect the fewest shards: counting the peer's shards first, then the shards in its fullest failure
 * domain.
 */
export class GroupSpread {
  readonly #shards = new Map<string, number>()

  constructor(sites: Iterable<ShardSite> = []) {
    for (const site of sites) this.add(site)
  }

  add({ peer, domains }: ShardSite): void {
    for (const each of [peer, ...domains]) this.#shards.set(each, this.count(each) + 1)
  }

  /** Number of shards on a peer or in a failure domain. */
  count(holder: string): number {
    return this.#shards.get(holder) ?? 0
  }

  /** Returns the best site for another shard, the first one among equals. */
  best(sites: readonly ShardSite[]): ShardSite | undefined {
    return sites
      .map((site) => ({ site, costs: this.#costs(site) }))
      .reduce<{ site: ShardSite; costs: readonly number[] } | undefined>(
        (best, each) => (best === undefined || compareCosts(each.costs, best.costs) < 0 ? each : best),
        undefined
      )?.site
  }

  /**
   * True if another shard is a lower risk on one site than on the other: its peer stores fewer shards, or fewer of its
   * failure domains have reached the limit.
   *
   * @param limit - number of shards that may be lost
   */
  isBetter(site: ShardSite, than: ShardSite, limit: number): boolean {
    return compareCosts(this.#risks(site, limit), this.#risks(than, limit)) < 0
  }

  #costs(site: ShardSite): readonly number[] {
    const ofDomains = site.domains.map((domain) => this.count(domain)).sort((a, b) => b - a)
    return [this.count(site.peer), site.isPreferred === true ? 0 : 1, ...ofDomains, site.load ?? 0]
  }

  #risks({ peer, domains }: ShardSite, limit: number): readonly number[] {
    return [this.count(peer), domains.filter((domain) => this.count(domain) >= limit).length]
  }
}

/**
 * Selects sites for shards of a group.
 *
 * @param sites - candidates, in order of preference among equals
 * @param held - sites of the other shards of the group
 */
export function placeShards(
  sites: readonly ShardSite[],
  count: number,
  held: readonly ShardSite[] = []
): readonly ShardSite[] {
  const spread = new GroupSpread(held)
  const chosen: ShardSite[] = []
  while (chosen.length < count) {
    const best = spread.best(sites)
    if (best === undefined) break
    spread.add(best)
    chosen.push(best)
  }
  return chosen
}

/**
 * Finds the fewest shards of a group that have to move, because a peer stores several of them or a failure domain
 * contains more than may be lost, and a better site is available.
 *
 * @param shards - site of each shard
 * @param able - sites that can store more shards, in order of preference among equals
 * @param limit - number of shards that may be lost
 * @returns indices in `shards`
 */
export function findMisplaced(shards: readonly ShardSite[], able: readonly ShardSite[], limit: number): number[] {
  const sites = [...shards]
  const all = new GroupSpread(shards)
  const isSafe = ({ peer, domains }: ShardSite): boolean =>
    all.count(peer) === 1 && domains.every((domain) => all.count(domain) <= limit)
  return shards.flatMap((current, i) => {
    if (isSafe(current)) return []
    const others = new GroupSpread(sites.filter((_, each) => each !== i))
    const better = others.best(able.filter((site) => others.isBetter(site, current, limit)))
    if (better === undefined) return []
    sites[i] = better
    return [i]
  })
}

/** Compares lexicographically. */
function compareCosts(a: readonly number[], b: readonly number[]): number {
  return a.map((cost, i) => cost - (b[i] ?? 0)).find((difference) => difference !== 0) ?? 0
}
