import { MemoryDatastore } from 'datastore-core/memory'
import type { AbortOptions } from '@libp2p/interface'

/**
 * Maximum number of records of each kind that libp2p keeps: peers, and their DHT entries. A large cluster needs fewer.
 */
export const MAX_RECORDS = 10_000

/** Maximum total bytes of the records of each kind. Other peers choose their size. */
const MAX_RECORD_BYTES = 16 * 1024 * 1024

type Key = Parameters<MemoryDatastore['put']>[0]

/** Records of one kind, in the order in which they were written. */
interface Kind {
  readonly records: Map<string, { key: Key; size: number }>
  bytes: number
}

/**
 * Datastore of libp2p in memory: its peer store and DHT records, which any peer may add to. Only the newest entries of
 * each kind are kept.
 */
export class BoundedDatastore extends MemoryDatastore {
  /** The kinds, by the first segment of their keys. */
  readonly #kinds = new Map<string, Kind>()

  override put(key: Key, value: Uint8Array, options?: AbortOptions): Key {
    const kind = this.#kindOf(key)
    this.#forget(key)
    kind.records.set(key.toString(), { key, size: value.length })
    kind.bytes += value.length
    for (const oldest of kind.records.values()) {
      if (oldest.key === key || (kind.records.size <= MAX_RECORDS && kind.bytes <= MAX_RECORD_BYTES)) break
      this.delete(oldest.key)
    }
    void super.put(key, value, options)
    return key
  }

  override delete(key: Key, options?: AbortOptions): void {
    this.#forget(key)
    void super.delete(key, options)
  }

  #forget(key: Key): void {
    const kind = this.#kindOf(key)
    kind.bytes -= kind.records.get(key.toString())?.size ?? 0
    kind.records.delete(key.toString())
  }

  #kindOf(key: Key): Kind {
    const [, name = ''] = key.toString().split('/')
    const kind = this.#kinds.get(name) ?? { records: new Map(), bytes: 0 }
    this.#kinds.set(name, kind)
    return kind
  }
}
