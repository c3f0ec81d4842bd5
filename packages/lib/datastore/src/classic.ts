import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { ClusterError } from '@ipfs-cluster/api'
import { diskSpace } from '@ipfs-cluster/runtime'
import type { AbortOptions, Histogram } from '@ipfs-cluster/runtime'
import { ClassicLevel } from 'classic-level'
import {
  DEFAULT_CACHE_SIZE,
  DEFAULT_MIN_DEFERRED_SIZE,
  DEFAULT_REOPEN_DELAY,
  DEFAULT_WRITE_BUFFER_SIZE,
  MAX_OPEN_FILES,
  MIN_FREE_BYTES
} from './defaults.ts'
import { mayBePartialWrite, toDatastoreError } from './errors.ts'
import { FileMark, MARK_FILE } from './high-water-mark.ts'
import type { FileDatastore, HighWaterMark, KeyRange, LevelDatastoreInit, Write } from './interface.ts'
import { shouldCompact } from './large-tables.ts'
import { LevelDatastore } from './level-datastore.ts'
import type { LevelBatch } from './level-reader.ts'
import { NativeGarbage } from './native-garbage.ts'
import { OWN_PREFIX } from './prefixes.ts'
import { toLevelRange } from './range.ts'
import { Verification } from './verification.ts'

/** Sorts after every textual key. */
const AFTER_ALL_KEYS = '\u{10ffff}'

/** A LevelDB directory, as used by classic-level and by the Go release. */
export class ClassicDatastore extends LevelDatastore<ClassicLevel<string, Uint8Array>> implements FileDatastore {
  readonly highWaterMark: HighWaterMark & { close(): void }
  readonly #verification: Verification
  readonly #reopenDelay: number
  /** Bytes above which tables are compacted when the store is opened; undefined: never. */
  readonly #maxTableSize: number | undefined
  readonly #commitDurations: Histogram | undefined
  /** LevelDB moves the log of an earlier process to a table when it opens the store. */
  #isLogEmpty = true
  #failure: Error | undefined
  #failedAt = 0

  constructor(init: LevelDatastoreInit) {
    super(
      init.location,
      () =>
        new ClassicLevel(init.location, {
          keyEncoding: 'utf8',
          valueEncoding: 'view',
          cacheSize: init.cacheSize ?? DEFAULT_CACHE_SIZE,
          writeBufferSize: init.writeBufferSize ?? DEFAULT_WRITE_BUFFER_SIZE,
          maxOpenFiles: MAX_OPEN_FILES
        }),
      (error) => init.onDamage?.(error),
      new NativeGarbage(init.maxNativeGarbage)
    )
    this.highWaterMark = new FileMark(join(init.location, MARK_FILE))
    this.#verification = new Verification(init.location, init.minDeferredSize ?? DEFAULT_MIN_DEFERRED_SIZE)
    this.#maxTableSize =
      init.compactsLargeTables === true ? (init.writeBufferSize ?? DEFAULT_WRITE_BUFFER_SIZE) : undefined
    this.#reopenDelay = init.reopenDelay ?? DEFAULT_REOPEN_DELAY
    this.#commitDurations = init.metrics?.registerHistogram('ipfscluster_datastore_commit_duration_seconds')
  }

  get hasUnverifiedTables(): boolean {
    return this.#verification.isPending
  }

  verify(options: AbortOptions & { share?: number } = {}): Promise<string | undefined> {
    return this.#verification.verifyAll(options)
  }

  verifyRecent(options: AbortOptions = {}): Promise<string | undefined> {
    return this.#verification.verifyRecent(options)
  }

