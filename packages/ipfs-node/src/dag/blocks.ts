import type { BlockBroker } from '@helia/interface'
import { assertDigestLimit, IDENTITY, SHA2_256 } from '@ipfs-cluster/dag'
import type { BlockLease, DagBlocks, ReadOptions, WalkOptions } from '@ipfs-cluster/dag/read'
import type { DenylistFiles } from '@ipfs-cluster/denylist'
import { abortable, Backlog, hedge, withIdleTimeout } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pLimit from 'p-limit'
import { LRUCache } from 'lru-cache'
import { DEFAULT_GC_WATERMARK } from '../defaults.ts'
import {
  BlockNotFoundError,
  BucketError,
  codeOf,
  DeniedError,
  isStorageError,
  KuboError,
  messageOf,
  UnreadableBlockError
} from '../errors.ts'
import type { BlockStore } from '../store/block-store.ts'
import type { Extent } from '../store/extents.ts'
import type { StoreReadOptions } from '../store/remote.ts'
import { assertDigestSize, digest } from '../store/hashes.ts'

/** Reads a block through another peer of the cluster. @returns verified bytes; undefined if that is not possible */
export type FetchThroughPeer = (cid: CID, signal: AbortSignal) => Promise<Uint8Array | undefined>

export interface BlocksComponents {
  store: BlockStore
  /**
   * Lists the blocks that must not be fetched. Stored blocks stay readable, because garbage collection must follow
   * their links.
   */
  denylist?: DenylistFiles
  /**
   * Supplies blocks that only the cluster's denylist denies, so that the pins that contain them keep their replicas.
   */
  swarm?: { fetchFromCluster(cid: CID, signal: AbortSignal): Promise<Uint8Array | undefined> } | undefined
  /** Fetches missing blocks. Absent in an offline node. */
  blockBroker?: Required<Pick<BlockBroker, 'retrieve' | 'announce'>>
  /** A second source for readers, for content on nodes that this one cannot reach. */
  fetchThroughPeer?: FetchThroughPeer | undefined
  /** Frees space for a refused write of this many bytes. @returns true if any was freed */
  makeSpace?: (bytes: number) => Promise<boolean>
}

/** Limits of the {@link Blocks.getCached} cache: number of blocks, total bytes, and bytes per block. */
const CACHE = { max: 256, maxSize: 16 << 20, maxEntrySize: 2 << 20 }
/**
 * Maximum number of concurrent disk reads. Each takes twice the memory of its block, before any request is charged for
 * it.
 */
const MAX_DISK_READS = 32
/** Bytes up to which a block does not count toward that limit, so that many of them can share a system call. */
const SMALL_BLOCK = 16 << 10
/** Bytes of fetched blocks that may wait for the disk: the windows of the default number of concurrent pins. */
const MAX_WRITE_BACKLOG = 160 << 20
/** Milliseconds for other nodes to send a block that the disk or the bucket does not return. */
const FALLBACK_TIMEOUT = 15_000
/** Milliseconds after which a read also uses `fetchThroughPeer`. */
const HEDGE_DELAY = 250

/** Every Kubo stores the empty directory from the start, so clients use its CID without uploading it. */
const EMPTY_DIRECTORY = Uint8Array.of(0x0a, 0x02, 0x08, 0x01)
const EMPTY_DIRECTORY_HASH = digest(EMPTY_DIRECTORY, SHA2_256).bytes

/** Maximum number of retries of a refused write when no space was freed. Concurrent writes can take the freed space. */
const MAX_FUTILE_RETRIES = 3

