import { ClusterError } from '@ipfs-cluster/api'
import { liveKeys } from '@ipfs-cluster/datastore'
import type {
  Datastore,
  DatastoreReader,
  DatastoreSnapshot,
  Entry,
  ForwardRange,
  HighWaterMark,
  KeyRange,
  Write,
  WriteOptions
} from '@ipfs-cluster/datastore'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import btree from 'sorted-btree'
import type { Random } from '../platform/random.ts'
import { WRITEBACK_DELAY } from './disk.ts'
import type { Disk } from './disk.ts'

const CHUNK_SIZE = 1000
const MAX_INTERNED = 200_000

/** Keys and values are stored with one character per byte, which is compact and sorts like LevelDB. */
type Tree = btree.default<string, string>

/** Keys with their values. A deleted key has no value. */
type Batch = readonly (readonly [string, string | undefined])[]

/** All peers store the same keys and values, so sharing the strings saves most of the memory of a large cluster. */
const interned = new Map<string, string>()

/** The content of a datastore, which outlives its process. Like LevelDB, it applies batches atomically and in order. */
export class Database {
  readonly tree: Tree = new btree.default(undefined, (a, b) => (a < b ? -1 : Number(a > b)))
  readonly highWaterMark: HighWaterMark = {
    read: () => this.#mark.cached,
    write: (text) => {
      this.#writeBack()
      this.#mark.cached = text
      this.#mark.dirtySince ??= this.#disk.now()
    }
  }
  /** Batches that are being written. A crash can keep them although they were never acknowledged. */
  readonly inFlight: Batch[] = []
  readonly #disk: Disk
  #unsynced: { time: number; undo: Batch }[] = []
  /** The high-water mark is a separate file, which is never synced. */
  #mark: { cached?: string; durable?: string; dirtySince?: number } = {}

  constructor(disk: Disk) {
    this.#disk = disk
  }

  /** True if the last batch was synced. */
  isSynced = false

  /** Applies the oldest batch in flight. */
  commit(sync: boolean): void {
    const batch = this.inFlight.shift() ?? []
    this.#writeBack()
    this.isSynced = sync
    if (sync) this.#unsynced = []
    else this.#unsynced.push({ time: this.#disk.now(), undo: batch.map(([key]) => [key, this.tree.get(key)]) })
    this.#apply(batch)
  }

  /** Keeps a random prefix of the batches in flight. */
  onProcessExit(random: Random): void {
    this.inFlight.length = random.below(this.inFlight.length + 1)
    while (this.inFlight.length > 0) this.commit(false)
  }

