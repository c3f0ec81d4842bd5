/**
 * Caches the parsed metadata of erasure-coded pins for all readers and repairs of a peer. Each entry is derived from
 * verified blocks alone, and is keyed by the CID of their root. An entry therefore never becomes outdated, and no pin
 * can change the data that another pin reads.
 */
import { ClusterError } from '@ipfs-cluster/api'
import { blockKey } from '@ipfs-cluster/dag'
import { GroupLayout, readIndex, readLists } from '@ipfs-cluster/erasure'
import type { GetBlock, GroupFilter, GroupIndex, Manifest } from '@ipfs-cluster/erasure'
import { abortable, withIdleTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions, WaitOptions } from '@ipfs-cluster/runtime'
import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import { RecentReads } from './recent-reads.ts'

/**
 * Memory limits of the caches in bytes. The layouts suffice for about 500,000 blocks, and the filters for 8 million.
 */
export const GROUP_CACHE_LIMITS = { layouts: 32 << 20, filters: 32 << 20, indexes: 8 << 20, manifests: 32 << 20 }

/** Bytes of memory for a CID object, and for any other small object. */
const OBJECT_BYTES = 600

/**
 * Milliseconds for reading one entry. Other readers may wait for it, so the reader that has started it cannot abort it.
 */
const READ_TIMEOUT = 60_000

const MAX_INVALID = 10_000
const INVALID_CODES: readonly string[] = ['ERR_BAD_ENCODING', 'ERR_ERASURE_FORMAT']

export class GroupCache {
  readonly #manifests: RecentReads<Manifest | undefined>
  readonly #indexes: RecentReads<GroupIndex>
  readonly #layouts: RecentReads<GroupLayout>
  readonly #filters: LRUCache<string, GroupFilter>
  /** The error for each group whose verified lists are invalid, by index shard. */
  readonly #invalid = new LRUCache<string, ClusterError>({ max: MAX_INVALID })

  constructor(limits: typeof GROUP_CACHE_LIMITS = GROUP_CACHE_LIMITS) {
    this.#manifests = new RecentReads(limits.manifests, (each) => OBJECT_BYTES * (each?.groups.flat().length ?? 0))
    this.#indexes = new RecentReads(
      limits.indexes,
      ({ list, shards }) => list.byteLength + OBJECT_BYTES * shards.length
    )
    this.#layouts = new RecentReads(limits.layouts, (each) => each.byteLength + OBJECT_BYTES * each.lists.length)
    this.#filters = new LRUCache({
      maxSize: limits.filters,
      sizeCalculation: ({ keys }) => keys.byteLength + OBJECT_BYTES
    })
  }

  /** @param read - reads, verifies and decodes the block */
  manifest(cid: CID, read: Read<Manifest | undefined>, options: AbortOptions): Promise<Manifest | undefined> {
    return readShared(this.#manifests, cid, read, options)
  }

  /** @param getNode - must verify its blocks @throws like `readIndex` */
  index(indexShard: CID, getNode: GetBlock, options: AbortOptions): Promise<GroupIndex> {
    return this.#readGroup(this.#indexes, indexShard, (each) => readIndex(indexShard, getNode, each), options)
  }

  /** @throws like `readIndex` and `readLists` */
  async layout(indexShard: CID, getNode: GetBlock, options: AbortOptions): Promise<GroupLayout> {
    const read: Read<GroupLayout> = async (each) => {
      const index = await this.index(indexShard, getNode, each)
      return new GroupLayout(index, await readLists(index, getNode, each))
    }
    const layout = await this.#readGroup(this.#layouts, indexShard, read, options)
    this.#filters.set(blockKey(indexShard), layout.filter)
    return layout
  }

  /** The filter of a group whose layout was read, which outlasts the layout. */
  filter(indexShard: CID): GroupFilter | undefined {
    return this.#filters.get(blockKey(indexShard))
  }

  /** Keeps only the filter of a group, so that a search of many groups does not evict the layouts that are in use. */
  dropLayout(indexShard: CID): void {
    this.#layouts.delete(blockKey(indexShard))
  }

  /** @throws ClusterError if an earlier read has found the lists of a group invalid */
  assertNotInvalid(indexShard: CID): void {
    const error = this.#invalid.get(blockKey(indexShard))
    if (error !== undefined) throw error
  }

  async #readGroup<T>(cache: RecentReads<T>, indexShard: CID, read: Read<T>, options: AbortOptions): Promise<T> {
    try {
      return await readShared(cache, indexShard, read, options)
    } catch (err) {
      // A new error, because the cause of the original one can refer to a whole block.
      if (err instanceof ClusterError && INVALID_CODES.includes(err.code))
        this.#invalid.set(blockKey(indexShard), new ClusterError(err.code, err.message.slice(0, 200)))
      throw err
    }
  }
}

type Read<T> = (options: WaitOptions) => Promise<T>

function readShared<T>(cache: RecentReads<T>, cid: CID, read: Read<T>, options: WaitOptions): Promise<T> {
  const start = (): Promise<T> => withIdleTimeout(READ_TIMEOUT, { onProgress: options.onProgress }, read)
  return abortable(cache.get(blockKey(cid), start), options)
}
