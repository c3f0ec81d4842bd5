import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { AbortOptions, Startable } from '@ipfs-cluster/runtime'
import type { BlockStore } from '../store/block-store.ts'
import type { CollectOptions, GarbageCollector } from './garbage-collector.ts'
import type { Pins } from './pins.ts'

/** Milliseconds between two checks of the used space. */
const CHECK_INTERVAL = 5000

/** Pause after a collection, as a multiple of its duration: a node that is full of pins would collect all the time. */
const PAUSE_FACTOR = 20

/**
 * Highest percentage of the capacity that stays used after a refused write, so that the next writes need no collection.
 */
const MAX_USAGE_AFTER_REFUSAL = 95

/** Maximum number of trash evictions in one run. */
const MAX_ROUNDS = 32

/** Unpins about this many bytes of trash, and resolves afterwards. @returns false if there is no trash */
export type EvictTrash = (bytes: number, options: AbortOptions) => Promise<boolean>

export interface WatermarkCollectorComponents {
  store: Pick<BlockStore, 'segments' | 'recent' | 'flush'>
  collector: Pick<GarbageCollector, 'collect' | 'shrink'>
  pins: Pick<Pins, 'hasRemoved'>
  evictTrash?: EvictTrash | undefined
  log: (message: string) => void
}

export interface WatermarkCollectorInit {
  /** Percentage of the capacity above which garbage is collected. */
  watermark: number
  /** Milliseconds between two checks. @default 5000 */
  interval?: number | undefined
}

/**
 * Collects garbage while the blocks take more than a share of the capacity. Recently written blocks are kept. Recently
 * read blocks are kept if removing the others is enough. Trash is evicted last, and only for a refused write.
 */
export class WatermarkCollector implements Startable {
  readonly #components: WatermarkCollectorComponents
  readonly #watermark: number
  readonly #task: RepeatingTask
  readonly #stopping = new AbortController()
  #running: Promise<void> | undefined
  /** Result of the last run. `full` means that it has freed too little. */
  #outcome: 'freed' | 'full' | 'failed' = 'freed'
  #resumesAt = 0
  #evictions = 0

