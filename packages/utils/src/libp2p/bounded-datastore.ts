import { MemoryDatastore } from 'datastore-core/memory'
import type { AbortOptions } from '@libp2p/interface'

/** Records of each kind that libp2p keeps: peers, and their DHT entries. More than a large cluster has. */
export const MAX_RECORDS = 10_000

type Key = Parameters<MemoryDatastore['put']>[0]

/**
 * Datastore of libp2p in memory: its peer store and DHT records, which any peer may add to. Only the newest entries of
 * each kind are kept.
 */
export class BoundedDatastore extends MemoryDatastore {
  /** Keys in the order in which they were written, by their first segment. */
  readonly #kinds = new Map<string, Map<string, Key>>()

  override put(key: Key, value: Uint8Array, options?: AbortOptions): Key {
    const kind = this.#kindOf(key)
    const name = key.toString()
    kind.delete(name)
    kind.set(name, key)
    for (const oldest of kind.values()) {
      if (kind.size <= MAX_RECORDS) break
      this.delete(oldest)
    }
    void super.put(key, value, options)
    return key
  }

  override delete(key: Key, options?: AbortOptions): void {
    this.#kindOf(key).delete(key.toString())
    void super.delete(key, options)
  }

  #kindOf(key: Key): Map<string, Key> {
    const [, name = ''] = key.toString().split('/')
    const kind = this.#kinds.get(name) ?? new Map<string, Key>()
    this.#kinds.set(name, kind)
    return kind
  }
}
