import { LRUCache } from 'lru-cache'
import { NameError } from './errors.ts'
import type { NameValue } from './ipns.ts'

const MAX_NAMES = 1024
const MAX_LOOKUPS = 128
/** Maximum milliseconds to keep a value, whatever its TTL, and to keep a failure. */
const MAX_TTL = 60_000
const FAILURE_TTL = 5000

/** Caches the values of names and failures to read them. Concurrent reads of a name share one lookup. */
export class NameCache {
  readonly #read: (name: string) => Promise<NameValue>
  readonly #running = new Map<string, Promise<NameValue>>()
  readonly #settled = new LRUCache<string, Promise<NameValue>>({ max: MAX_NAMES, ttl: FAILURE_TTL })

  /** @param read - must time out by itself, as no caller can abort a shared lookup */
  constructor(read: (name: string) => Promise<NameValue>) {
    this.#read = read
  }

  /** @throws NameError if the name cannot be resolved, or too many lookups are running */
  async get(name: string): Promise<NameValue> {
    const known = this.#settled.get(name) ?? this.#running.get(name)
    if (known !== undefined) return known
    if (this.#running.size >= MAX_LOOKUPS) {
      throw new NameError('busy', `could not resolve name: ${MAX_LOOKUPS} other lookups are running. Try again later`)
    }
    const lookup = this.#read(name)
    this.#running.set(name, lookup)
    const { ttl } = await lookup.catch(() => ({ ttl: FAILURE_TTL }))
    this.#running.delete(name)
    // The cache would treat a TTL of 0 as no expiry.
    if (ttl > 0) this.#settled.set(name, lookup, { ttl: Math.min(ttl, MAX_TTL) })
    return lookup
  }
}
