import { mkdir, readdir } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { shellWord } from '@ipfs-cluster/api'
import { RepeatingTask } from '@ipfs-cluster/runtime'
import { SEGMENT_SIZE } from '../defaults.ts'
import { BucketError, messageOf, StartError } from '../errors.ts'
import type { BucketFault } from '../errors.ts'
import { REFUSAL } from '../repo/refusal.ts'
import type { Repo } from '../repo/repo.ts'
import { keyOf } from '../store/block-store.ts'
import type { BlockStore } from '../store/block-store.ts'
import type { RemoteStorage } from '../store/remote.ts'
import { BUCKET_KEY } from '../store/rows.ts'
import { noSpace } from '../store/segments.ts'
import type { Bucket, GetOptions } from './interface.ts'
import { PrefixLease } from './prefix-lease.ts'
import { RangeCache } from './range-cache.ts'
import { listObjects, restoreInventory } from './restore.ts'
import { StoredObject } from './stored-object.ts'
import type { Inventory } from './stored-object.ts'
import { Uploader } from './uploader.ts'

const DEFAULT_CACHE_SIZE = 1 << 30
/** Maximum number of damaged blocks that are tracked until they are readable again. */
const MAX_DAMAGED = 1000
/** A response lists 1,000 files, and each object consists of two files. */
const OBJECTS_PER_PAGE = 500

/** Intervals and timeouts, in milliseconds. */
const TIMES = {
  /** Interval between two checks for segments to upload. */
  poll: 250,
  /** Age at which the open segment is uploaded. */
  seal: 30_000,
  /** Age at which a segment that is not uploaded counts as a fault. */
  overdue: 90_000,
  /** Interval between two renewals of the lease, and delay before a failed operation is retried. */
  retry: 10_000,
  /** Interval between two searches for missing objects, per request that the listing takes. */
  audit: 10_000,
  /** Interval between two searches for redundant versions. */
  prune: 600_000,
  /** Timeout for the last uploads at shutdown. The peer kills its node after 10 seconds. */
  flush: 7000
}

export interface BucketStorageInit {
  /** See `Repo.storageId`. */
  node: string
  /** See `S3Init.cacheSize`. */
  cacheSize?: number | undefined
  /** See `S3Init.takeOver`. */
  takeOver?: string | undefined
  times?: Partial<typeof TIMES>
  log: (message: string) => void
}

type Activity = 'lease' | 'upload' | 'read' | 'audit' | 'restore' | 'evict'

/** Keeps the segments of a store in a bucket (docs/dev/decisions/0072-blocks-in-s3.md). */
export class BucketStorage implements RemoteStorage {
  readonly objects = new Map<number, StoredObject>()
  /** Size of a segment in bytes, such that the backlog holds at least four. */
  readonly segmentSize: number
  readonly #repo: Repo
  readonly #inventory: Inventory
  readonly #lease: PrefixLease
  readonly #log: BucketStorageInit['log']
  readonly #times: typeof TIMES
  readonly #maxBacklog: number
  /** Activities whose last attempt has failed. */
  readonly #faults = new Map<Activity, BucketFault>()
  readonly #damaged = new Map<string, Uint8Array>()
  #failedRead: { name: string; options: GetOptions; error: unknown } | undefined
  #nextAudit = 0
  #isFlushing = false
  /** The block store; undefined before `start` and after `stop`. */
  #store: BlockStore | undefined
  readonly #tasks: RepeatingTask[] = []

