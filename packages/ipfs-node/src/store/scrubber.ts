import { RepeatingTask } from '@ipfs-cluster/runtime'
import { ignoreUnreadable, messageOf } from '../errors.ts'
import type { BlockStore } from './block-store.ts'
import type { Database } from './database.ts'
import { disk } from './files.ts'
import type { ScrubRow } from './rows.ts'
import { decodeScrubRow, encodeScrubRow, SCRUB_KEY } from './rows.ts'
import { scanSegment } from './scan.ts'
import type { Segment } from './segment.ts'

/** Milliseconds between two writes of the progress. */
const SAVE_INTERVAL = 60_000
/** Milliseconds between two checks whether a round is due, and until a retry after a failure. */
const LONG_PAUSE = 3_600_000

export interface ScrubberInit {
  /**
   * Share of the time spent on reading and hashing. At the default, 1 TiB takes about seven hours on a fast disk.
   *
   * @default 0.05
   */
  dutyCycle?: number
  /**
   * Milliseconds between the starts of two rounds.
   *
   * @default 2_592_000_000 (30 days)
   */
  interval?: number
}

export interface ScrubberComponents {
  store: Pick<BlockStore, 'segments' | 'entries' | 'get' | 'locate' | 'rescan'>
  database: Pick<Database, 'get' | 'write'>
  log: (message: string) => void
}

/**
 * Reads every block once a month, at low intensity, and segment by segment, so that a hard disk need not seek. The
 * sooner damage is detected, the more likely another node still stores the block. Progress survives a restart.
 */
export class Scrubber {
  readonly #components: ScrubberComponents
  readonly #dutyCycle: number
  readonly #interval: number
  readonly #task: RepeatingTask
  /** Milliseconds until the next step. */
  #pause = LONG_PAUSE
  #savedAt = performance.now()
  #round: ScrubRow = { startedAt: 0, after: undefined }

  constructor(components: ScrubberComponents, init: ScrubberInit = {}) {
    this.#components = components
    this.#dutyCycle = init.dutyCycle ?? 0.05
    this.#interval = init.interval ?? 30 * 24 * LONG_PAUSE
    const pause = (): number => this.#pause
    this.#task = new RepeatingTask({
      name: 'scrub',
      get interval() {
        return pause()
      },
      run: (signal) => this.#step(signal),
      onError: (err) => components.log(`cannot verify stored blocks: ${messageOf(err)}`)
    })
  }

  start(): void {
    const row = this.#components.database.get(SCRUB_KEY)
    if (row !== undefined) this.#round = decodeScrubRow(row)
    this.#task.start()
  }

  /** Describes a round that has not ended by the time of the next one; undefined if there is none. */
  get problem(): string | undefined {
    const { startedAt, after } = this.#round
    if (after === undefined || Date.now() - startedAt < this.#interval) return undefined
    return `the verification of all blocks that began on ${new Date(startedAt).toISOString().slice(0, 10)} has not ended`
  }

  /** Stops, and saves the progress. */
  async stop(): Promise<void> {
    await this.#task.stop()
    await this.#save()
  }

  async #step(signal: AbortSignal): Promise<void> {
    const began = performance.now()
    this.#pause = LONG_PAUSE
    await this.#components.store.rescan()
    if (this.#round.after !== undefined || this.#isDue()) {
      await this.#readNext(signal)
      this.#pause = Math.min(LONG_PAUSE, (performance.now() - began) * (1 / this.#dutyCycle - 1))
    }
    if (this.#round.after === undefined || began - this.#savedAt > SAVE_INTERVAL) {
      await this.#save()
      this.#savedAt = began
    }
  }

  #isDue(): boolean {
    const age = Date.now() - this.#round.startedAt
    return age >= this.#interval || age < 0
  }

  /** Reads the next intact segment, and the damaged ones before it. */
  async #readNext(signal: AbortSignal): Promise<void> {
    const { store } = this.#components
    if (this.#round.after === undefined) this.#round = { startedAt: Date.now(), after: 0 }
    const damaged = new Set<number>()
    let segment = store.segments.after(this.#round.after ?? 0)
    while (segment !== undefined && !(await this.#isIntact(segment, signal))) {
      damaged.add(segment.id)
      segment = store.segments.after(segment.id)
    }
    // The damage may have hit the CIDs in a file, so they are taken from the index. A read makes the store mark a block
    // as lost or unreadable.
    for await (const { multihash, location } of damaged.size === 0 ? [] : store.entries()) {
      signal.throwIfAborted()
      if (damaged.has(location.segment)) await store.get(multihash, { uncached: true }).catch(ignoreUnreadable)
    }
    this.#round.after = segment?.id
  }

  /** True if the file contains all blocks that the index lists for it. */
  async #isIntact(segment: Segment, signal: AbortSignal): Promise<boolean> {
    const { count } = segment.row
    let intact = 0
    try {
      for await (const { multihash, offset } of scanSegment(segment)) {
        signal.throwIfAborted()
        const location = this.#components.store.locate(multihash)
        if (location?.segment === segment.id && location.offset === offset) intact++
      }
      // An open handle outlives a deleted file, so `stat` checks that the path still exists.
      await disk.stat(segment.path)
    } catch {
      signal.throwIfAborted()
      intact = 0
    }
    // Blocks can be added and removed meanwhile.
    return intact >= Math.min(count, segment.row.count)
  }

  async #save(): Promise<void> {
    await this.#components.database.write([{ type: 'put', key: SCRUB_KEY, value: encodeScrubRow(this.#round) }])
  }
}
