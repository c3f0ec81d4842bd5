import type { AbstractSnapshot } from 'abstract-level'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import {
  CHUNK_BYTES,
  CHUNK_ENTRIES,
  ENTRY_BYTES,
  FIRST_CHUNK_ENTRIES,
  ITERATOR_BYTES,
  SMALL_READ,
  SYNC_READS_IN_A_ROW
} from './defaults.ts'
import { isDamage, toDatastoreError } from './errors.ts'
import type { DatastoreReader, DatastoreSnapshot, Entry, KeyRange, WriteOptions } from './interface.ts'
import type { NativeGarbage } from './native-garbage.ts'
import { toLevelRange } from './range.ts'
import type { LevelRange } from './range.ts'

interface ReadOptions {
  snapshot?: AbstractSnapshot
}

/**
 * Members of an abstract-level store with text keys and binary values that are used here. Declared, because the types
 * of abstract-level are recursive in a way that compiles only in some orders of files.
 */
export interface Level {
  readonly status: string
  open(): Promise<void>
  close(): Promise<void>
  getSync(key: string, options: ReadOptions): Uint8Array | undefined
  get(key: string, options: ReadOptions): Promise<Uint8Array | undefined>
  getMany(keys: string[], options: ReadOptions): Promise<(Uint8Array | undefined)[]>
  iterator(options: LevelRange & ReadOptions & { values: boolean }): LevelIterator
  batch(): LevelBatch
  snapshot(): AbstractSnapshot
}

type Chunk = [string, Uint8Array][]

export interface LevelBatch {
  put(key: string, value: Uint8Array): unknown
  del(key: string): unknown
  write(options: WriteOptions): Promise<void>
}

interface LevelIterator {
  nextv(size: number): Promise<[string, Uint8Array][]>
  close(): Promise<void>
}

/** Called when a read or write fails because files are damaged. */
export type DamageListener = (error: Error) => void

/** Dependencies of a {@link LevelReader}. */
export interface LevelReaderInit {
  location: string
  garbage: NativeGarbage
  onDamage?: DamageListener | undefined
}

/** Options of classic-level for listings, which must not evict the working set from the cache. */
const LISTING_OPTIONS = { fillCache: false, highWaterMarkBytes: CHUNK_BYTES }

/** Reads from a store, or from a snapshot of it. */
export abstract class LevelReader implements DatastoreReader {
  /** The location that error messages show. */
  protected readonly location: string
  protected readonly garbage: NativeGarbage
  protected readonly onDamage: DamageListener | undefined
  /** Set while the files are being replaced; resolves when they are usable again. */
  protected replacing: Promise<void> | undefined
  readonly #snapshot: AbstractSnapshot | undefined
  #reads = 0

  constructor({ location, garbage, onDamage }: LevelReaderInit, snapshot?: AbstractSnapshot) {
    this.location = location
    this.garbage = garbage
    this.onDamage = onDamage
    this.#snapshot = snapshot
  }

  /** @throws ClusterError if the store is not open */
  protected abstract get db(): Level

  async get(key: string, options: AbortOptions = {}): Promise<Uint8Array | undefined> {
    return this.read(options, async () =>
      this.#mayReadSync() ? this.db.getSync(key, this.#readOptions()) : this.db.get(key, this.#readOptions())
    )
  }