/** Blocks by CID: from the local blockstore, from CIDs that contain the block itself, and from other nodes. */
export class Blocks implements DagBlocks {
  readonly store: BlockStore
  /** Numbers of client reads since the start: of stored blocks (hits), and of other blocks (misses). */
  readonly reads = { hits: 0, misses: 0 }
  /** The fetches from other nodes. */
  readonly backlog: Backlog = new Backlog()
  /** Percentage of the capacity up to which reads store their blocks. */
  readonly #cacheCeiling: number
  readonly #blockBroker: BlocksComponents['blockBroker']
  readonly #fetchThroughPeer: FetchThroughPeer | undefined
  readonly #makeSpace: BlocksComponents['makeSpace']
  readonly #denylist: DenylistFiles | undefined
  readonly #swarm: BlocksComponents['swarm']
  readonly #cache = new LRUCache<string, Uint8Array>({ ...CACHE, sizeCalculation: (bytes) => bytes.length + 1 })
  readonly #diskReads = pLimit(MAX_DISK_READS)
  /** Running writes of fetched blocks, and their size. */
  readonly #fetchedWrites = new Set<Promise<void>>()
  #backlogBytes = 0

  /** @param watermark - percentage of the capacity above which garbage is collected */
  constructor(components: BlocksComponents, watermark: number = DEFAULT_GC_WATERMARK) {
    // The ceiling is above the watermark, so that a collection starts, and below the capacity, so that readers leave
    // space for pins.
    this.#cacheCeiling = (watermark + 100) / 2
    this.store = components.store
    this.#makeSpace = components.makeSpace
    this.#fetchThroughPeer = components.fetchThroughPeer
    this.#swarm = components.swarm
    this.#denylist = components.denylist
    this.#blockBroker = components.blockBroker
  }

