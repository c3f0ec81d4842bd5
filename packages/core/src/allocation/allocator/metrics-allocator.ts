import { cidToText, ClusterError, isDefined } from '@ipfs-cluster/api'
import type { Metric, PeerId } from '@ipfs-cluster/api'
import { nullLogger } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import { DEFAULT_ALLOCATE_BY, SHORTAGE_LOG_INTERVAL, SHORTAGE_LOG_PEERS } from './defaults.ts'
import type { AllocationExplanation, ExplainedPeer, Obstacle } from './explain.ts'
import { explainPlacement, verdictText } from './explain.ts'
import type { AllocationRequest, Allocator, AllocatorComponents, AllocatorInit, AllocatorOptions } from './interface.ts'
import type { Placement } from './place.ts'
import { notEnoughPeers, placePin } from './place.ts'
import type { MeasuredPeer } from './rank.ts'
import { rankPeers } from './rank.ts'
import { groupsBy } from './spread.ts'
import type { GroupsOf } from './spread.ts'
import { trustPolicy } from './trust-policy.ts'
import type { TrustPolicy } from './trust-policy.ts'

/** The peers with all required metrics, cached until the metrics change. */
interface Measured {
  readonly metrics: readonly (readonly Metric[])[]
  readonly peers: readonly MeasuredPeer[]
}

/** Allocates pins by the metrics of the peers. */
export class MetricsAllocator implements Allocator {
  readonly #metrics: AllocatorComponents['metrics']
  readonly #allocateBy: readonly string[]
  readonly #groupsOf: GroupsOf
  readonly #trust: TrustPolicy | undefined
  readonly #log: Logger
  #loggedAt = -Infinity
  #measured: Measured = { metrics: [], peers: [] }
  #ranked: { peers: readonly MeasuredPeer[]; order: readonly PeerId[] } = { peers: [], order: [] }

