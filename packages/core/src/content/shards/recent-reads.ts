import { LRUCache } from 'lru-cache'

/** Bytes that an entry counts at least, so that the number of tiny blocks is bounded too. */
const MIN_ENTRY_SIZE = 512

/** Cache of active and recent reads, so that concurrent and repeated requests cause a single read. */
export class RecentReads {
  readonly #active = new Map<string, Promise<Uint8Array>>()
  readonly #completed: LRUCache<string, Promise<Uint8Array>>

  /** @param limit - maximum bytes of completed reads */
  constructor(limit: number) {
    this.#completed = new LRUCache({ maxSize: limit })
  }

  /** The result of a completed read. */
  peek(key: string): Promise<Uint8Array> | undefined {
    return this.#completed.peek(key)
  }

  /** Returns the cached data, or reads it. Failed reads are not cached. */
  get(key: string, read: () => Promise<Uint8Array>): Promise<Uint8Array> {
    const cached = this.#active.get(key) ?? this.#completed.peek(key)
    if (cached !== undefined) return cached
    const data = read()
    this.#active.set(key, data)
    data.then(
      ({ length }) => {
        this.#active.delete(key)
        this.#completed.set(key, data, { size: Math.max(length, MIN_ENTRY_SIZE) })
      },
      () => this.#active.delete(key)
    )
    return data
  }
}
