import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import type { BlockStore } from '../store/block-store.ts'
import type { CollectOptions, GarbageCollector } from './garbage-collector.ts'

/** Milliseconds between two checks of the used space. */
const CHECK_INTERVAL = 5000

/** Pause after a collection, as a multiple of its duration: a node that is full of pins would collect all the time. */
const PAUSE_FACTOR = 20

export interface WatermarkCollectorComponents {
  store: Pick<BlockStore, 'segments' | 'recent' | 'flush'>
  collector: Pick<GarbageCollector, 'collect'>
  log: (message: string) => void
}

export interface WatermarkCollectorInit {
  /** Percentage of the capacity. */
  watermark: number
  /** Milliseconds between two checks. @default 5000 */
  interval?: number | undefined
}

/**
 * Collects garbage while the blocks take more than a share of the capacity. Blocks that were written lately are kept, and
 * so are those that were read lately, if removing the others is enough.
 */
export class WatermarkCollector implements Startable {
  readonly #components: WatermarkCollectorComponents
  readonly #watermark: number
  readonly #task: RepeatingTask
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
      run: (signal) => this.#check(signal),
      onError: (err) => components.log(`garbage collection failed: ${messageOf(err)}`)
    })
  }

  /** Number of blocks that it has removed since the start. */
  get evictions(): number {
    return this.#evictions
  }

  start(): void {
    this.#task.start()
  }

  async stop(): Promise<void> {
    await this.#task.stop()
  }

  async #check(signal: AbortSignal): Promise<void> {
    const { store, log } = this.#components
    const { recent } = store
    const startedAt = performance.now()
    if (startedAt < this.#resumesAt || !(await this.#isAbove('size'))) return
    // A collection sees only indexed blocks, and reads do not flush the blocks that they cache. A full disk must not stop it.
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
      needsSecondPass = hasSparedRead && (await this.#isAbove('live'))
      return !needsSecondPass
    }
    try {
      let removed = await this.#collect({ signal, spares: isUsed, shouldCompact })
      if (needsSecondPass) {
        removed += await this.#collect({
          signal,
          spares: (multihash, location) => recent.isWritten(multihash, location)
        })
      }
      if (removed > 0) log(`removed ${removed} unpinned blocks because storage usage exceeded ${this.#watermark}%`)
    } finally {
      const now = performance.now()
      this.#resumesAt = now + PAUSE_FACTOR * (now - startedAt)
    }
  }

  /** @param total - `size`: of the files; `live`: of the blocks, which is about what a compaction leaves */
  async #isAbove(total: 'size' | 'live'): Promise<boolean> {
    const { segments } = this.#components.store
    return segments.totals()[total] * 100 > (await segments.capacity()) * this.#watermark
  }

  /** @returns number of removed blocks */
  async #collect(options: CollectOptions): Promise<number> {
    let removed = 0
    for await (const result of this.#components.collector.collect(options)) if ('multihash' in result) removed++
    this.#evictions += removed
    return removed
  }
}
