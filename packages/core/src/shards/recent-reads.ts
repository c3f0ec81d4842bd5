/** Bytes that an entry counts at least, so that the number of tiny blocks is bounded too. */
const MIN_ENTRY_SIZE = 512

/** Cache of active and recent reads, so that concurrent and repeated requests cause a single read. */
export class RecentReads {
  readonly #limit: number
  readonly #reads = new Map<string, Promise<Uint8Array>>()
  /** Sizes of completed reads, the oldest first. */
  readonly #sizes = new Map<string, number>()
  #bytes = 0

  /** @param limit - maximum bytes of completed reads */
  constructor(limit: number) {
    this.#limit = limit
  }

  /** Returns the cached data, or reads it. Failed reads are not cached. */
  get(key: string, read: () => Promise<Uint8Array>): Promise<Uint8Array> {
    const cached = this.#reads.get(key)
    if (cached !== undefined) return cached
    const data = read()
    this.#reads.set(key, data)
    data.then(
      ({ length }) => this.#cache(key, Math.max(length, MIN_ENTRY_SIZE)),
      () => this.#reads.delete(key)
    )
    return data
  }

  #cache(key: string, length: number): void {
    this.#sizes.set(key, length)
    this.#bytes += length
    for (const [oldest, size] of this.#sizes) {
      if (this.#bytes <= this.#limit) return
      this.#sizes.delete(oldest)
      this.#reads.delete(oldest)
      this.#bytes -= size
    }
  }
}