  /**
   * Keeps a random prefix of the batches that are not durable.
   *
   * @returns the time of the first batch that was lost; Infinity if none was
   */
  losePower(random: Random): number {
    this.#writeBack()
    const lost = this.#unsynced.slice(random.chance(0.5) ? 0 : random.below(this.#unsynced.length + 1))
    for (const { undo } of lost.toReversed()) this.#apply(undo)
    this.#unsynced = []
    const mark = random.pick([this.#mark.cached, this.#mark.durable])
    this.#mark = { cached: mark, durable: mark }
    return lost[0]?.time ?? Infinity
  }

  /** Returns a copy in which all applied batches are durable. */
  copy(): Database {
    const copy = new Database(this.#disk)
    copy.tree.setPairs(this.tree.toArray())
    copy.#mark = { cached: this.#mark.cached, durable: this.#mark.cached }
    return copy
  }

  #writeBack(): void {
    const expiry = this.#disk.now() - WRITEBACK_DELAY
    while ((this.#unsynced[0]?.time ?? Infinity) < expiry) this.#unsynced.shift()
    const { cached, dirtySince = Infinity } = this.#mark
    if (dirtySince < expiry) this.#mark = { cached, durable: cached }
  }

  #apply(batch: Batch): void {
    for (const [key, value] of batch) {
      if (value === undefined) this.tree.delete(key)
      else this.tree.set(key, value)
    }
  }
}

class TreeReader implements DatastoreReader {
  protected readonly tree: Tree
  protected readonly disk: Disk
  protected isOpen = true

  constructor(tree: Tree, disk: Disk) {
    this.tree = tree
    this.disk = disk
  }

  async get(key: string, options?: AbortOptions): Promise<Uint8Array | undefined> {
    return (await this.getMany([key], options))[0]
  }

  async getMany(keys: readonly string[], options?: AbortOptions): Promise<(Uint8Array | undefined)[]> {
    this.check(options)
    const values = keys.map((key) => this.tree.get(encodeKey(key)))
    await this.disk.wait('read')
    return values.map((value) => (value === undefined ? undefined : Buffer.from(value, 'latin1')))
  }

  async has(key: string, options?: AbortOptions): Promise<boolean> {
    return (await this.get(key, options)) !== undefined
  }

  entries(range: KeyRange, options?: AbortOptions): AsyncIterable<Entry[]> {
    return this.#scan(range, options, (key, value) => ({ key, value: Buffer.from(value, 'latin1') }))
  }

  keys(range: KeyRange, options?: AbortOptions): AsyncIterable<string[]> {
    return this.#scan(range, options, (key) => key)
  }

  async close(): Promise<void> {
    this.isOpen = false
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  protected check(options?: AbortOptions): void {
    options?.signal?.throwIfAborted()
    if (!this.isOpen) throw new ClusterError('ERR_DATASTORE', 'the datastore is not open')
  }

  async *#scan<T>(
    { prefix = '', suffix = '', gt, gte, lt, reverse = false, limit = Infinity }: KeyRange,
    options: AbortOptions | undefined,
    convert: (key: string, value: string) => T
  ): AsyncGenerator<T[]> {
    this.check(options)
    const tree = this.tree.clone()
    const start = encodeKey(gt === undefined ? (gte ?? prefix) : `${gt}\0`)
    const end = lt === undefined ? `${prefix}\xff` : encodeKey(lt)
    let chunk: T[] = []
    await this.disk.wait('read')
    for (const [stored, value] of reverse ? tree.entriesReversed(end, undefined, true) : tree.entries(start)) {
      if (stored < start || stored >= end || limit-- <= 0) break
      const key = isAscii(stored) ? stored : Buffer.from(stored, 'latin1').toString()
      if (!key.endsWith(suffix)) continue
      chunk.push(convert(key, value))
      if (chunk.length < CHUNK_SIZE) continue
      yield chunk
      chunk = []
      this.check(options)
      await this.disk.wait('read')
    }
    if (chunk.length > 0) yield chunk
  }
}

/** The access of one process to a {@link Database}. */
export class VirtualDatastore extends TreeReader implements Datastore {
  readonly highWaterMark: HighWaterMark
  readonly #database: Database
  #lastWrite = Promise.resolve()

  constructor(database: Database, disk: Disk) {
    super(database.tree, disk)
    this.isOpen = false
    this.#database = database
    this.highWaterMark = database.highWaterMark
  }

  get isSynced(): boolean {
    return this.#database.isSynced
  }

  async open(): Promise<void> {
    // LevelDB writes new files when it opens a database.
    this.#requireSpace()
    this.isOpen = true
    await this.#write([], true)
  }

  override async close(): Promise<void> {
    await super.close()
    await this.#write([], true)
  }

  start(): Promise<void> {
    return this.open()
  }

  stop(): Promise<void> {
    return this.close()
  }

  put(key: string, value: Uint8Array, options?: WriteOptions): Promise<void> {
    return this.batch([{ type: 'put', key, value }], options)
  }

  delete(key: string, options?: WriteOptions): Promise<void> {
    return this.batch([{ type: 'del', key }], options)
  }

  async batch(writes: readonly Write[], options?: WriteOptions): Promise<void> {
    this.check(options)
    if (writes.length === 0) return
    if (this.disk.isFull) await this.disk.wait('write')
    this.#requireSpace()
    const batch = writes.map(
      (write) => [intern(encodeKey(write.key)), write.type === 'put' ? intern(latin1(write.value)) : undefined] as const
    )
    await this.#write(batch, options?.sync === true)
  }

  async deleteRange(range: ForwardRange, options?: AbortOptions): Promise<void> {
    for await (const keys of liveKeys(this, range, options)) await this.batch(keys.map((key) => ({ type: 'del', key })))
  }

  snapshot(): DatastoreSnapshot {
    this.check()
    return new TreeReader(this.tree.clone(), this.disk)
  }

  release(): void {}

  async approximateSize(range: KeyRange): Promise<number> {
    const entries = (await Array.fromAsync(this.entries(range))).flat()
    return entries.reduce((size, { key, value }) => size + key.length + value.length, 0)
  }

  /** Concurrent writes wait for the disk together, as in a group commit. */
  #write(batch: Batch, sync: boolean): Promise<void> {
    this.#database.inFlight.push(batch)
    const written = Promise.all([this.#lastWrite, this.disk.wait(sync ? 'sync' : 'write')])
    this.#lastWrite = written.then(() => this.#database.commit(sync))
    return this.#lastWrite
  }

  #requireSpace(): void {
    if (!this.disk.isFull) return
    throw new ClusterError('ERR_DATASTORE_FULL', 'no disk space left for the datastore: No space left on device')
  }
}

function isAscii(text: string): boolean {
  return Buffer.byteLength(text) === text.length
}

function encodeKey(key: string): string {
  return isAscii(key) ? key : latin1(Buffer.from(key))
}

function latin1({ buffer, byteOffset, byteLength }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, byteLength).toString('latin1')
}

function intern(text: string): string {
  const known = interned.get(text)
  if (known !== undefined) return known
  if (interned.size >= MAX_INTERNED) interned.clear()
  interned.set(text, text)
  return text
}
