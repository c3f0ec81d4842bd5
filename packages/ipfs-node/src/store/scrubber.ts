import { RepeatingTask } from '@ipfs-cluster/runtime'
import { messageOf } from '../errors.ts'
import type { BlockStore } from './block-store.ts'
import type { Database } from './database.ts'
import type { ScrubRow } from './rows.ts'
import { decodeScrubRow, encodeScrubRow, SCRUB_KEY } from './rows.ts'

/** Blocks read between two pauses. */
const BATCH = 16
/** Milliseconds between two writes of the progress. */
const SAVE_INTERVAL = 60_000
/** Milliseconds between two checks whether a round is due, and until a retry after a failure. */
const LONG_PAUSE = 3_600_000
/** Sorts before all stored multihashes, as blocks with the identity hash are not stored. */
const START = Uint8Array.of(0)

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
  store: Pick<BlockStore, 'entries' | 'get'>
  database: Pick<Database, 'get' | 'write'>
  log: (message: string) => void
}

/**
 * Reads every block once a month, at low intensity. The store detects damage when it reads a block, and the sooner that
 * happens, the more likely another node still has the block. Progress survives a restart.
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

  /** Stops, and saves the progress. */
  async stop(): Promise<void> {
    await this.#task.stop()
    await this.#save()
  }

  async #step(signal: AbortSignal): Promise<void> {
    const began = performance.now()
    this.#pause = LONG_PAUSE
    if (this.#round.after !== undefined || this.#isDue()) {
      await this.#readBatch(signal)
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

  async #readBatch(signal: AbortSignal): Promise<void> {
    const { store } = this.#components
    if (this.#round.after === undefined) this.#round = { startedAt: Date.now(), after: START }
    const batch: Uint8Array[] = []
    for await (const { multihash } of store.entries(this.#round.after)) {
      if (batch.push(multihash) === BATCH) break
    }
    for (const multihash of batch) {
      signal.throwIfAborted()
      await store.get(multihash)
      this.#round.after = multihash
    }
    if (batch.length < BATCH) this.#round.after = undefined
  }

  async #save(): Promise<void> {
    await this.#components.database.write([{ type: 'put', key: SCRUB_KEY, value: encodeScrubRow(this.#round) }])
  }
}
