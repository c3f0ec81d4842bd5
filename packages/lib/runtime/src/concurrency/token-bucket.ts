/** Sustained rate and burst size. */
export interface RateLimit {
  /** Units per second. */
  perSecond: number
  /** Units that may be consumed at once. */
  burst: number
}

/** A token bucket that starts full. Its balance can be negative, so one operation may be larger than the burst. */
export class TokenBucket {
  readonly #limit: RateLimit
  readonly #now: () => number
  #balance: number
  #updatedAt: number

  /** @param now - monotonic clock in milliseconds */
  constructor(limit: RateLimit, now: () => number) {
    this.#limit = limit
    this.#now = now
    this.#balance = limit.burst
    this.#updatedAt = now()
  }

  /** Milliseconds until the balance covers `units`; 0 if it already does. */
  delayFor(units: number): number {
    this.#accrue()
    return this.#balance >= units ? 0 : (1000 * (units - this.#balance)) / this.#limit.perSecond
  }

  /** Subtracts units, even if they are not available. A negative number refunds them. */
  consume(units: number): void {
    this.#accrue()
    this.#balance -= units
  }

  #accrue(): void {
    const { perSecond, burst } = this.#limit
    const now = this.#now()
    this.#balance = Math.min(burst, this.#balance + ((now - this.#updatedAt) * perSecond) / 1000)
    this.#updatedAt = now
  }
}