  /**
   * Reads a block, and verifies its checksum or, with `readLeaves`, its hash. A fetched block is cached if there is
   * space. With a lease, it is always stored.
   *
   * @throws BlockNotFoundError if the block is not stored, and the node or the call is offline
   * @throws UnreadableBlockError if neither the disk nor another node returns a stored block
   * @throws BucketError if neither the bucket nor another node returns a stored block
   */
  async get(cid: CID, options: ReadOptions & Pick<WalkOptions, 'lease' | 'readLeaves'> = {}): Promise<Uint8Array> {
    options.signal?.throwIfAborted()
    checkDigest(cid)
    if (cid.multihash.code === IDENTITY) return cid.multihash.digest
    const admit = (length: number): Promise<Disposable> | undefined => this.#admitRead(length, options.signal)
    const reading = this.#read(cid, { acceptsChecksum: options.readLeaves !== true, admit })
    const stored = await reading.catch((err: unknown) => this.#fallBack(cid, err, options, options.lease !== undefined))
    if (options.lease !== undefined) return stored ?? this.#fetchAndPut(cid, options)
    this.#countRead(cid, stored !== undefined, options)
    return stored ?? this.#fetchAndCache(cid, options)
  }

  /**
   * Like {@link get}, with a small cache. Clients that read one file of a directory read the others, too, and reading
   * and verifying the block of a large directory takes longer than the file. The result must not be modified.
   */
  async getCached(cid: CID, options: ReadOptions = {}): Promise<Uint8Array> {
    const key = cid.toString()
    const cached = this.#cache.get(key)
    // The block may have been removed meanwhile, so a cached block is returned only if it is still stored.
    if (cached !== undefined && (await this.has(cid))) {
      this.#countRead(cid, true, options)
      return cached
    }
    const bytes = await this.get(cid, options)
    this.#cache.set(key, bytes)
    return bytes
  }

  /** Reads a block from the disk or the bucket. The error contains "not found" only if it is missing or corrupt. */
  async getUncached(cid: CID): Promise<Uint8Array> {
    if (cid.multihash.code === IDENTITY) return this.get(cid)
    const bytes = await this.#read(cid, { uncached: true })
    if (bytes === undefined) throw new BlockNotFoundError(cid)
    return bytes
  }

  /** See {@link BlockStore.extentOf}. Counts as a read of the block. */
  extentOf(cid: CID, options: ReadOptions): Extent | undefined {
    const extent = this.store.extentOf(cid.multihash.bytes)
    if (extent !== undefined) this.#countRead(cid, true, options)
    return extent
  }

  async ensure(cid: CID, options: ReadOptions = {}): Promise<number> {
    options.signal?.throwIfAborted()
    checkDigest(cid)
    if (cid.multihash.code === IDENTITY) return cid.multihash.digest.length
    const size = await this.store.size(cid.multihash.bytes)
    if (size !== undefined) return size
    const stored = this.store.isUnreadable(cid.multihash.bytes)
      ? await this.#read(cid).catch((err: unknown) => this.#fallBack(cid, err, options, true))
      : undefined
    return (stored ?? (await this.#fetchAndPut(cid, options))).length
  }

  /** True if the block is stored and not known to be unreadable, or is contained in its CID. */
  async has(cid: CID): Promise<boolean> {
    return cid.multihash.code === IDENTITY || this.store.has(cid.multihash.bytes)
  }

  async leafSize(cid: CID): Promise<number | undefined> {
    checkDigest(cid)
    return this.store.leafSize(cid.multihash.bytes)
  }

  /** Stores a block, whose bytes must match the CID, and sends it to peers that want it. */
  async put(cid: CID, bytes: Uint8Array, lease?: BlockLease): Promise<void> {
    checkDigest(cid)
    if (cid.multihash.code === IDENTITY) return
    lease?.protect(cid.multihash.bytes)
    await this.#write(cid.multihash.bytes, bytes)
    await this.#blockBroker?.announce(cid)
  }

  /** Stores a block. Waits for disk space outside the store's write queue, because compaction needs that queue. */
  async #write(multihash: Uint8Array, data: Uint8Array): Promise<void> {
    for (let futile = 0; ;) {
      try {
        return await this.store.put(multihash, data)
      } catch (err) {
        if (futile === MAX_FUTILE_RETRIES || codeOf(err) !== 'ENOSPC' || this.#makeSpace === undefined) throw err
        // The store refuses whole batches of blocks, so space is freed for the size in the error.
        if (!(await this.#makeSpace((err as { bytes?: number }).bytes ?? data.length))) futile++
      }
    }
  }

  #countRead(cid: CID, isHit: boolean, { offline }: ReadOptions): void {
    // Offline reads are not counted, because the node makes them for its own purposes, such as garbage collection.
    if (offline === true) return
    this.reads[isHit ? 'hits' : 'misses']++
    // Only a repeated read protects a cached block, so one large download does not evict popular content.
    if (isHit) this.store.recent.onRead(cid.multihash.bytes)
  }

  #admitRead(length: number, signal: AbortSignal | undefined): Promise<Disposable> | undefined {
    // A bucket needs more concurrency, because of its latency.
    if (length <= SMALL_BLOCK || this.store.segments.remote !== undefined) return undefined
    const admitted = Promise.withResolvers<Disposable>()
    this.#diskReads(() => {
      signal?.throwIfAborted()
      return new Promise<void>((release) => admitted.resolve({ [Symbol.dispose]: release }))
    }).catch(admitted.reject)
    return admitted.promise
  }

  /** Reads a stored block. An error names it by the CID of the request. */
  async #read(cid: CID, options?: StoreReadOptions): Promise<Uint8Array | undefined> {
    try {
      return await this.store.get(cid.multihash.bytes, options)
    } catch (err) {
      throw err instanceof UnreadableBlockError ? new UnreadableBlockError(cid, err) : err
    }
  }

