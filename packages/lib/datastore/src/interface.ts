import type { AbortOptions, Metrics, Startable } from '@ipfs-cluster/runtime'

/** A key and its value. */
export interface Entry {
  readonly key: string
  readonly value: Uint8Array
}

/** A change in a batch. The store may keep `value`, so do not change it afterwards. */
export type Write =
  | { readonly type: 'put'; readonly key: string; readonly value: Uint8Array }
  | { readonly type: 'del'; readonly key: string }

/** A range of keys, sorted by their UTF-8 bytes. Bounds must lie within the prefix. */
export interface KeyRange {
  /** Keys that start with this ASCII text. */
  prefix?: string
  /** Keys that end with this text. Other keys are read and skipped, and count towards `limit`. */
  suffix?: string
  /** Exclusive lower bound. */
  gt?: string
  /** Inclusive lower bound. */
  gte?: string
  /** Exclusive upper bound. */
  lt?: string
  /**
   * Descending order.
   *
   * @default false
   */
  reverse?: boolean
  /** Maximum number of keys. */
  limit?: number
}

/** A range that is read in ascending order to its end. */
export interface ForwardRange extends KeyRange {
  reverse?: never
  limit?: never
}

export interface WriteOptions extends AbortOptions {
  /**
   * If true, the call resolves only when the write is synced to disk and thus survives a power failure. If false, the
   * write survives a killed process, but a power failure may lose the newest writes.
   *
   * @default false
   */
  sync?: boolean
}

/**
 * Read access. All methods throw ClusterError: `ERR_DATASTORE_CORRUPT` for damaged files, `ERR_DATASTORE` for other
 * failures.
 */
export interface DatastoreReader {
  get(key: string, options?: AbortOptions): Promise<Uint8Array | undefined>
  /** Values in the order of the keys. Much faster than separate calls of {@link get}. */
  getMany(keys: readonly string[], options?: AbortOptions): Promise<(Uint8Array | undefined)[]>
  has(key: string, options?: AbortOptions): Promise<boolean>
  /** Entries sorted by key, in chunks of bounded size, as of the first read. */
  entries(range: KeyRange, options?: AbortOptions): AsyncIterable<readonly Entry[]>
  /** Like {@link entries}, without reading the values. */
  keys(range: KeyRange, options?: AbortOptions): AsyncIterable<readonly string[]>
}

/**
 * A consistent view of the store at one moment. Close it, because the store keeps data for it that is deleted
 * meanwhile.
 */
export interface DatastoreSnapshot extends DatastoreReader, AsyncDisposable {
  close(): Promise<void>
}

/**
 * A short text outside of the entries of a store. A truncated log looks like a complete one with fewer entries, which
 * only an external record reveals.
 */
export interface HighWaterMark {
  /** @returns undefined if the mark is missing or damaged */
  read(): string | undefined
  /** @param text - ASCII. The mark of a datastore holds up to 200 characters */
  write(text: string): void
}

/**
 * The embedded store of a peer: an ordered map from text to bytes, shared by all components under separate prefixes
 * (see `prefixes.ts`). Keys start with a slash, as in the Go release.
 *
 * Writes throw ClusterError `ERR_DATASTORE_FULL` if the disk is full. Acknowledged data is kept, and the store accepts
 * writes again as soon as there is disk space.
 */