  async getMany(keys: readonly string[], options: AbortOptions = {}): Promise<(Uint8Array | undefined)[]> {
    if (keys.length === 0) return []
    return this.read(options, async () => {
      const readOptions = this.#readOptions()
      if (keys.length > SMALL_READ || !this.#mayReadSync()) return this.db.getMany(keys as string[], readOptions)
      return keys.map((key) => this.db.getSync(key, readOptions))
    })
  }

  async has(key: string, options: AbortOptions = {}): Promise<boolean> {
    return (await this.get(key, options)) !== undefined
  }

  async *entries(range: KeyRange, options: AbortOptions = {}): AsyncGenerator<readonly Entry[]> {
    const { suffix } = range
    for await (const chunk of this.#chunks(range, true, options)) {
      const entries: Entry[] = []
      // Destructuring as an array would run an iterator for each entry, which is slow until V8 has compiled this.
      for (const { 0: key, 1: value } of chunk)
        if (suffix === undefined || key.endsWith(suffix)) entries.push({ key, value })
      if (entries.length > 0) yield entries
    }
  }

  async *keys(range: KeyRange, options: AbortOptions = {}): AsyncGenerator<readonly string[]> {
    const { suffix } = range
    for await (const chunk of this.#chunks(range, false, options)) {
      const keys: string[] = []
      for (const [key] of chunk) if (suffix === undefined || key.endsWith(suffix)) keys.push(key)
      if (keys.length > 0) yield keys
    }
  }

  /** Runs a read, and converts its failure to a ClusterError. */
  protected async read<T>(options: AbortOptions, run: () => Promise<T>): Promise<T> {
    if (this.replacing !== undefined) await this.replacing
    options.signal?.throwIfAborted()
    try {
      return await run()
    } catch (err) {
      const error = toDatastoreError(err, this.location)
      if (isDamage(error)) this.onDamage?.(error)
      throw error
    }
  }

  async *#chunks(range: KeyRange, values: boolean, options: AbortOptions): AsyncGenerator<Chunk> {
    const iterator = await this.read(options, async () =>
      this.db.iterator({
        ...toLevelRange(range),
        ...this.#readOptions(),
        values,
        ...LISTING_OPTIONS
      })
    )
    const { limit = Infinity } = range
    // classic-level allocates, and keeps, memory for the number of requested entries, so the first chunk is small.
    let asked = Math.max(1, Math.min(limit, FIRST_CHUNK_ENTRIES))
    let given = 0
    const read = async (): Promise<Chunk> => {
      const chunk = await this.read(options, () => iterator.nextv(asked))
      given += chunk.length
      return chunk
    }
    const readMore = (): Promise<Chunk> => {
      asked = Math.min(2 * asked, CHUNK_ENTRIES)
      return read()
    }
    const isMore = (chunk: Chunk): boolean => given < limit && (chunk.length >= asked || mayBeCut(chunk))
    let last: Chunk = []
    let ahead: Promise<Chunk> | undefined
    try {
      last = await read()
      const hasMore = isMore(last)
      if (last.length > 0) yield last
      if (!hasMore) return
      ahead = readMore()
      while (ahead !== undefined) {
        last = await ahead
        // Another thread reads the next chunk while this one is processed.
        ahead = isMore(last) ? readMore() : undefined
        ahead?.catch(() => {})
        if (last.length > 0) yield last
      }
    } finally {
      await ahead?.catch(() => {})
      await iterator.close()
      this.garbage.add(ITERATOR_BYTES + asked * ENTRY_BYTES + bytesOf(last))
    }
  }

  /**
   * True if a read may be synchronous. An asynchronous one takes ten times as long if its blocks are in memory, and a
   * single pin needs a dozen reads. Some are asynchronous nevertheless, because a scan that consists of single reads
   * would otherwise block all other tasks until its end.
   */
  #mayReadSync(): boolean {
    this.#reads++
    return this.db.status === 'open' && this.#reads % SYNC_READS_IN_A_ROW !== 0
  }

  #readOptions(): ReadOptions {
    return this.#snapshot === undefined ? {} : { snapshot: this.#snapshot }
  }
}

/** A snapshot of a store. */
export class LevelSnapshot extends LevelReader implements DatastoreSnapshot {
  protected readonly db: Level
  readonly #held: AbstractSnapshot

  constructor(db: Level, init: LevelReaderInit) {
    const held = db.snapshot()
    super(init, held)
    this.db = db
    this.#held = held
  }

  async close(): Promise<void> {
    await this.#held.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }
}

/** True if the size limit may have ended the chunk. A character of a key takes up to three bytes. */
function mayBeCut(chunk: Chunk): boolean {
  return bytesOf(chunk) > CHUNK_BYTES / 3
}

function bytesOf(entries: Chunk): number {
  return entries.reduce((sum, entry) => sum + entry[0].length + (entry[1]?.length ?? 0), 0)
}