  constructor(
    components: WatermarkCollectorComponents,
    { watermark, interval = CHECK_INTERVAL }: WatermarkCollectorInit
  ) {
    this.#components = components
    this.#watermark = watermark
    this.#task = new RepeatingTask({
      name: 'gc',
      interval,
      delay: interval,
      run: async () => {
        if (!this.#isPaused) await this.#run(0)
      },
      onError: (err) => this.#logFailure(err)
    })
  }

  /** Number of blocks that the collector has removed since the start. */
  get evictions(): number {
    return this.#evictions
  }

  start(): void {
    this.#task.start()
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.#task.stop()
    await this.#running?.catch(() => {})
  }

  /** Frees space for a refused write of this many bytes. @returns true if blocks were removed or compacted meanwhile */
  async makeSpace(bytes: number): Promise<boolean> {
    const { segments } = this.#components.store
    const evictions = this.#evictions
    const wasted = segments.wasted
    // Less waste counts too: a write that is refused during a compaction gets its space from blocks that were removed
    // earlier.
    const hasFreed = (): boolean => this.#evictions > evictions || segments.wasted < wasted
    // A running collection may have a lower target.
    await this.#running?.catch(() => {})
    if (hasFreed()) return true
    const isFirst = this.#running === undefined
    await this.#run(bytes).catch((err: unknown) => isFirst && this.#logFailure(err))
    return hasFreed()
  }

  get #isPaused(): boolean {
    return performance.now() < this.#resumesAt
  }

  #logFailure(err: unknown): void {
    this.#components.log(`garbage collection failed: ${messageOf(err)}`)
  }

  /** @param refused - bytes of a write that waits; 0 for a periodic check */
  #run(refused: number): Promise<void> {
    this.#running ??= this.#reclaim(refused, this.#stopping.signal).finally(() => (this.#running = undefined))
    return this.#running
  }

  async #reclaim(refused: number, signal: AbortSignal): Promise<void> {
    const { pins } = this.#components
    if (signal.aborted || (await this.#excess('size', refused)) <= 0) return
    if (this.#isPaused && this.#outcome === 'failed') return
    const isFutile = this.#isPaused && this.#outcome === 'full' && !pins.hasRemoved
    if (isFutile && !(await this.#evictTrash(refused, 0, signal))) return this.#shrink(refused, signal)
    const startedAt = performance.now()
    this.#outcome = 'failed'
    try {
      // A collection comes first, so trash is also kept if its blocks could not be removed anyway.
      let round = 0
      do {
        const removed = await this.#collectUnpinned(refused, signal)
        if (removed > 0 && (await this.#excess('compacted', refused, 100)) <= 0) break
      } while (round < MAX_ROUNDS && (await this.#evictTrash(refused, round++, signal)))
      await this.#shrink(refused, signal)
      this.#outcome = (await this.#excess('size', refused)) > 0 ? 'full' : 'freed'
    } finally {
      const now = performance.now()
      this.#resumesAt = now + PAUSE_FACTOR * (now - startedAt)
    }
  }

  /**
   * Asks the peer to unpin trash. Each round doubles the requested bytes, because trash that shares blocks frees less
   * than its size.
   */
  async #evictTrash(refused: number, round: number, signal: AbortSignal): Promise<boolean> {
    const { store, evictTrash } = this.#components
    if (refused === 0) return false
    const excess = await this.#excess('compacted', refused, MAX_USAGE_AFTER_REFUSAL)
    const bytes = Math.min(excess * 2 ** round, store.segments.totals().size)
    return bytes > 0 && (await evictTrash?.(bytes, { signal })) === true
  }

  /**
   * Makes space for a refused write by compacting further. An ordinary compaction leaves some waste, which must not
   * cause a refusal.
   */
  async #shrink(refused: number, signal: AbortSignal): Promise<void> {
    const { store, collector } = this.#components
    if (refused === 0) return
    await collector.shrink((await store.segments.capacity()) - refused, { signal })
  }

  /** @returns number of removed blocks */
  async #collectUnpinned(refused: number, signal: AbortSignal): Promise<number> {
    const { store, log } = this.#components
    const { recent } = store
    // A collection sees only indexed blocks, and reads do not flush the blocks that they cache. A full disk must not
    // stop the collection.
    await store.flush().catch(() => {})
    let hasSparedRead = false
    const isUsed: CollectOptions['spares'] = (multihash, location) => {
      if (recent.isWritten(multihash, location)) return true
      const isRead = recent.isRead(multihash)
      hasSparedRead ||= isRead
      return isRead
    }
    let needsSecondPass = false
    // A compaction moves blocks, which then count as written, so it waits for the last pass.
    const shouldCompact = async (): Promise<boolean> => {
      needsSecondPass = hasSparedRead && (await this.#excess('compacted', refused)) > 0
      return !needsSecondPass
    }
    let removed = await this.#collect({ signal, spares: isUsed, shouldCompact })
    if (needsSecondPass) {
      removed += await this.#collect({ signal, spares: (multihash, location) => recent.isWritten(multihash, location) })
    }
    if (removed > 0) log(`removed ${removed} unpinned blocks because storage usage exceeded ${this.#watermark}%`)
    return removed
  }

  /**
   * Bytes to free.
   *
   * @param total - `size`: of the files; `compacted`: without their waste
   * @param percent - share of the capacity that may stay used
   */
  async #excess(
    total: 'size' | 'compacted',
    refused: number,
    percent = refused > 0 ? Math.min(this.#watermark, MAX_USAGE_AFTER_REFUSAL) : this.#watermark
  ): Promise<number> {
    const { segments } = this.#components.store
    const allowed = Math.floor(((await segments.capacity()) * percent) / 100)
    const waste = total === 'size' ? 0 : segments.wasted
    return segments.totals().size - waste + refused - allowed
  }

  /** @returns number of removed blocks */
  async #collect(options: CollectOptions): Promise<number> {
    let removed = 0
    for await (const result of this.#components.collector.collect(options)) if ('multihash' in result) removed++
    this.#evictions += removed
    return removed
  }
}
