/** Time constant of the moving average, in seconds. */
const WINDOW = 10

/** Counts bytes and their rate, as an exponential moving average that is updated on demand. */
export class RateCounter {
  readonly #now: () => number
  #total = 0
  #countedUntil: number
  #countedTotal = 0
  #rate = 0

  /** @param now - monotonic clock in milliseconds */
  constructor(now: () => number) {
    this.#now = now
    this.#countedUntil = now()
  }

  /** Bytes since the start. */
  get total(): number {
    return this.#total
  }

  add(bytes: number): void {
    this.#update()
    this.#total += bytes
  }

  /** Bytes per second. */
  rate(): number {
    this.#update()
    return this.#rate
  }

  /** Updates the average if at least a second has passed; shorter intervals are too noisy. */
  #update(): void {
    const seconds = (this.#now() - this.#countedUntil) / 1000
    if (seconds < 1) return
    const keep = Math.exp(-seconds / WINDOW)
    this.#rate = this.#rate * keep + ((this.#total - this.#countedTotal) / seconds) * (1 - keep)
    this.#countedUntil = this.#now()
    this.#countedTotal = this.#total
  }
}
