import process from 'node:process'
import { getHeapStatistics } from 'node:v8'
import { RepeatingTask } from '../concurrency/repeating-task.ts'
import type { Startable } from '../startable.ts'
import { collectGarbage } from './collect-garbage.ts'

/** Milliseconds between two checks. */
const INTERVAL = 2000

/** Share of a core below which the process counts as idle. */
const IDLE_SHARE = 0.05

/**
 * Growth of the heap in bytes before a collection pays off: more than the young generation, which grows back at once.
 */
const MIN_GROWTH = 12 * 1024 * 1024

/** Limits collections to a thousandth of the time: the pause after each is this many times its CPU time. */
const PAUSE_FACTOR = 1000

/** Access of an {@link IdleCollector} to the process. */
export interface IdleCollectorComponents {
  /** Monotonic time in milliseconds. */
  readonly now: () => number
  /** CPU time used so far, in milliseconds. */
  readonly cpuTime: () => number
  /** Size of the heap in bytes, including unused parts. */
  readonly heapSize: () => number
  /** Collects garbage, and returns unused memory to the system. */
  readonly collect: () => Promise<void>
}

/**
 * Returns memory to the system while the process is idle. V8 lets the heap grow under load, and collects garbage only
 * on allocation, so an idle process would keep its large heap.
 */
export class IdleCollector implements Startable {
  readonly #components: IdleCollectorComponents
  readonly #task: RepeatingTask
  #checkedAt = 0
  #usedBefore = 0
  #sizeBefore = 0
  #pausedUntil = 0

  constructor(components: IdleCollectorComponents = ofThisProcess) {
    this.#components = components
    // A failed collection has no consequence, so its error is ignored.
    this.#task = new RepeatingTask({ name: 'idle-gc', interval: INTERVAL, run: () => this.check(), onError: () => {} })
  }

  start(): void {
    this.#task.start()
  }

  async stop(): Promise<void> {
    await this.#task.stop()
  }

  /** Collects garbage if the process has been idle since the last check, and the heap has grown. */
  async check(): Promise<void> {
    const { now, cpuTime, heapSize, collect } = this.#components
    if (this.#wasIdle() && now() >= this.#pausedUntil && heapSize() - this.#sizeBefore >= MIN_GROWTH) {
      const before = cpuTime()
      await collect()
      this.#pausedUntil = now() + PAUSE_FACTOR * (cpuTime() - before)
      this.#sizeBefore = heapSize()
    }
    this.#checkedAt = now()
    this.#usedBefore = cpuTime()
  }

  #wasIdle(): boolean {
    const { now, cpuTime } = this.#components
    const elapsed = now() - this.#checkedAt
    return this.#checkedAt > 0 && cpuTime() - this.#usedBefore <= IDLE_SHARE * elapsed
  }
}

const ofThisProcess: IdleCollectorComponents = {
  now: () => performance.now(),
  cpuTime: () => {
    const { user, system } = process.cpuUsage()
    return (user + system) / 1000
  },
  heapSize: () => getHeapStatistics().total_heap_size,
  collect: () => collectGarbage('thorough')
}
