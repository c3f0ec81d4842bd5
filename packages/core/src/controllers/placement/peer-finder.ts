import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { pinKey } from '../../state/codec/index.ts'
import { isCodedShard } from '../../state/index.ts'
import { MAX_SHARDS, placeShards } from '@ipfs-cluster/erasure'
import type { ShardSite } from '@ipfs-cluster/erasure'
import { orNone, Spread } from '../../allocation/allocator/index.ts'
import type { AllocatorOptions } from '../../allocation/allocator/index.ts'
import { spreadDeficit } from '../../allocation/policies/index.ts'
import { FAILURE_TTL } from './defaults.ts'
import { failureDomainsOf, peersWithMetrics } from '../../allocation/failure-domains.ts'
import type { RepairComponents } from './interface.ts'
import type { PeerStates } from './peer-states.ts'

interface Constraints {
  /** Peers that must not be chosen. */
  excluded?: readonly PeerId[]
  /** Current peers that keep the pin. */
  staying?: readonly PeerId[]
}

/** Finds new peers for pins. */
export class PeerFinder {
  readonly #components: RepairComponents & { states: PeerStates }
  /** Times at which peers last failed to pin a shard. */
  readonly #shardFailures = new Map<PeerId, number>()
  /** Times at which peers last had a replica that kept failing. Shards ignore them, because their spread matters more. */
  readonly #replicaFailures = new Map<PeerId, number>()

  constructor(components: RepairComponents & { states: PeerStates }) {
    this.#components = components
  }

