import { abortable } from './signals.ts'
import type { AbortOptions } from '../startable.ts'

/** Runs tasks with limited concurrency. Dispose of it where its tasks must have ended. */
export class TaskLimiter implements AsyncDisposable {
  readonly #limit: number
  readonly #running = new Set<Promise<void>>()

  constructor(limit: number) {
    this.#limit = limit
  }

  /** Resolves when the task has started, which may have to wait for a slot. Tasks must not throw. */
  async add(task: () => Promise<void>, options: AbortOptions = {}): Promise<void> {
    while (this.#running.size >= this.#limit) await abortable(Promise.race(this.#running), options)
    const running = task().finally(() => this.#running.delete(running))
    this.#running.add(running)
  }

  /** Resolves when no task is running. */
  async idle(): Promise<void> {
    await Promise.all(this.#running)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.idle()
  }
}
