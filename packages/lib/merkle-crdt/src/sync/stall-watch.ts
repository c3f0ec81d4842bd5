/** Measures the time spent waiting for a source since its last progress. Items alone are no progress: they may be empty. */
export class StallWatch {
  readonly #timeout: number
  readonly #onStall: () => void
  #waited = 0

  /**
   * @param timeout - milliseconds of waiting without progress
   * @param onStall - called when the timeout has passed, and again at each later wait until {@link reset}
   */
  constructor(timeout: number, onStall: () => void) {
    this.#timeout = timeout
    this.#onStall = onStall
  }

  /** Reports progress. */
  reset(): void {
    this.#waited = 0
  }

  /** Passes the items on. The time that their consumer takes does not count. */
  async *over<T>(items: AsyncIterable<T>): AsyncGenerator<T, void, undefined> {
    const iterator = items[Symbol.asyncIterator]()
    try {
      for (;;) {
        const since = performance.now()
        const left = this.#timeout - this.#waited
        if (left <= 0) this.#onStall()
        const timer = left > 0 ? setTimeout(this.#onStall, left).unref() : undefined
        const next = await iterator.next().finally(() => clearTimeout(timer))
        if (next.done === true) return
        // Each item counts as at least a millisecond, so that a fast, endless source without progress stalls as well.
        this.#waited += Math.max(1, performance.now() - since)
        yield next.value
      }
    } finally {
      await iterator.return?.()
    }
  }
}