  /**
   * Returns the peers that a pin can be added to, best first.
   *
   * @param staying - current peers that keep the pin
   */
  async find(pin: Pin, wanted: number, staying: readonly PeerId[], options: AbortOptions): Promise<PeerId[]> {
    // Peers that retain the content are preferred among equally good groups: they need not fetch it, and may store its
    // only replicas.
    const retainers = this.#components.holdings.retainersOf(pinKey(pin.cid))
    if (pin.type !== 'shard-pin') {
      const ranked = await this.#allocateReplicas(pin, wanted, staying, options)
      if (retainers.length === 0) return ranked
      const preferred = this.#spread(staying, [...retainers, ...ranked], wanted).filter((peer) =>
        retainers.includes(peer)
      )
      return this.#allocateReplicas({ ...pin, userAllocations: preferred }, wanted, staying, options)
    }
    const able = await this.#allocateTrusted(pin, MAX_SHARDS, options)
    const retaining = able.filter((peer) => retainers.includes(peer))
    if (able.length === 0 || (isCodedShard(pin) && retaining.length >= wanted)) return retaining.slice(0, wanted)
    const neighbours = await this.#components.neighbours(pin, options)
    const siteOf = this.#sites()
    const held = [...staying, ...(neighbours?.holders.flat() ?? [])]
    const suitable = this.#selectForShard(pin, able, await this.#isLost(pin, options))
    const places = (count: number): PeerId[] =>
      placeShards(suitable.map(siteOf), count, held.map(siteOf)).map(({ peer }) => peer)
    if (isCodedShard(pin)) return [...new Set(places(wanted))]
    return this.#spread(staying, [...retaining, ...places(wanted), ...suitable], wanted)
  }

  /** Peers that can store shards, best first. */
  async sites(pin: Pin, options: AbortOptions): Promise<ShardSite[]> {
    const able = await this.#allocateTrusted({ ...pin, allocations: [] }, MAX_SHARDS, options)
    const failed = recentIn(this.#shardFailures)
    return able.filter((peer) => !failed.includes(peer)).map(this.#sites())
  }

  /**
   * Records that a peer failed to pin a shard, for example because its disk is full. For a while, the peer gets other
   * shards only if no other peer can store them.
   */
  onShardFailure(peer: PeerId): void {
    this.#shardFailures.set(peer, performance.now())
  }

  /** Records that a replica keeps failing on a peer. For a while, other peers are preferred for replicas. */
  onReplicaFailure(peer: PeerId): void {
    this.#replicaFailures.set(peer, performance.now())
  }

  /** Forgets the failures of a peer that is back online: its IPFS node may only have been down. */
  onReturn(peer: PeerId): void {
    this.#shardFailures.delete(peer)
    this.#replicaFailures.delete(peer)
  }

  /** Chooses peers in the groups with the fewest replicas, the first ones among equals. */
  #spread(staying: readonly PeerId[], candidates: readonly PeerId[], count: number): PeerId[] {
    return new Spread(this.#components.groupsOf, staying).add(candidates, count)
  }

  #sites(): (peer: PeerId) => ShardSite {
    const domainsOf = failureDomainsOf(this.#components)
    return (peer) => ({ peer, domains: domainsOf(peer) })
  }

  async #isLost({ cid, allocations }: Pin, options: AbortOptions): Promise<boolean> {
    const components = this.#components
    for (const peer of allocations ?? []) {
      if (!components.states.isOnline(peer)) continue
      if (await components.hasContent(peer, cid, options).catch(() => false)) return false
    }
    return true
  }

  /**
   * Selects the peers that suit a shard. A lost shard has to be allocated to a peer that can rebuild it, but may be
   * moved later.
   */
  #selectForShard({ shardSize }: Pin, able: readonly PeerId[], isLost: boolean): readonly PeerId[] {
    const components = this.#components
    const candidates = isLost ? able.filter((peer) => components.canRebuild(peer)) : able
    const freeSpace = new Map(components.latest('freespace').map(({ peer, value }) => [peer, Number(value)]))
    const hasSpace = (peer: PeerId): boolean => (freeSpace.get(peer) ?? Infinity) >= shardSize
    const failed = recentIn(this.#shardFailures)
    const best = candidates.filter((peer) => !failed.includes(peer) && hasSpace(peer))
    return [best, candidates, able].find(({ length }) => length > 0) ?? []
  }

  /**
   * Selects peers for replicas, including a trusted peer unless a trusted peer stays. If no trusted peer is available,
   * untrusted peers only restore the minimum of replicas.
   */
  async #allocateReplicas(
    pin: Pin,
    wanted: number,
    staying: readonly PeerId[],
    options: AbortOptions
  ): Promise<PeerId[]> {
    const isTrusted = (peer: PeerId): boolean => this.#components.isTrustedToStore(peer, pin)
    const ranked = await this.#rank(pin, wanted, options, { staying })
    if (ranked.length === 0 || [...staying, ...ranked].some(isTrusted)) return ranked
    const trusted = (await this.#rank(pin, 1, options, { excluded: this.#untrustedPeers(pin), staying })).filter(
      isTrusted
    )
    if (trusted.length > 0) return [...trusted, ...this.#spread([...staying, ...trusted], ranked, wanted - 1)]
    return pin.allocations?.some(isTrusted) === true
      ? ranked.slice(0, Math.max(0, pin.replicationFactorMin - staying.length))
      : ranked
  }

  /**
   * Selects peers for replicas. Those that have failed come last, unless they retain the content or the spread needs
   * them. A peer that cannot fetch content stays empty, so the allocator prefers it.
   */
  async #rank(
    pin: Pin,
    wanted: number,
    options: AbortOptions,
    { excluded = [], staying = [] }: Constraints
  ): Promise<PeerId[]> {
    const { policies, holdings } = this.#components
    const ranked = await this.#allocate(pin, wanted, options, { excluded, staying })
    const retainers = holdings.retainersOf(pinKey(pin.cid))
    const failed = recentIn(this.#replicaFailures).filter((peer) => !retainers.includes(peer))
    if (!ranked.some((peer) => failed.includes(peer))) return ranked
    const withoutFailed = { excluded: [...excluded, ...failed], staying }
    const others = await this.#allocate(pin, wanted, { ...options, isTrial: true }, withoutFailed)
    const preferred = this.#spread(staying, [...others, ...ranked], ranked.length)
    const policy = policies.findFor(pin)
    if (policy === undefined) return preferred
    const deficitOf = (peers: PeerId[]): number => spreadDeficit(policy, policies.peers(), [...staying, ...peers])
    return deficitOf(preferred) > deficitOf(ranked) ? ranked : preferred
  }

  async #allocateTrusted(pin: Pin, wanted: number, options: AbortOptions): Promise<PeerId[]> {
    const peers = await this.#allocate(pin, wanted, options, { excluded: this.#untrustedPeers(pin) })
    return peers.filter((peer) => this.#components.isTrustedToStore(peer, pin))
  }

  #untrustedPeers(pin: Pin): PeerId[] {
    return peersWithMetrics(this.#components).filter((peer) => !this.#components.isTrustedToStore(peer, pin))
  }

  async #allocate(
    pin: Pin,
    wanted: number,
    options: AllocatorOptions,
    { excluded = [], staying = [] }: Constraints
  ): Promise<PeerId[]> {
    const { allocator, schedulingStates, states } = this.#components
    const refusing = this.#components.refusing()
    const unschedulable = schedulingStates.list().map(({ peer }) => peer)
    // A peer that refuses calls would never report the content, so the pin would wait forever. The metrics of an
    // offline peer may not have expired yet.
    const exclude = [
      ...new Set([...(pin.allocations ?? []), ...unschedulable, ...refusing, ...states.offline(), ...excluded])
    ]
    if (!states.hasOthers(exclude)) return []
    const request = { ...pin, allocations: [], replicationFactorMin: 1, replicationFactorMax: wanted }
    return orNone(allocator.allocate({ pin: request, exclude, staying, previous: pin.allocations ?? [] }, options))
  }
}

/** Returns the peers whose failures are within {@link FAILURE_TTL}, and forgets the others. */
function recentIn(failures: Map<PeerId, number>): PeerId[] {
  for (const [peer, at] of failures) if (performance.now() - at > FAILURE_TTL) failures.delete(peer)
  return [...failures.keys()]
}