  constructor({ bucket, repo }: { bucket: Bucket; repo: Repo }, init: BucketStorageInit) {
    const { node, takeOver, cacheSize = DEFAULT_CACHE_SIZE, log } = init
    this.#repo = repo
    this.#log = log
    this.#times = { ...TIMES, ...init.times }
    this.#maxBacklog = Math.floor(cacheSize / 2)
    this.segmentSize = Math.min(SEGMENT_SIZE, Math.floor(this.#maxBacklog / 4))
    this.#lease = new PrefixLease(bucket, { node, takeOver, path: repo.path, interval: this.#times.retry, log })
    const cache = new RangeCache({ get: (...args) => this.#read(...args) }, repo.cachePath, this.#maxBacklog)
    const { database, objectsPath: directory } = repo
    this.#inventory = { bucket, cache, database, directory, live: this.objects, loose: new Map() }
  }

  /**
   * Takes the lease, and restores the objects that the repo does not list. Call it before the store opens.
   *
   * @throws StartError if the prefix belongs to another node or is in an unsupported format, if a new location fails,
   *   or if a new or emptied location lacks the objects
   */
  async open(): Promise<void> {
    const { bucket, cache, database, directory } = this.#inventory
    await mkdir(directory, { recursive: true })
    await cache.open()
    for (const file of await readdir(directory)) StoredObject.load(this.#inventory, file)
    const location = bucket.endpoint === '' ? bucket.url : `${bucket.url} at ${bucket.endpoint}`
    const previous = database.get(BUCKET_KEY)?.toString()
    const isAttached = previous === location
    const names = new Set(this.objects.values().map(({ name }) => name))
    try {
      // `exists` also checks the format, without which the listing cannot be interpreted.
      const isKnown = (await this.#track('lease', () => this.#lease.exists())) && isAttached
      if (!isKnown && names.size > 0 && names.isDisjointFrom(await listObjects(bucket))) {
        const source = isAttached ? 'a backup' : (previous ?? 'its previous location')
        throw new StartError(
          `${REFUSAL}${location} has none of the objects of this node. Correct ipfs_node.s3, or copy the objects from ` +
            `${source}. To accept their loss, run: rm -r ${shellWord(directory)}`
        )
      }
      const hadOtherWriter = await this.#track('lease', () => this.#lease.acquire())
      const components = { inventory: this.#inventory, repo: this.#repo, log: this.#log }
      await restoreInventory(components, hadOtherWriter, (err) => this.#fail('restore', err))
      if (!isAttached) await database.write([{ type: 'put', key: BUCKET_KEY, value: Buffer.from(location) }])
    } catch (cause) {
      if (!(cause instanceof BucketError)) throw cause
      if (cause.fault === 'conflict' || !isAttached) throw new StartError(REFUSAL + cause.message, { cause })
    }
  }

  start(store: BlockStore): void {
    this.#store = store
    const { poll, retry } = this.#times
    const uploader = new Uploader({ store, inventory: this.#inventory, lease: this.#lease })
    this.#repeat('lease', retry, (signal) => this.#lease.renew({ signal }))
    this.#repeat('upload', poll, (signal) => this.#upload(store, uploader, signal))
    this.#repeat('audit', retry, (signal) => this.#audit(store, signal))
    // The read cache must not take the disk space that writes need.
    this.#repeat('evict', poll, async () =>
      this.#inventory.cache.evict(this.#maxBacklog - (await store.segments.available()))
    )
    this.#startPruning()
  }

  /**
   * Uploads the backlog before a shutdown, because the disk may be discarded afterward. If the bucket fails or is too
   * slow, logs the bytes that are left. Call it after the last write, and before {@link stop}.
   */
  async flush(): Promise<void> {
    this.#isFlushing = true
    const deadline = performance.now() + this.#times.flush
    const isFailing = (): boolean => this.#faults.has('upload') || this.#faults.has('lease')
    while (this.backlog > 0 && !isFailing() && performance.now() < deadline) await sleep(this.#times.poll)
    if (this.backlog === 0) return
    this.#log(
      `${this.backlog} bytes are not uploaded to ${this.#inventory.bucket.url} yet. ` +
        `Keep ${this.#repo.path}: the next start uploads them`
    )
  }

  /** Stops all tasks. The backlog stays on disk for the next start. */
  async stop(): Promise<void> {
    this.#store = undefined
    const stopped = this.#tasks.splice(0).map((task) => task.stop())
    this.#inventory.bucket.close()
    await Promise.all(stopped)
  }

  /** Bytes that are not uploaded yet. */
  get backlog(): number {
    return this.#store?.segments.local().reduce((sum, { size }) => sum + size, 0) ?? 0
  }

  /** The most urgent problem. */
  get fault(): BucketFault | undefined {
    const fault = this.#faults.get('lease') ?? this.#faults.values().next().value
    if (fault !== undefined) return fault
    if (this.#damaged.size > 0) return 'damaged'
    return (this.#store?.segments.local()[0]?.age ?? 0) > this.#times.overdue ? 'slow' : undefined
  }

  /** Multihashes of the blocks that a read has found corrupt or missing. */
  get damaged(): Uint8Array[] {
    return [...this.#damaged.values()]
  }

  /**
   * True if more blocks than those in {@link damaged} may be unreadable, so that the cluster must not rely on any
   * block.
   */
  get isUnreadable(): boolean {
    const faults = (['lease', 'read', 'audit'] as const).map((activity) => this.#faults.get(activity))
    return (
      this.#damaged.size >= MAX_DAMAGED ||
      faults.some((fault) => fault !== undefined && fault !== 'full' && fault !== 'disk')
    )
  }

  async admit(): Promise<void> {
    while (this.backlog >= this.#maxBacklog) {
      const fault = this.#faults.get('upload') ?? this.#faults.get('lease')
      if (fault !== undefined) throw noSpace(`the cache is full, and uploads to the bucket are failing (${fault})`)
      await sleep(this.#times.poll)
    }
  }

  onDamage(multihash: Uint8Array): void {
    if (this.#damaged.size === 0) this.#log(`${this.#inventory.bucket.url} has corrupt or missing blocks`)
    if (this.#damaged.size < MAX_DAMAGED) this.#damaged.set(keyOf(multihash), Uint8Array.from(multihash))
  }

  async #upload({ segments }: BlockStore, uploader: Uploader, signal: AbortSignal): Promise<void> {
    // Deletions come first, as they make space in a full bucket. Their failure must not hold up the uploads.
    const deletion = uploader.deleteLoose(signal)
    await deletion.catch(() => {})
    const diskErrors: unknown[] = []
    for (const segment of segments.local()) {
      const isDue = this.#isFlushing || !segments.isActive(segment) || segment.age >= this.#times.seal
      try {
        if (isDue) await uploader.upload(segment, signal)
      } catch (err) {
        if (err instanceof BucketError || signal.aborted) throw err
        // One unreadable file must not hold up the others.
        diskErrors.push(err)
      }
    }
    if (diskErrors.length > 0) throw diskErrors[0]
    await deletion
  }

  /** Repeats failed reads, so that their faults clear, and searches for missing objects. */
  async #audit(store: BlockStore, signal: AbortSignal): Promise<void> {
    if (this.#failedRead !== undefined) await this.#get(this.#failedRead.name, { ...this.#failedRead.options, signal })
    for (const [key, multihash] of this.#damaged) {
      if (signal.aborted || (await store.isDamaged(multihash))) break
      this.#damaged.delete(key)
    }
    if (performance.now() < this.#nextAudit) return
    const expected = [...this.objects]
    const names = await listObjects(this.#inventory.bucket, { signal })
    const known = Map.groupBy(this.damaged, (multihash) => store.locate(multihash)?.segment)
    for (const [id, { name }] of expected) {
      if (names.has(name) || (store.segments.get(id)?.row.count ?? 0) <= (known.get(id)?.length ?? 0)) continue
      throw new BucketError('damaged', `the object ${name} is missing from ${this.#inventory.bucket.url}`)
    }
    this.#nextAudit = performance.now() + this.#times.audit * Math.ceil(expected.length / OBJECTS_PER_PAGE)
  }

  /** Fails at once while the whole bucket is failing. Otherwise, each block could time out before its fallback. */
  async #read(name: string, options: GetOptions): Promise<Buffer | undefined> {
    const fault = this.#faults.get('lease')
    if (this.#failedRead !== undefined && (fault === 'slow' || fault === 'unavailable')) throw this.#failedRead.error
    return this.#get(name, options)
  }

  async #get(name: string, options: GetOptions): Promise<Buffer | undefined> {
    try {
      const bytes = await this.#track('read', () => this.#inventory.bucket.get(name, options))
      this.#failedRead = undefined
      return bytes
    } catch (err) {
      this.#failedRead = { name, options, error: err }
      throw err
    }
  }

  /** Starts the periodic cleanup of versions. A failed cleanup only wastes space, so it does not count as a fault. */
  #startPruning(): void {
    const task = new RepeatingTask({
      name: 'bucket-prune',
      interval: this.#times.prune,
      run: (signal) => this.#inventory.bucket.prune({ signal, beforeDelete: () => this.#lease.check({ signal }) }),
      onError: (err) => {
        if (this.fault === undefined) this.#log(`bucket cleanup failed: ${messageOf(err)}`)
      }
    })
    this.#tasks.push(task)
    task.start()
  }

  #repeat(activity: Activity, interval: number, run: (signal: AbortSignal) => Promise<void>): void {
    const pause = (): number => (this.#faults.has(activity) ? Math.max(interval, this.#times.retry) : interval)
    const task = new RepeatingTask({
      name: `bucket-${activity}`,
      queue: () => ({ queued: activity === 'upload' ? (this.#store?.segments.local().length ?? 0) : 0 }),
      get interval() {
        return pause()
      },
      run: async (signal) => {
        await run(signal)
        this.#faults.delete(activity)
      },
      onError: (err) => this.#fail(activity, err)
    })
    this.#tasks.push(task)
    task.start()
  }

  async #track<T>(activity: Activity, run: () => Promise<T>): Promise<T> {
    try {
      const result = await run()
      this.#faults.delete(activity)
      return result
    } catch (err) {
      this.#fail(activity, err)
      throw err
    }
  }

  #fail(activity: Activity, err: unknown): void {
    const fault = err instanceof BucketError ? err.fault : 'disk'
    if (this.#faults.get(activity) !== fault) this.#log(`bucket ${activity} failed: ${messageOf(err)}`)
    this.#faults.set(activity, fault)
  }
}
