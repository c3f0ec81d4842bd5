import { LRUCache } from 'lru-cache'

/** Minimum bytes that an entry is charged, so that the number of tiny blocks is bounded too. */
const MIN_ENTRY_SIZE = 512

/** Cache of active and recent reads, so that concurrent and repeated requests cause a single read. */
export class RecentReads<T> {
  readonly #active = new Map<string, Promise<T>>()
  readonly #completed: LRUCache<string, Promise<T>>
  readonly #sizeOf: (result: T) => number

  /** @param limit - maximum bytes of completed reads @param sizeOf - bytes of one result */
  constructor(limit: number, sizeOf: (result: T) => number) {
    this.#completed = new LRUCache({ maxSize: limit })
    this.#sizeOf = sizeOf
  }

  /** The result of a completed read. */
  peek(key: string): Promise<T> | undefined {
    return this.#completed.peek(key)
  }

  /** Evicts a completed read. */
  delete(key: string): void {
    this.#completed.delete(key)
  }

  /** Returns the cached result, or reads it. Failed reads are not cached. */
  get(key: string, read: () => Promise<T>): Promise<T> {
    const cached = this.#active.get(key) ?? this.#completed.get(key)
    if (cached !== undefined) return cached
    const reading = read()
    this.#active.set(key, reading)
    reading.then(
      (result) => {
        this.#active.delete(key)
        this.#completed.set(key, reading, { size: Math.max(this.#sizeOf(result), MIN_ENTRY_SIZE) })
      },
      () => this.#active.delete(key)
    )
    return reading
  }
}

/** @param limit - maximum bytes of the blocks */
export function recentBlocks(limit: number): RecentReads<Uint8Array> {
  return new RecentReads(limit, ({ length }) => length)
}
