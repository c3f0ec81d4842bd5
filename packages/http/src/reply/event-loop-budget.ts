/**
 * Event-loop budget that all streaming responses share, so that they cannot starve short requests. With a budget for each
 * stream, a short request would wait a hundred times as long beside a hundred of them.
 */
export class EventLoopBudget {
  readonly #milliseconds: number
  readonly #waiting: (() => void)[] = []
  #renewedAt = -Infinity

  /** @param milliseconds - time that all users together may work before the event loop gets to other work */
  constructor(milliseconds: number) {
    this.#milliseconds = milliseconds
  }

  get isExhausted(): boolean {
    return performance.now() - this.#renewedAt >= this.#milliseconds
  }

  /** Resolves when other work had its turn, first come first served. */
  async renew(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    if (this.#waiting.push(resolve) === 1) this.#schedule()
    await promise
  }

  /** Resumes one user for each iteration of the event loop, as each spends the whole budget. */
  #schedule(): void {
    setImmediate(() => {
      this.#renewedAt = performance.now()
      this.#waiting.shift()?.()
      if (this.#waiting.length > 0) this.#schedule()
    })
  }
}