  override async open(options: AbortOptions & { defersOldTables?: boolean } = {}): Promise<void> {
    await this.#requireIntact(options, options.defersOldTables)
    // The directory is accessible to its owner only, as in the Go release; LevelDB would make it world-readable.
    await this.read(options, () => mkdir(this.location, { recursive: true, mode: 0o700 }))
    await super.open(options)
    if (this.#maxTableSize !== undefined) await this.#compactLargeTables(this.#maxTableSize)
  }

  override async close(): Promise<void> {
    this.highWaterMark.close()
    await super.close()
  }

  async approximateSize(range: KeyRange): Promise<number> {
    const { gt, gte, lt } = toLevelRange(range)
    return this.read({}, () => this.db.approximateSize(gt ?? gte ?? '', lt ?? AFTER_ALL_KEYS))
  }

  async reclaim(range: KeyRange): Promise<void> {
    const { gt, gte, lt } = toLevelRange(range)
    if ((await this.#freeBytes()) < (await this.approximateSize(range)) + MIN_FREE_BYTES) return
    await this.read({}, () => this.db.compactRange(gt ?? gte ?? '', lt ?? AFTER_ALL_KEYS))
  }

  async replaceFiles(work: () => Promise<void>): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.replacing = promise
    try {
      this.highWaterMark.close()
      await this.db.close()
      await work()
      this.#failure = undefined
    } finally {
      // The store is reopened after a failure too, because a damaged store is better than none.
      await this.db.open().finally(() => {
        this.replacing = undefined
        resolve()
      })
    }
  }

  override release(value: Uint8Array): void {
    const { buffer } = value
    if (buffer instanceof ArrayBuffer && buffer.byteLength === value.byteLength) buffer.transfer(0)
  }

  /**
   * Moves the log to a table. LevelDB reads it from the log as well, but the Go release skips records that are older
   * than the last compaction, so a Go peer on this directory would lack pins.
   */
  protected override async beforeClose(db: ClassicLevel<string, Uint8Array>): Promise<void> {
    if (this.#isLogEmpty) return
    await db.compactRange(AFTER_ALL_KEYS, AFTER_ALL_KEYS)
    this.#isLogEmpty = true
  }

  protected override async write(writes: readonly Write[], sync: boolean, prepared?: LevelBatch): Promise<void> {
    if (this.#failure !== undefined) await this.#recover(this.#failure)
    this.#isLogEmpty = false
    const endTimer = sync ? this.#commitDurations?.timer() : undefined
    try {
      await super.write(writes, sync, prepared)
    } catch (err) {
      if (mayBePartialWrite(err)) this.#fail(err as Error)
      throw err
    } finally {
      endTimer?.()
    }
  }

  /**
   * Throws if a file is damaged. LevelDB reads damaged bytes as data, drops damaged log records silently, or aborts the
   * process. Without CURRENT it creates a new database and deletes the files of the old one.
   */
  async #requireIntact(options: AbortOptions = {}, defersOldTables = false): Promise<void> {
    const damage = await this.read(options, () =>
      defersOldTables ? this.#verification.verifyNew(options) : this.verify(options)
    )
    if (damage === undefined) return
    const error = new ClusterError('ERR_DATASTORE_CORRUPT', `the datastore ${this.location} is damaged: ${damage}`)
    this.onDamage?.(error)
    throw error
  }

  /**
   * An import leaves tables of 25 MiB whose keys overlap. LevelDB would compact them after some reads, which is during
   * the first listings, and would take a CPU core from those listings.
   */
  async #compactLargeTables(maxTableSize: number): Promise<void> {
    const freeBytes = await this.#freeBytes().catch(() => 0)
    if (!shouldCompact(this.db.getProperty('leveldb.stats'), { maxTableSize, freeBytes })) return
    // Each imported table contains keys on both sides of this key. If the compaction fails, the next write reports it.
    this.db.compactRange(OWN_PREFIX, OWN_PREFIX).catch(() => {})
  }

  #fail(error: Error): void {
    this.#failure = error
    this.#failedAt = performance.now()
  }

  /**
   * Reopens the store after a failed write: recovery drops the partial write and starts a new log. Active listings
   * fail.
   */
  async #recover(failure: Error): Promise<void> {
    if (performance.now() - this.#failedAt < this.#reopenDelay || (await this.#freeBytes()) < MIN_FREE_BYTES)
      throw failure
    await this.#requireIntact()
    try {
      await this.db.close()
      await this.db.open()
      this.#failure = undefined
    } catch (err) {
      const error = toDatastoreError(err, this.location)
      this.#fail(error)
      throw error
    }
  }

  async #freeBytes(): Promise<number> {
    return (await diskSpace(this.location)).free
  }
}
