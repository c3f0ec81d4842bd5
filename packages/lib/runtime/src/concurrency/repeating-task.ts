import { messageOf } from '../errors.ts'
import type { Startable } from '../startable.ts'
import { WorkerStats } from './workers.ts'
import type { QueueStatus } from './workers.ts'

const PAUSE_PER_SCAN_TIME = 4
const MAX_PAUSE_INTERVALS = 12

/**
 * Milliseconds to pause after a scan: four times its duration, within 1 to 12 intervals. The upper bound keeps a scan that
 * was blocked from postponing the next one indefinitely.
 */
export function pauseAfterScan(interval: number, duration: number): number {
  return Math.max(interval, Math.min(PAUSE_PER_SCAN_TIME * duration, MAX_PAUSE_INTERVALS * interval))
}

/** Options of a {@link RepeatingTask}. */
export interface RepeatingTaskInit {
  /** Name in the list of workers: lowercase words with hyphens. */
  name: string
  /** Reports the backlog, if the task has one. */
  queue?: () => QueueStatus
  /** Milliseconds from the end of one run to the start of the next. */
  interval: number
  /**
   * Milliseconds to the first run.
   *
   * @default 0
   */
  delay?: number
  /**
   * Set if the duration of a run grows with the data. A successful run is then followed by {@link pauseAfterScan}.
   *
   * @default false
   */
  isScan?: boolean
  /** The signal aborts when the task is stopped. */
  run(signal: AbortSignal): Promise<void>
  /**
   * Receives errors of `run`, except after a stop. The task continues. An error that repeats the previous one is
   * skipped, so that a lasting fault is logged once.
   */
  onError(error: unknown): void
}

/** Runs a function periodically, without overlap. Its timer does not keep the process alive. */
export class RepeatingTask implements Startable {
  readonly #init: RepeatingTaskInit
  readonly #stats: WorkerStats
  #abort: AbortController | undefined
  #timer: NodeJS.Timeout | undefined
  #running: Promise<void> | undefined
  #isRequested = false
  /** Message of the last run's error; undefined if it succeeded. */
  #lastError: string | undefined

  constructor(init: RepeatingTaskInit) {
    this.#init = init
    this.#stats = new WorkerStats(init.name, init.queue)
  }

  start(): void {
    if (this.#abort !== undefined) return
    this.#abort = new AbortController()
    this.#stats.start()
    this.#schedule(this.#init.delay ?? 0, this.#abort.signal)
  }

  /** Starts the next run at once, or right after the active one, which may have missed the cause of the call. */
  runNow(): void {
    if (this.#abort === undefined) return
    this.#isRequested = true
    if (this.#timer === undefined) return
    clearTimeout(this.#timer)
    this.#schedule(0, this.#abort.signal)
  }

  /** Resolves when the active run, if any, has ended. */
  async stop(): Promise<void> {
    clearTimeout(this.#timer)
    this.#abort?.abort()
    this.#abort = undefined
    this.#stats.stop()
    await this.#running
  }

  #schedule(delay: number, signal: AbortSignal): void {
    this.#timer = setTimeout(() => {
      this.#timer = undefined
      this.#isRequested = false
      this.#running = this.#run(signal)
    }, delay)
    this.#timer.unref()
  }

  async #run(signal: AbortSignal): Promise<void> {
    const start = performance.now()
    let duration = 0
    try {
      await this.#stats.record(() => this.#init.run(signal), signal)
      if (this.#init.isScan === true) duration = performance.now() - start
      this.#lastError = undefined
    } catch (err) {
      const message = messageOf(err)
      if (!signal.aborted && message !== this.#lastError) this.#init.onError(err)
      this.#lastError = message
    }
    if (!signal.aborted) this.#schedule(this.#isRequested ? 0 : pauseAfterScan(this.#init.interval, duration), signal)
  }
}