export interface Datastore extends DatastoreReader, Startable {
  /** True if all finished writes are on disk. Absent if the store does not track this. */
  readonly isSynced?: boolean
  /** The high-water mark; absent for a store in memory. */
  readonly highWaterMark?: HighWaterMark | undefined
  /**
   * Opens the store, as `start` does.
   *
   * @throws ClusterError `ERR_DATASTORE_LOCKED` if another process uses it, `ERR_DATASTORE_CORRUPT` if a file does not
   * match its checksums; nothing was changed then
   */
  open(options?: AbortOptions): Promise<void>
  /** Completes pending operations and closes the files, as `stop` does. */
  close(): Promise<void>
  put(key: string, value: Uint8Array, options?: WriteOptions): Promise<void>
  /** Deleting an absent key is no error. */
  delete(key: string, options?: WriteOptions): Promise<void>
  /** Applies all changes in order, atomically. */
  batch(writes: readonly Write[], options?: WriteOptions): Promise<void>
  /** Deletes all keys of the range. Not atomic: an interruption leaves some, and keys added meanwhile may be deleted. */
  deleteRange(range: ForwardRange, options?: AbortOptions): Promise<void>
  snapshot(): DatastoreSnapshot
  /**
   * Frees the memory of a value that was read, if it was a copy. Without this call, the memory waits for the garbage
   * collector, which large buffers do not trigger: reading many of them would occupy a hundred megabytes unnecessarily.
   *
   * @param value - must not be used any more; it may be empty afterwards
   */
  release(value: Uint8Array): void
  /** Approximate size of the range on disk in bytes, possibly without recent writes. */
  approximateSize(range: KeyRange): Promise<number>
  /**
   * Rewrites the files of a range to free the disk space of deleted entries. Does nothing if the disk lacks space for
   * that. Closing the store waits for it. Absent where a deletion frees the space at once.
   */
  reclaim?(range: KeyRange): Promise<void>
}

/** A store whose files can be replaced while it is in use. */
export interface FileDatastore extends Datastore {
  readonly highWaterMark: HighWaterMark
  /** True if `open` has left tables for {@link verify}. */
  readonly hasUnverifiedTables: boolean
  /**
   * Verifies the files and opens the store.
   *
   * @param options - with `defersOldTables`, a large store skips the tables that passed the last verification. The caller
   * must then call {@link verify}, and be able to recover from damage while the store is in use.
   * @throws ClusterError `ERR_DATASTORE_CORRUPT` if a file is damaged
   */
  open(options?: AbortOptions & { defersOldTables?: boolean }): Promise<void>
  /**
   * Verifies the tables that a large store has written since its last verification, so that {@link open} can defer them.
   *
   * @returns description of the first damage; undefined if there is none
   */
  verifyRecent(options?: AbortOptions): Promise<string | undefined>
  /**
   * Verifies the checksums of all files.
   *
   * @param options - `share` is the part of the elapsed time to spend on it, from 0 to the default of 1
   * @returns description of the first damaged file; undefined if all are intact
   */
  verify(options?: AbortOptions & { share?: number }): Promise<string | undefined>
  /** Closes the files while `work` replaces them. Reads and writes wait; active iterations and snapshots fail. */
  replaceFiles(work: () => Promise<void>): Promise<void>
}

/** Options of a LevelDB store. */
export interface LevelDatastoreInit {
  /** The directory, which is created if absent. */
  location: string
  /**
   * Size of the block cache in bytes. A larger one speeds up single reads of a store that exceeds it.
   *
   * @default 33_554_432
   */
  cacheSize?: number
  /**
   * Log size in bytes at which a table is written. Up to twice that is held in memory.
   *
   * @default 8_388_608
   */
  writeBufferSize?: number
  /**
   * Bytes of written batches and closed iterators after which a full garbage collection is requested. Up to twice that
   * may stay in memory, but only for objects that were in use for long: V8 frees the others by itself. A process that
   * does nothing but write is faster with 128 MiB.
   *
   * @default 16_777_216
   */
  maxNativeGarbage?: number
  /**
   * Compacts the tables that a larger write buffer has left, in the background once the store is open, if there is
   * enough disk space. Closing the store waits for that, so the option is for a peer, not for a short command.
   *
   * @default false
   */
  compactsLargeTables?: boolean
  /**
   * Bytes of tables from which the option `defersOldTables` of {@link FileDatastore.open} takes effect.
   *
   * @default 1_073_741_824
   */
  minDeferredSize?: number
  /**
   * Milliseconds between a failed write and the next attempt.
   *
   * @default 1000
   */
  reopenDelay?: number
  /** Called when a read or write fails because files are damaged. Must not throw. */
  onDamage?(error: Error): void
  /** Measures synced writes. */
  metrics?: Metrics | undefined
}