  /** Fetches a block that the disk or the bucket does not return. @param mustStore - fails unless it is replaced */
  async #fallBack(cid: CID, err: unknown, options: ReadOptions, mustStore: boolean): Promise<Uint8Array> {
    if (!isStorageError(err)) throw err
    const waiting = { signal: options.signal, onProgress: options.onBacklogProgress }
    const bytes = await withIdleTimeout(FALLBACK_TIMEOUT, waiting, ({ signal, onProgress }) =>
      this.#fetch(cid, { ...options, signal, onBacklogProgress: onProgress })
    ).catch(() => {
      options.signal?.throwIfAborted()
      throw err
    })
    if (mustStore) await this.put(cid, bytes)
    // Readers must not fill the backlog during an outage of the bucket. The next read tries again.
    else if (!(err instanceof BucketError) || err.fault === 'damaged') await this.put(cid, bytes).catch(() => {})
    return bytes
  }

  /**
   * Fetches and stores a block. The window of a pin is only an estimate, so blocks can pile up in front of a slow disk.
   * Further blocks are then discarded, and fetched again later.
   */
  async #fetchAndPut(cid: CID, options: ReadOptions): Promise<Uint8Array> {
    for (;;) {
      const stored = await this.#fetchForPin(cid, options).then((bytes) => this.#putIfSpare(cid, bytes))
      if (stored !== undefined) {
        options.onFetched?.()
        return stored
      }
      await abortable(Promise.allSettled(this.#fetchedWrites), options)
    }
  }

  async #putIfSpare(cid: CID, bytes: Uint8Array): Promise<Uint8Array | undefined> {
    if (this.#backlogBytes > MAX_WRITE_BACKLOG) return undefined
    const write = this.put(cid, bytes)
    this.#fetchedWrites.add(write)
    this.#backlogBytes += bytes.length
    try {
      await write
      return bytes
    } finally {
      this.#fetchedWrites.delete(write)
      this.#backlogBytes -= bytes.length
    }
  }

  #fetchForPin(cid: CID, options: ReadOptions): Promise<Uint8Array> {
    return this.#fetch(cid, options).catch(async (err: unknown) => {
      if (!(err instanceof DeniedError) || this.#denylist?.deniesLocally(cid.multihash.bytes) === true) throw err
      const replica = await this.#swarm?.fetchFromCluster(cid, options.signal ?? new AbortController().signal)
      if (replica === undefined) throw err
      return replica
    })
  }

  async #fetchAndCache(cid: CID, options: ReadOptions): Promise<Uint8Array> {
    if (options.offline !== true) options.onCacheMiss?.()
    const bytes = await this.#fetchForReader(cid, options)
    const { segments } = this.store
    const capacity = await segments.capacity()
    if (segments.totals().size * 100 > capacity * this.#cacheCeiling) return bytes
    try {
      await this.store.cache(cid.multihash.bytes, bytes)
      await this.#blockBroker?.announce(cid)
    } catch (err) {
      if (codeOf(err) !== 'ENOSPC') throw err
    }
    return bytes
  }

  async #fetchForReader(cid: CID, options: ReadOptions): Promise<Uint8Array> {
    const throughPeer = this.#fetchThroughPeer
    if (throughPeer === undefined || this.#blockBroker === undefined || options.offline === true)
      return this.#fetch(cid, options)
    this.#checkAllowed(cid)
    const bytes = await hedge(
      (signal) => this.#fetch(cid, { ...options, signal }),
      (signal) => throughPeer(cid, signal),
      { signal: options.signal, delay: HEDGE_DELAY }
    )
    this.#checkAllowed(cid)
    return bytes
  }

  async #fetch(cid: CID, { signal, offline, fetching, onBacklogProgress }: ReadOptions): Promise<Uint8Array> {
    if (Buffer.compare(cid.multihash.bytes, EMPTY_DIRECTORY_HASH) === 0) return EMPTY_DIRECTORY
    const broker = this.#blockBroker
    if (broker === undefined || offline === true) throw new BlockNotFoundError(cid)
    this.#checkAllowed(cid)
    fetching?.add(cid)
    const bytes = await this.backlog
      .run({ onProgress: onBacklogProgress }, () => broker.retrieve(cid, { signal }))
      .finally(() => fetching?.delete(cid))
    // The denylist may have changed, as a fetch can wait for hours.
    this.#checkAllowed(cid)
    return bytes
  }

  #checkAllowed(cid: CID): void {
    if (this.#denylist?.deniesMultihash(cid.multihash.bytes) === true) throw new DeniedError(cid)
  }
}

function checkDigest(cid: CID): void {
  assertDigestSize(cid.multihash.code, cid.multihash.digest.length)
  try {
    assertDigestLimit(cid)
  } catch (cause) {
    throw new KuboError(messageOf(cause), { cause })
  }
}
