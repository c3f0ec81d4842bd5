import type { DatastoreReader } from '@ipfs-cluster/datastore'
import { cidOfBlockId } from '../blocks/block-id.ts'
import type { BlockId } from '../blocks/block-id.ts'
import { getIfIntact } from '../blocks/blockstore.ts'
import type { BlockReader } from '../blocks/blockstore.ts'
import { readDelta } from '../blocks/delta-block.ts'
import type { Tombstone } from '../blocks/delta.ts'
import type { Bases } from './bases.ts'
import type { CrdtKeys } from './keys.ts'
import { additionsIn } from './merge.ts'
import type { History, SetView, Winner } from './merge.ts'
import { decodeVarint } from './varint.ts'

/** Keys whose history is read concurrently: enough to keep the threads of the store busy. */
const HISTORY_CONCURRENCY = 32

/**
 * Number of keys from which it pays to check first whether any tombstone exists. That check takes as long as reading
 * some 20 keys.
 */
const MIN_KEYS_TO_PROBE = 100

/** The set as stored. */
export class StoredSet implements SetView {
  readonly #datastore: DatastoreReader
  readonly #blocks: BlockReader
  readonly #bases: Bases
  readonly #keys: CrdtKeys
  readonly #fetchBlock: (id: BlockId) => Promise<Uint8Array>

  /** @param fetchBlock - fetches a block that is damaged or absent */
  constructor(
    datastore: DatastoreReader,
    { blocks, bases, keys }: { blocks: BlockReader; bases: Bases; keys: CrdtKeys },
    fetchBlock: (id: BlockId) => Promise<Uint8Array>
  ) {
    this.#datastore = datastore
    this.#blocks = blocks
    this.#bases = bases
    this.#keys = keys
    this.#fetchBlock = fetchBlock
  }

  async priorities(keys: readonly string[]): Promise<(number | undefined)[]> {
    const values = await this.#datastore.getMany(keys.map((key) => this.#keys.priority(key)))
    return values.map((value) => (value === undefined ? undefined : decodeVarint(value) - 1))
  }

  value(key: string): Promise<Uint8Array | undefined> {
    return this.#datastore.get(this.#keys.value(key))
  }

  values(keys: readonly string[]): Promise<(Uint8Array | undefined)[]> {
    return this.#datastore.getMany(keys.map((key) => this.#keys.value(key)))
  }

  async histories(keys: readonly string[]): Promise<History[]> {
    // Most commits remove nothing. A listing waits for I/O twice more, which would delay a single change.
    if (keys.length === 0) return []
    const histories: History[] = []
    const hasTombstones = keys.length === 1 || (await this.#hasTombstones())
    for (let i = 0; i < keys.length; i += HISTORY_CONCURRENCY) {
      const some = keys.slice(i, i + HISTORY_CONCURRENCY)
      histories.push(...(await Promise.all(some.map((key) => this.#history(key, hasTombstones)))))
    }
    return histories
  }

  async areTombstoned(additions: readonly Tombstone[]): Promise<boolean[]> {
    if (additions.length >= MIN_KEYS_TO_PROBE && !(await this.#hasTombstones())) return additions.map(() => false)
    const markers = await this.#datastore.getMany(additions.map(({ key, id }) => this.#keys.tombstone(key, id)))
    return markers.map((marker) => marker !== undefined)
  }

  async additions(id: BlockId, keys: readonly string[]): Promise<ReadonlyMap<string, Winner>> {
    const bytes = await getIfIntact(this.#blocks, cidOfBlockId(id))
    if (bytes !== undefined) return additionsIn(readDelta(bytes), keys)
    const folded = await this.#bases.additions(id, keys)
    return folded.size === keys.length ? folded : additionsIn(readDelta(await this.#fetchBlock(id)), keys)
  }

  /**
   * True if any tombstone is stored. Without Go peers, only missing blocks have tombstones, so this one read often
   * saves a read for each key.
   */
  async #hasTombstones(): Promise<boolean> {
    for await (const keys of this.#datastore.keys({ prefix: this.#keys.tombstones, limit: 1 })) return keys.length > 0
    return false
  }

  async #history(key: string, hasTombstones: boolean): Promise<History> {
    const [elements, tombstones] = await Promise.all([
      this.#idsUnder(this.#keys.elementsOf(key)),
      hasTombstones ? this.#idsUnder(this.#keys.tombstonesOf(key)) : new Set<BlockId>()
    ])
    return { elements, tombstones }
  }

  /** A key may be a prefix of another one, so names with a further slash belong to that other key. */
  async #idsUnder(prefix: string): Promise<Set<BlockId>> {
    const ids = new Set<BlockId>()
    for await (const keys of this.#datastore.keys({ prefix })) {
      for (const key of keys) {
        const id = key.slice(prefix.length)
        if (!id.includes('/')) ids.add(id)
      }
    }
    return ids
  }
}
