import { ClusterError } from '@ipfs-cluster/api'
import { liveKeys } from '@ipfs-cluster/datastore'
import type { Datastore, DatastoreReader, Write } from '@ipfs-cluster/datastore'
import { timeSliced } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { BlockId } from '../blocks/block-id.ts'
import type { Tombstone } from '../blocks/delta.ts'
import { MAX_CHANGES_PER_TURN } from '../defaults.ts'
import { Manifest } from './manifest.ts'
import {
  additionKey,
  bucketHas,
  bucketKey,
  heightOf,
  isBlockId,
  nameOf,
  NO_VALUE,
  RowKind,
  shortIdOf,
  tombstoneKey
} from './rows.ts'
import type { Row, ShortId } from './rows.ts'

/** Thrown if the rows of a stored base do not match its manifest. */
export class BaseDamagedError extends ClusterError {
  constructor() {
    super('ERR_DATASTORE_CORRUPT', 'the history base does not match its checksum')
  }
}

/** Changes of the rows of a base. A key occurs at most once in each list. */
export interface BaseChanges {
  /** Keys of rows to delete first. They need not exist. */
  readonly remove?: readonly string[]
  /** Rows that do not exist, or whose key is in `remove`. */
  readonly insert?: readonly Row[]
}

/**
 * The combined effect of a set of blocks, which can replace them (docs/dev/decisions/0074-history-compaction.md). The
 * base stores their IDs and the additions that they do not revoke. So if it contains the ID of a block but not an
 * addition of that block, the addition was revoked.
 */
export class BaseReader {
  protected readonly rowPrefix: string
  protected readonly manifestKey: string
  readonly #store: DatastoreReader

  /** @param prefix - the prefix of all keys of the base, with a trailing slash */
  constructor(store: DatastoreReader, prefix: string) {
    this.#store = store
    this.rowPrefix = `${prefix}r/`
    this.manifestKey = `${prefix}manifest`
  }

  /** @throws BaseDamagedError if the stored manifest cannot be decoded */
  async manifest(): Promise<Manifest> {
    const bytes = await this.#store.get(this.manifestKey)
    const manifest = bytes === undefined ? new Manifest() : Manifest.decode(bytes)
    if (manifest === undefined) throw new BaseDamagedError()
    return manifest
  }

  /** Values of rows by their keys. */
  getMany(keys: readonly string[]): Promise<(Uint8Array | undefined)[]> {
    return this.#store.getMany(keys.map((key) => this.rowPrefix + key))
  }

  /** Rows of one kind, or of all, sorted by key, in batches of bounded size. `after` is an exclusive lower bound. */
  async *rows(kind: RowKind | '', { after, signal }: AbortOptions & { after?: string } = {}): AsyncGenerator<Row[]> {
    const { rowPrefix } = this
    const range = { prefix: rowPrefix + kind, ...(after !== undefined && { gt: rowPrefix + after }) }
    for await (const entries of this.#store.entries(range, { signal })) {
      yield entries.map(({ key, value }) => ({ key: key.slice(rowPrefix.length), value }))
    }
  }

