/** Fetches a value when it is needed, and caches it. If fetching fails, the last value stays in use. */
export class CachedValue<T, A = void> {
  readonly #fetch: (argument: A) => Promise<T>
  readonly #ttl: number
  readonly #retryDelay: number
  #value: T
  #validUntil = 0
  #fetching: Promise<void> | undefined

  /**
   * @param initial - value until the first fetch succeeds
   * @param ttl - milliseconds for which a value is valid; 0: forever
   * @param retryDelay - milliseconds before the next fetch after a failed one
   */
  constructor(
    fetch: (argument: A) => Promise<T>,
    { initial, ttl, retryDelay }: { initial: T; ttl: number; retryDelay: number }
  ) {
    this.#fetch = fetch
    this.#ttl = ttl === 0 ? Infinity : ttl
    this.#retryDelay = retryDelay
    this.#value = initial
  }

  /** @param argument - passed to the fetch, if there is one */
  async get(argument: A): Promise<T> {
    if (performance.now() < this.#validUntil) return this.#value
    this.#fetching ??= this.#renew(argument).finally(() => (this.#fetching = undefined))
    await this.#fetching
    return this.#value
  }

  async #renew(argument: A): Promise<void> {
    try {
      this.#value = await this.#fetch(argument)
      this.#validUntil = performance.now() + this.#ttl
    } catch {
      this.#validUntil = performance.now() + this.#retryDelay
    }
  }
}
