import { setMaxListeners } from 'node:events'
import { messageOf } from '../errors.ts'
import { FifoSet } from '../fifo-set.ts'
import { BurstLog } from '../logging/burst-log.ts'
import type { Logger } from '../logging/logger.ts'
import type { AbortOptions } from '../startable.ts'
import { backoff } from './backoff.ts'
import { DueTimes } from './due-times.ts'
import { abortable } from './signals.ts'
import { yieldIfDue } from './time-slice.ts'
import { WorkerStats } from './workers.ts'

const DEFAULTS = { concurrency: 16, capacity: 10_000, backoff: { initial: 1000, max: 5 * 60_000 } }

/** Milliseconds between two checks whether a paused queue can continue. */
const PAUSE = 250

/** Milliseconds. A timer cannot wait for more than 24 days. */
const MAX_TIMER = 86_400_000

const MAX_LISTED_FAILURES = 5

/** Times are in milliseconds. */
export interface QueueOptions {
  /** Name in `ipfs-cluster-ctl health workers`: lowercase words with hyphens. */
  readonly name: string
  /** Maximum number of keys that are processed concurrently. @default 16 */
  readonly concurrency?: number
  /**
   * Maximum number of ready keys, and also of delayed keys. A resync finds the keys that do not fit.
   *
   * @default 10,000
   */
  readonly capacity?: number
  /** Bounds of the delay after an error or `wait`. @default 1 second to 5 minutes */
  readonly backoff?: { readonly initial: number; readonly max: number }
}

/**
 * Nothing if the key is settled, `wait` to check it again after half of its age, or the milliseconds until the next
 * check.
 */
export type WorkResult = void | 'wait' | { readonly after: number }

/** One run for a key. */
export interface WorkAttempt {
  /** Aborts when the queue stops. */
  readonly signal: AbortSignal
  /** Milliseconds since the first attempt for the key, or since `version` has changed. */
  readonly age: (version?: string) => number
}

export interface WorkQueueInit extends QueueOptions {
  log: Logger
  process(key: string, attempt: WorkAttempt): Promise<WorkResult>
  /** Names a key in errors. */
  label(key: string): string
  /** @returns why no key can be started now */
  whyPaused(): string | undefined
  /** Requests that all keys are added again after `delay` milliseconds, because some did not fit. */
  requestResync(delay: number): void
}

/** The state of a key from its first attempt until it is settled. */
interface History {
  since: number
  version?: string
  errors: number
}

/**
 * A bounded queue of keys, like the work queue of Kubernetes controllers. A key is *delayed*, *ready* or *running*. A
 * key that is added while it runs is run again, and one that fails is delayed without holding up the others.
 *
 * Nothing is lost at the bounds, because keys can be listed again. A full ready queue requests a resync. Too many delayed
 * keys drop the later half, and request a resync for the time when the first of these is due. Dropped retries wait for
 * the periodic resync instead, since a million failing keys would otherwise cause one scan after another.
 *
 * Times are on the clock of `performance.now`.
 */
export class WorkQueue {
  readonly #init: Required<WorkQueueInit>
  readonly #stats: WorkerStats
  readonly #log: BurstLog
  readonly #delayed = new DueTimes<string>()
  readonly #ready = new FifoSet<string>()
  /** The running keys, each with the time at which it is due again. */
  readonly #running = new Map<string, number>()
  readonly #histories = new Map<string, History>()
  readonly #failures = new Map<string, string>()
  readonly #stopping = new AbortController()
  #droppedFailures = 0
  #isStarted = false
  #timer: NodeJS.Timeout | undefined
  #wakeAt = Infinity
  #progress = Promise.withResolvers<void>()