  /** IDs that are not in a bucket, sorted, in batches. The caller may remove them meanwhile. */
  async *looseIds(options: AbortOptions = {}): AsyncGenerator<ShortId[]> {
    const prefix = this.rowPrefix + RowKind.LOOSE_ID
    for await (const keys of liveKeys(this.#store, { prefix }, options))
      yield keys.map((key) => key.slice(prefix.length))
  }

  /**
   * All rows. The base must not change meanwhile.
   *
   * @throws BaseDamagedError after the last row
   */
  async *verifiedRows(options: AbortOptions = {}): AsyncGenerator<Row[]> {
    const found = new Manifest()
    for await (const rows of this.rows('', options)) {
      await timeSliced(() => rows.forEach((row) => found.add(row)))
      yield rows
    }
    if (!found.equals(await this.manifest())) throw new BaseDamagedError()
  }

  /** @throws BaseDamagedError if the rows do not match the manifest, or the manifest cannot be decoded */
  async verify(options: AbortOptions = {}): Promise<void> {
    for await (const _ of this.verifiedRows(options)) continue
  }

  /** The greatest key of a row. */
  async lastKey(): Promise<string | undefined> {
    const keys = await Array.fromAsync(this.#store.keys({ prefix: this.rowPrefix, reverse: true, limit: 1 }))
    return keys.flat()[0]?.slice(this.rowPrefix.length)
  }

  /** Heights of the blocks that no block in the base links. */
  async heads(): Promise<Map<BlockId, number>> {
    const rows = await Array.fromAsync(this.rows(RowKind.HEAD))
    return new Map(rows.flat().map((row) => [nameOf(row), heightOf(row)]))
  }

  /** Blocks outside the base that blocks in the base link. */
  async gaps(): Promise<Set<BlockId>> {
    return new Set((await Array.fromAsync(this.rows(RowKind.GAP))).flat().map(nameOf))
  }

  /** The given blocks that are in the base. */
  async filterFolded(ids: Iterable<BlockId>): Promise<Set<BlockId>> {
    const valid = [...new Set(ids)].filter(isBlockId)
    const found = await this.hasShortIds(valid.map(shortIdOf))
    return new Set(valid.filter((_, i) => found[i]))
  }

  async hasShortIds(ids: readonly ShortId[]): Promise<boolean[]> {
    const keys = [...new Set(ids.map(bucketKey))]
    // In this order, an ID is found even if it is being moved to its bucket.
    const values = await this.getMany([...ids.map((id) => RowKind.LOOSE_ID + id), ...keys])
    const buckets = new Map(keys.map((key, i) => [key, values[ids.length + i]]))
    return ids.map((id, i) => values[i] !== undefined || bucketHas(buckets.get(bucketKey(id)) ?? NO_VALUE, id))
  }

  /** The given additions that a block in the base revokes. */
  async filterRevoked<T extends Tombstone>(additions: readonly T[]): Promise<T[]> {
    const live = await this.getMany(additions.map(additionKey))
    const absent = additions.filter((_, i) => live[i] === undefined)
    const folded = await this.filterFolded(absent.map(({ id }) => id))
    const tombstones = await this.getMany(absent.map(tombstoneKey))
    return absent.filter(({ id }, i) => folded.has(id) || tombstones[i] !== undefined)
  }

  /** The given blocks that a block in the base links, and that are therefore no heads. */
  async filterLinked(ids: readonly BlockId[]): Promise<BlockId[]> {
    const [folded, heads, gaps] = await Promise.all([this.filterFolded(ids), this.heads(), this.gaps()])
    return ids.filter((id) => gaps.has(id) || (folded.has(id) && !heads.has(id)))
  }
}

/** A base that can be changed, by one caller at a time. */
export class Base extends BaseReader {
  readonly prefix: string
  readonly #datastore: Datastore

  constructor(datastore: Datastore, prefix: string) {
    super(datastore, prefix)
    this.prefix = prefix
    this.#datastore = datastore
  }

  /** Changes the rows and the manifest atomically. Returns the new manifest. */
  async change({ remove = [], insert = [] }: BaseChanges): Promise<Manifest> {
    const manifest = await this.manifest()
    const removed = await this.getMany(remove)
    const writes: Write[] = []
    await forEachSliced(remove, (key, i) => {
      const value = removed[i]
      if (value === undefined) return
      manifest.remove({ key, value })
      writes.push({ type: 'del', key: this.rowPrefix + key })
    })
    await forEachSliced(insert, (row) => {
      manifest.add(row)
      writes.push({ type: 'put', key: this.rowPrefix + row.key, value: row.value })
    })
    if (writes.length === 0) return manifest
    await this.#datastore.batch([...writes, { type: 'put', key: this.manifestKey, value: manifest.encode() }])
    return manifest
  }

  /** Deletes the base. After an interruption, it is damaged. */
  clear(options: AbortOptions = {}): Promise<void> {
    return this.#datastore.deleteRange({ prefix: this.prefix }, options)
  }
}

/** Calls `visit` for each item without blocking the event loop. One block can contain tens of thousands of changes. */
export async function forEachSliced<T>(items: readonly T[], visit: (item: T, index: number) => void): Promise<void> {
  for (let start = 0; start < items.length; start += MAX_CHANGES_PER_TURN) {
    await timeSliced(() =>
      items.slice(start, start + MAX_CHANGES_PER_TURN).forEach((item, i) => visit(item, start + i))
    )
  }
}