  constructor(components: AllocatorComponents, init: AllocatorInit = {}) {
    this.#metrics = components.metrics
    this.#allocateBy = init.allocateBy ?? DEFAULT_ALLOCATE_BY
    this.#groupsOf = groupsBy(this.#allocateBy, components)
    this.#trust = trustPolicy(init, components)
    this.#log = (components.logger ?? nullLogger).forComponent('allocator')
    if (this.#allocateBy.length === 0) throw new ClusterError('ERR_CONFIG', 'metricalloc.allocate_by is invalid')
  }

  async allocate(request: AllocationRequest, { signal, isTrial = false }: AllocatorOptions = {}): Promise<PeerId[]> {
    signal?.throwIfAborted()
    const placement = this.#place(request)
    if (placement.outcome === 'short') {
      if (!isTrial) this.#logShortage(placement, request)
      throw notEnoughPeers(placement)
    }
    return [...placement.allocations]
  }

  async explain(request: AllocationRequest, { signal }: AbortOptions = {}): Promise<AllocationExplanation> {
    signal?.throwIfAborted()
    return this.#explain(this.#place(request), request)
  }

  #explain(placement: Placement, request: AllocationRequest): AllocationExplanation {
    const metrics = this.#allocateBy.map((name) => new Map(this.#metrics.latest(name).map((each) => [each.peer, each])))
    const peers = [...this.#knownPeers(request)].map((peer) => this.#explainedPeer(peer, metrics, request))
    return explainPlacement(placement, peers, this.#allocateBy)
  }

  #place(request: AllocationRequest): Placement {
    const { pin, existing, staying, holders } = request
    const measured = lessReserved(this.#measure(), request)
    const hasExclusions = this.#trust !== undefined || (request.exclude ?? []).length > 0
    return placePin({
      replicationFactorMin: pin.replicationFactorMin,
      replicationFactorMax: pin.replicationFactorMax,
      stored: existing?.allocations ?? [],
      preferred: pin.userAllocations ?? [],
      able: hasExclusions ? measured.filter(({ peer }) => this.#findExclusion(peer, request) === undefined) : measured,
      staying,
      holders,
      groupsOf: this.#groupsOf,
      rank: (peers) => this.#rank(peers)
    })
  }

  /**
   * Logs the reasons for a shortage, which the error message refers to. Rate-limited, since thousands of pins may fail
   * for the same reason.
   */
  #logShortage(placement: Placement, request: AllocationRequest): void {
    const now = performance.now()
    if (now - this.#loggedAt < SHORTAGE_LOG_INTERVAL) return
    this.#loggedAt = now
    const { peers } = this.#explain(placement, request)
    const reasons = peers.slice(0, SHORTAGE_LOG_PEERS).map(verdictText)
    const more = peers.length > reasons.length ? [`${peers.length - reasons.length} more`] : []
    const known = peers.length === 0 ? ['no peer is known'] : [...reasons, ...more]
    const subject = isDefined(request.pin.cid) ? cidToText(request.pin.cid) : 'an upload'
    this.#log.warn(`not enough peers for ${subject}: ${known.join('; ')}`)
  }

  /** Caches the last ranking, since most pins have the same candidates with the same metrics. */
  #rank(peers: readonly MeasuredPeer[]): readonly PeerId[] {
    if (!sameItems(peers, this.#ranked.peers)) this.#ranked = { peers, order: rankPeers(peers) }
    return this.#ranked.order
  }

  #measure(): readonly MeasuredPeer[] {
    const metrics = this.#allocateBy.map((name) => this.#metrics.latest(name))
    const isSame = metrics.every((list, level) => sameItems(list, this.#measured.metrics[level]))
    if (!isSame) this.#measured = { metrics, peers: this.#duplicateMetric === undefined ? measuredPeers(metrics) : [] }
    return this.#measured.peers
  }

  get #duplicateMetric(): string | undefined {
    return this.#allocateBy.find((name, index) => this.#allocateBy.indexOf(name) !== index)
  }

  #findExclusion(peer: PeerId, { exclude }: AllocationRequest): Obstacle | undefined {
    return exclude?.includes(peer) === true ? { reason: 'excluded' } : this.#trust?.(peer)
  }

  /** Peers that are online, or are part of the request. */
  #knownPeers({ pin, existing, exclude }: AllocationRequest): Set<PeerId> {
    const known = [...this.#allocateBy, 'ping'].flatMap((name) => this.#metrics.latest(name).map(({ peer }) => peer))
    return new Set([...known, ...(existing?.allocations ?? []), ...(pin.userAllocations ?? []), ...(exclude ?? [])])
  }

  #explainedPeer(
    peer: PeerId,
    metrics: readonly ReadonlyMap<PeerId, Metric>[],
    request: AllocationRequest
  ): ExplainedPeer {
    const values: Record<string, string> = {}
    let metricObstacle: Obstacle | undefined
    for (const [level, name] of this.#allocateBy.entries()) {
      const metric = metrics[level]?.get(peer)
      if (metric === undefined) metricObstacle ??= this.#findMetricObstacle(name, peer)
      else values[name] = metric.value
    }
    const duplicate = this.#duplicateMetric
    if (duplicate !== undefined) metricObstacle ??= { reason: 'metric-named-twice', metric: duplicate }
    const obstacle = this.#findExclusion(peer, request) ?? metricObstacle
    return { peer, values, ...(obstacle && { obstacle }) }
  }

  #findMetricObstacle(metric: string, peer: PeerId): Obstacle {
    const [newest] = this.#metrics.history?.(metric, peer) ?? []
    if (newest === undefined) return { reason: 'metric-missing', metric }
    return { reason: newest.valid ? 'metric-expired' : 'metric-invalid', metric }
  }
}

/** Peers that have published every metric (docs/dev/spec/wire.md#112-candidates). */
function measuredPeers(metrics: readonly (readonly Metric[])[]): MeasuredPeer[] {
  const byPeer = new Map<PeerId, Metric[]>()
  for (const list of metrics) {
    for (const metric of list) {
      const found = byPeer.get(metric.peer)
      if (found === undefined) byPeer.set(metric.peer, [metric])
      else found.push(metric)
    }
  }
  return [...byPeer]
    .filter(([, found]) => found.length === metrics.length)
    .map(([peer, found]) => ({ peer, metrics: found }))
}

function lessReserved(peers: readonly MeasuredPeer[], { reserved }: AllocationRequest): readonly MeasuredPeer[] {
  if (reserved === undefined) return peers
  return peers.map(({ peer, metrics }) => {
    // The reserved bytes are capped. Otherwise, many false size hints could make the weights overflow.
    const bytes = BigInt(Math.ceil(Math.min(reserved.get(peer) ?? 0, Number.MAX_SAFE_INTEGER)))
    const lower = (metric: Metric): Metric =>
      metric.name === 'freespace' ? { ...metric, weight: metric.weight - bytes } : metric
    return { peer, metrics: metrics.map(lower) }
  })
}

function sameItems<T>(a: readonly T[], b: readonly T[] = []): boolean {
  return a.length === b.length && a.every((item, index) => item === b[index])
}
