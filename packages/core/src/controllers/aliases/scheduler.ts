import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import pLimit from 'p-limit'

const CONCURRENCY = 16

/** Work that repeats until it is replaced. */
export interface Job {
  /** Milliseconds until the next run. */
  delay(): number
  run(options: AbortOptions): Promise<void>
}

/** Repeats one job for each key, with limited concurrency. */
export class Scheduler {
  readonly #onError: (key: string, message: string) => void
  readonly #timers = new Map<string, NodeJS.Timeout>()
  readonly #runs = new Set<Promise<void>>()
  readonly #limit = pLimit(CONCURRENCY)
  readonly #stopping = new AbortController()

  /** @param onError - not called for an error that repeats the last one of its job */
  constructor(onError: (key: string, message: string) => void) {
    this.#onError = onError
  }

  /** Replaces or removes the job of a key. A run that has started continues, because it can be the cause of the call. */
  set(key: string, job: Job | undefined): void {
    clearTimeout(this.#timers.get(key))
    this.#timers.delete(key)
    if (job !== undefined) this.#schedule(key, job, undefined)
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    for (const key of this.#timers.keys()) this.set(key, undefined)
    await Promise.all(this.#runs)
  }

  #schedule(key: string, job: Job, lastError: string | undefined): void {
    const { signal } = this.#stopping
    if (signal.aborted) return
    const isReplaced = (): boolean => this.#timers.get(key) !== timer
    const attempt = async (): Promise<void> => {
      if (isReplaced()) return
      const error = await job.run({ signal }).then(() => undefined, messageOf)
      if (isReplaced()) return
      if (error !== undefined && error !== lastError) this.#onError(key, error)
      this.#schedule(key, job, error)
    }
    const timer = setTimeout(() => {
      const run: Promise<void> = this.#limit(attempt).finally(() => this.#runs.delete(run))
      this.#runs.add(run)
    }, job.delay()).unref()
    this.#timers.set(key, timer)
  }
}
