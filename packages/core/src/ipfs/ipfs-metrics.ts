import { ClusterError } from '@ipfs-cluster/api'
import type { IpfsRepoStat } from '@ipfs-cluster/api'
import type { Metrics } from '@ipfs-cluster/runtime'
import type { Counter, CounterGroup, HistogramGroup, Metric } from '@libp2p/interface'
import { sizeOf } from '@ipfs-cluster/dag'
import type { Block } from './interface.ts'
import { isNodeUnreachable } from './kubo-error.ts'

/** Counters of the embedded node, in blocks since its start. */
type CacheStat = Record<'hits' | 'misses' | 'evictions', bigint>

/** Counts the calls to an IPFS node. The metric names and meanings match the Go release. */
export class IpfsMetrics {
  /** The number of pins in the node. Each listing resets it, and each pin and unpin adjusts it. */
  readonly pins: Metric
  readonly putErrors: Counter
  readonly bucketBacklog: Metric
  readonly #pinCalls: Counter
  readonly #pinErrors: Counter
  readonly #pinFailures: CounterGroup
  readonly #pinDurations: HistogramGroup
  readonly #puts: Counter
  readonly #blocks: Counter
  readonly #blockBytes: Counter
  readonly #repoSize: Metric
  readonly #storageMax: Metric
  #cache: CacheStat = { hits: 0n, misses: 0n, evictions: 0n }

  constructor(metrics: Metrics) {
    this.pins = metrics.registerMetric('ipfscluster_pins_ipfs_pins')
    this.#pinCalls = metrics.registerCounter('ipfscluster_pins_pin_add')
    this.#pinErrors = metrics.registerCounter('ipfscluster_pins_pin_add_errors')
    this.#pinFailures = metrics.registerCounterGroup('ipfscluster_pin_failures_total')
    this.#pinDurations = metrics.registerHistogramGroup('ipfscluster_pin_duration_seconds')
    this.#puts = metrics.registerCounter('ipfscluster_blocks_put')
    this.putErrors = metrics.registerCounter('ipfscluster_blocks_put_errors')
    this.#blocks = metrics.registerCounter('ipfscluster_blocks_added')
    this.#blockBytes = metrics.registerCounter('ipfscluster_blocks_added_size')
    this.#repoSize = metrics.registerMetric('ipfscluster_ipfs_repo_size_bytes')
    this.#storageMax = metrics.registerMetric('ipfscluster_ipfs_storage_max_bytes')
    this.bucketBacklog = metrics.registerMetric('ipfscluster_ipfs_bucket_backlog_bytes')
    for (const name of ['hits', 'misses', 'evictions'] as const) {
      metrics.registerCounter(`ipfscluster_ipfs_cache_${name}_total`, { calculate: () => Number(this.#cache[name]) })
    }
  }

  /** Counts a pin request. As in the Go release, updates of pins do not count. */
  async countPinAdd(call: Promise<void>): Promise<void> {
    const startedAt = performance.now()
    let result = 'failed'
    this.#pinCalls.increment()
    try {
      await call
      result = 'pinned'
    } catch (err) {
      this.#pinErrors.increment()
      this.#pinFailures.increment({ [reasonOf(err)]: 1 })
      throw err
    } finally {
      this.#pinDurations.observe({ [result]: (performance.now() - startedAt) / 1000 })
    }
  }

  /** Counts a stream of blocks, and each of them when it is sent. */
  async *countBlocks(blocks: AsyncIterable<Block> | Iterable<Block>): AsyncGenerator<Block, void, undefined> {
    this.#puts.increment()
    for await (const block of blocks) {
      this.countStored(1, sizeOf(block))
      yield block
    }
  }

  countStored(blocks: number, bytes: number): void {
    this.#blocks.increment(blocks)
    this.#blockBytes.increment(bytes)
  }

  updateCacheStat(stat: CacheStat): void {
    this.#cache = stat
  }

  updateRepoStat({ repoSize, storageMax }: IpfsRepoStat): void {
    this.#repoSize.update(Number(repoSize))
    this.#storageMax.update(Number(storageMax))
  }
}

function reasonOf(error: unknown): string {
  if (isNodeUnreachable(error)) return 'unavailable'
  if (!(error instanceof ClusterError)) return 'cancelled'
  return error.code === 'ERR_IPFS_TIMEOUT' ? 'timeout' : 'refused'
}
