import { ClusterError } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { isClosedBatch, toDatastoreError } from './errors.ts'
import type { Datastore, DatastoreSnapshot, ForwardRange, KeyRange, Write, WriteOptions } from './interface.ts'
import type { DamageListener, Level, LevelBatch } from './level-reader.ts'
import { LevelReader, LevelSnapshot } from './level-reader.ts'
import { liveKeys } from './live-scan.ts'
import { NativeGarbage } from './native-garbage.ts'
import { WriteQueue } from './write-queue.ts'

/** Common part of all stores that implement abstract-level. */
export abstract class LevelDatastore<L extends Level> extends LevelReader implements Datastore {
  readonly #create: () => L
  readonly #queue = new WriteQueue<LevelBatch>({
    prepare: (writes) => (this.#db?.status === 'open' ? this.#batchOf(writes) : undefined),
    write: (writes, sync, batch) => this.write(writes, sync, batch)
  })
  #db: L | undefined

  /** @param create - creates the store, which starts opening itself */
  constructor(location: string, create: () => L, onDamage?: DamageListener, garbage = new NativeGarbage()) {
    super({ location, garbage, onDamage })
    this.#create = create
  }

  abstract approximateSize(range: KeyRange): Promise<number>

  protected get db(): L {
    if (this.#db === undefined) throw new ClusterError('ERR_DATASTORE', `the datastore ${this.location} is not open`)
    return this.#db
  }

  get isSynced(): boolean {
    return this.#queue.isSynced
  }

  async open(options: AbortOptions = {}): Promise<void> {
    await this.read(options, () => {
      this.#db ??= this.#create()
      return this.#db.open()
    })
  }

  async close(): Promise<void> {
    await this.#queue.idle()
    const db = this.#db
    try {
      if (db?.status === 'open') await this.read({}, () => this.beforeClose(db))
    } finally {
      await db?.close()
    }
  }

  start(options: AbortOptions = {}): Promise<void> {
    return this.open(options)
  }

  stop(): Promise<void> {
    return this.close()
  }

  put(key: string, value: Uint8Array, options: WriteOptions = {}): Promise<void> {
    return this.batch([{ type: 'put', key, value }], options)
  }

  delete(key: string, options: WriteOptions = {}): Promise<void> {
    return this.batch([{ type: 'del', key }], options)
  }

  async batch(writes: readonly Write[], options: WriteOptions = {}): Promise<void> {
    options.signal?.throwIfAborted()
    if (writes.length > 0) await this.#queue.add(writes, options.sync === true)
  }

  async deleteRange(range: ForwardRange, options: AbortOptions = {}): Promise<void> {
    for await (const keys of liveKeys(this, range, options)) {
      await this.batch(
        keys.map((key) => ({ type: 'del', key })),
        options
      )
    }
  }

  snapshot(): DatastoreSnapshot {
    try {
      const { location, garbage, onDamage } = this
      return new LevelSnapshot(this.db, { location, garbage, onDamage })
    } catch (err) {
      throw toDatastoreError(err, this.location)
    }
  }

  /** Does nothing here, because a memory store returns the stored values themselves. */
  release(_value: Uint8Array): void {}

  /** Prepares the files for being closed. */
  protected async beforeClose(_db: L): Promise<void> {}

  /**
   * Writes one batch; calls do not overlap.
   *
   * @param prepared - the batch, if it was prepared earlier
   */
  protected async write(writes: readonly Write[], sync: boolean, prepared?: LevelBatch): Promise<void> {
    await this.read({}, async () => {
      try {
        // A memory store ignores `sync`.
        await (prepared ?? this.#batchOf(writes)).write({ sync })
      } catch (err) {
        // If the store was reopened after the batch was prepared, the batch is closed and must be built again.
        if (prepared === undefined || !isClosedBatch(err)) throw err
        await this.#batchOf(writes).write({ sync })
      }
    })
    this.garbage.add(writes.reduce((sum, change) => sum + sizeOf(change), 0))
  }

  /** A chained batch takes two thirds of the time of an array, which would be copied twice. */
  #batchOf(writes: readonly Write[]): LevelBatch {
    const batch = this.db.batch()
    for (const change of writes) {
      if (change.type === 'put') batch.put(change.key, change.value)
      else batch.del(change.key)
    }
    return batch
  }
}

function sizeOf(change: Write): number {
  return change.key.length + (change.type === 'put' ? change.value.length : 0)
}
