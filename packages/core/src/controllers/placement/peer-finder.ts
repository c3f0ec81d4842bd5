import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { pinKey } from '../../state/codec/index.ts'
import { MAX_SHARDS, placeShards } from '@ipfs-cluster/erasure'
import type { ShardSite } from '@ipfs-cluster/erasure'
import { orNone } from '../../allocation/allocator/index.ts'
import type { AllocatorOptions } from '../../allocation/allocator/index.ts'
import { spreadDeficit } from '../../allocation/policies/index.ts'
import { FAILURE_TTL } from './defaults.ts'
import { failureDomainsOf, peersWithMetrics } from '../../allocation/failure-domains.ts'
import type { RepairComponents } from './interface.ts'
import type { PeerStates } from './peer-states.ts'

/** Finds new peers for pins. */
export class PeerFinder {
  readonly #components: RepairComponents & { states: PeerStates }
  /** Times at which peers last failed to store a shard or a replica. */
  readonly #failed = new Map<PeerId, number>()

  constructor(components: RepairComponents & { states: PeerStates }) {
    this.#components = components
  }

  /**
   * Returns the peers that a pin can be added to, best first.
   *
   * @param staying - current peers that keep the pin
   */
  async find(pin: Pin, wanted: number, staying: readonly PeerId[], options: AbortOptions): Promise<PeerId[]> {
    // Peers that retain the content are preferred: they need not fetch it, and may store its only replicas.
    const retainers = this.#components.holdings.retainersOf(pinKey(pin.cid))
    if (pin.type !== 'shard-pin') {
      return this.#allocateReplicas(
        retainers.length === 0 ? pin : { ...pin, userAllocations: retainers },
        wanted,
        staying,
        options
      )
    }
    const able = await this.#allocateTrusted(pin, MAX_SHARDS, options)
    const retaining = able.filter((peer) => retainers.includes(peer))
    if (able.length === 0 || retaining.length >= wanted) return retaining.slice(0, wanted)
    const neighbours = await this.#components.neighbours(pin, options)
    const siteOf = this.#sites()
    const held = [...staying, ...(neighbours?.holders.flat() ?? [])]
    const suitable = this.#selectForShard(pin, able, await this.#isLost(pin, options))
    const places = placeShards(suitable.map(siteOf), wanted, held.map(siteOf))
    return [...new Set(places.map(({ peer }) => peer))]
  }

  /** Peers that can store shards, best first. */
  async sites(pin: Pin, options: AbortOptions): Promise<ShardSite[]> {
    const able = await this.#allocateTrusted({ ...pin, allocations: [] }, MAX_SHARDS, options)
    return able.filter((peer) => !this.hasFailed(peer)).map(this.#sites())
  }

  /**
   * Records that a peer failed to store a shard or a replica, for example because its disk is full. For a while, the
   * peer is chosen only if no other peer serves as well.
   */
  onFailure(peer: PeerId): void {
    this.#failed.set(peer, performance.now())
  }

  /** Forgets the failures of a peer that is back online: its IPFS node may only have been down. */
  onReturn(peer: PeerId): void {
    this.#failed.delete(peer)
  }

  hasFailed(peer: PeerId): boolean {
    const at = this.#failed.get(peer)
    if (at !== undefined && performance.now() - at > FAILURE_TTL) this.#failed.delete(peer)
    return this.#failed.has(peer)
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
    const best = candidates.filter((peer) => !this.hasFailed(peer) && hasSpace(peer))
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
    const ranked = await this.#rank(pin, wanted, staying, options)
    if (ranked.length === 0 || [...staying, ...ranked].some(isTrusted)) return ranked
    const trusted = await this.#allocateTrusted(pin, 1, options)
    if (trusted.length > 0) return [...trusted, ...ranked].slice(0, wanted)
    return pin.allocations?.some(isTrusted) === true
      ? ranked.slice(0, Math.max(0, pin.replicationFactorMin - staying.length))
      : ranked
  }

  /**
   * Ranks the peers that have failed last, unless they retain the content or the spread needs them. A peer that cannot
   * fetch content stays empty, so the allocator prefers it.
   */
  async #rank(pin: Pin, wanted: number, staying: readonly PeerId[], options: AbortOptions): Promise<PeerId[]> {
    const { policies, holdings } = this.#components
    const ranked = await this.#allocate(pin, wanted, options, { staying })
    const retainers = holdings.retainersOf(pinKey(pin.cid))
    const failed = [...this.#failed.keys()].filter((peer) => this.hasFailed(peer) && !retainers.includes(peer))
    if (!ranked.some((peer) => failed.includes(peer))) return ranked
    const others = await this.#allocate(pin, wanted, { ...options, isTrial: true }, { staying, excluded: failed })
    const preferred = [...new Set([...others, ...ranked])].slice(0, ranked.length)
    const policy = policies.findFor(pin)
    if (policy === undefined) return preferred
    const deficitOf = (peers: PeerId[]): number => spreadDeficit(policy, policies.peers(), [...staying, ...peers])
    return deficitOf(preferred) > deficitOf(ranked) ? ranked : preferred
  }

  async #allocateTrusted(pin: Pin, wanted: number, options: AbortOptions): Promise<PeerId[]> {
    const isTrusted = (peer: PeerId): boolean => this.#components.isTrustedToStore(peer, pin)
    const untrusted = peersWithMetrics(this.#components).filter((peer) => !isTrusted(peer))
    return (await this.#allocate(pin, wanted, options, { excluded: untrusted })).filter(isTrusted)
  }

  async #allocate(
    pin: Pin,
    wanted: number,
    options: AllocatorOptions,
    { excluded = [], staying = [] }: { excluded?: readonly PeerId[]; staying?: readonly PeerId[] }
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
    return orNone(allocator.allocate({ pin: request, exclude, staying }, options))
  }
}