  constructor(init: WorkQueueInit) {
    const { concurrency = DEFAULTS.concurrency, capacity = DEFAULTS.capacity, backoff = DEFAULTS.backoff } = init
    this.#init = { ...init, concurrency, capacity, backoff }
    this.#log = new BurstLog({ log: init.log })
    this.#stats = new WorkerStats(init.name, () => ({
      queued: this.size,
      failing: this.failing,
      reason: init.whyPaused()
    }))
    setMaxListeners(0, this.#stopping.signal)
  }

  /** Keys that are delayed, ready or running. */
  get size(): number {
    return this.#delayed.size + this.#ready.size + this.#running.size
  }

  /** Keys whose last attempt has failed. */
  get failing(): number {
    return this.#failures.size + this.#droppedFailures
  }

  /** True if a resync should wait. The other half of the capacity is left to events. */
  get isBusy(): boolean {
    return this.#ready.size >= this.#init.capacity / 2
  }

  /** The first few errors, each after the label of its key. */
  failures(): string[] {
    return [...this.#failures.values().take(MAX_LISTED_FAILURES)]
  }

  start(): void {
    this.#isStarted = true
    this.#stats.start()
    this.#wake(0)
  }

  async stop(): Promise<void> {
    this.#isStarted = false
    this.#stopping.abort()
    clearTimeout(this.#timer)
    while (this.#running.size > 0) await this.#progress.promise
    this.#stats.stop()
    this.#log.flush()
  }

  has(key: string): boolean {
    return this.#ready.has(key) || this.#running.has(key) || this.#delayed.get(key) !== undefined
  }

  /** Queues a key, or brings it forward. @param delay - milliseconds */
  add(key: string, delay = 0): void {
    const dueAt = performance.now() + delay
    const again = this.#running.get(key)
    if (again !== undefined) return void this.#running.set(key, Math.min(again, dueAt))
    if (this.#ready.has(key) || dueAt >= (this.#delayed.get(key) ?? Infinity)) return
    if (delay > 0) return this.#delay(key, dueAt)
    if (this.#ready.size >= this.#init.capacity) return this.resync()
    this.#delayed.delete(key)
    this.#ready.push(key)
    this.#wake(dueAt)
  }

  /** Requests a resync, after an event that can affect any key. */
  resync(): void {
    this.#init.requestResync(0)
  }

  /** Called when all keys are about to be added again, including the dropped ones. */
  onResync(): void {
    this.#droppedFailures = 0
  }

  /** Resolves when so few keys are ready that a resync can add many. */
  async untilQuiet(options: AbortOptions): Promise<void> {
    while (this.#ready.size > this.#init.capacity / 4) await abortable(this.#progress.promise, options)
  }

  #delay(key: string, dueAt: number): void {
    this.#delayed.set(key, dueAt)
    this.#wake(dueAt)
    if (this.#delayed.size <= this.#init.capacity) return
    const hasFailed = (entry: { key: string }): number => Number(this.#failures.has(entry.key))
    const dropped = this.#delayed
      .sorted()
      .sort((a, b) => hasFailed(a) - hasFailed(b))
      .slice(this.#init.capacity / 2)
    const first = dropped.find((entry) => !this.#histories.has(entry.key))
    if (first !== undefined) this.#init.requestResync(first.time - performance.now())
    for (const entry of dropped) {
      this.#delayed.delete(entry.key)
      this.#histories.delete(entry.key)
      if (this.#failures.delete(entry.key)) this.#droppedFailures++
    }
  }

  #wake(at: number): void {
    if (!this.#isStarted || at >= this.#wakeAt) return
    clearTimeout(this.#timer)
    this.#wakeAt = at
    const onTimer = (): void => {
      this.#wakeAt = Infinity
      this.#dispatch()
    }
    this.#timer = setTimeout(onTimer, Math.min(Math.max(0, Math.ceil(at - performance.now())), MAX_TIMER)).unref()
  }

  #dispatch(): void {
    const now = performance.now()
    while (this.#isStarted && this.#running.size < this.#init.concurrency) {
      // One delayed key becomes ready for each started key, so that neither retries nor new keys can starve the others.
      const due = this.#ready.size <= this.#init.capacity ? this.#delayed.shift(now) : undefined
      if (due !== undefined) this.#ready.push(due)
      if (this.#ready.size > 0 && this.#init.whyPaused() !== undefined) return this.#wake(now + PAUSE)
      const key = this.#ready.shift()
      if (key === undefined) return this.#wake(this.#delayed.next)
      void this.#run(key)
    }
  }

  async #run(key: string): Promise<void> {
    this.#running.set(key, Infinity)
    const retryAt = (await this.#attempt(key)) + performance.now()
    await yieldIfDue()
    const dueAt = Math.min(retryAt, this.#running.get(key) ?? Infinity)
    this.#running.delete(key)
    if (dueAt < Infinity) this.#delay(key, dueAt)
    this.#progress.resolve()
    this.#progress = Promise.withResolvers()
    this.#dispatch()
  }

  /** @returns the milliseconds until the next attempt; Infinity if there is none */
  async #attempt(key: string): Promise<number> {
    const { name, backoff: bounds } = this.#init
    const { signal } = this.#stopping
    const history = this.#histories.get(key) ?? { since: performance.now(), errors: 0 }
    this.#histories.set(key, history)
    const age = (version = history.version): number => {
      if (version !== history.version) Object.assign(history, { version, since: performance.now() })
      return performance.now() - history.since
    }
    const withKey = (cause: unknown): never => {
      throw new Error(`${this.#init.label(key)}: ${messageOf(cause)}`, { cause })
    }
    try {
      const result = await this.#stats.record(() => this.#init.process(key, { signal, age }).catch(withKey), signal)
      history.errors = 0
      this.#failures.delete(key)
      if (result === 'wait') return Math.min(Math.max(age() / 2, bounds.initial), bounds.max)
      if (result !== undefined) return result.after
      this.#histories.delete(key)
      return Infinity
    } catch (err) {
      if (signal.aborted) return Infinity
      const message = messageOf(err)
      if (message !== this.#failures.get(key)) this.#log.warn(`failed in ${name}`, `${name} will retry ${message}`)
      this.#failures.set(key, message)
      return backoff(++history.errors, bounds, Math.random())
    }
  }
}
