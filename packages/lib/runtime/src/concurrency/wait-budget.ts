/**
 * The total time that one operation waits for peers that it does not depend on. All of them share it: with a timeout for
 * each, a hundred peers could stall one after the other.
 */
export class WaitBudget {
  #left: number

  /** @param milliseconds - initial budget */
  constructor(milliseconds: number) {
    this.#left = milliseconds
  }

  /** Adds milliseconds for progress, so that a long operation can keep waiting for peers that keep up with it. */
  add(milliseconds: number): void {
    this.#left += milliseconds
  }

  /**
   * Waits until all promises have settled, or the budget is spent.
   *
   * @returns the keys of the promises that are still pending
   */
  async wait<K>(promises: ReadonlyMap<K, Promise<unknown>>): Promise<K[]> {
    if (promises.size === 0) return []
    const pending = new Set(promises.keys())
    const startedAt = performance.now()
    const spent = Promise.withResolvers<void>()
    // The timeout is deferred, so that after a stall of the event loop, responses that have arrived come before it.
    const timer = setTimeout(() => setImmediate(spent.resolve), this.#left)
    const settled = Array.from(promises, ([key, promise]) => promise.finally(() => pending.delete(key)))
    await Promise.race([Promise.allSettled(settled), spent.promise])
    clearTimeout(timer)
    this.#left = Math.max(0, this.#left - (performance.now() - startedAt))
    return [...pending]
  }
}
