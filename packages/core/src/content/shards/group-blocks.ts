import { setImmediate as nextTurn } from 'node:timers/promises'
import { cidToText } from '@ipfs-cluster/api'
import { withIdleTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, WaitOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ErasureCode, GroupLayout } from '@ipfs-cluster/erasure'
import { blockKey } from '@ipfs-cluster/dag'
import type { IpfsConnector } from '../../ipfs/interface.ts'
import { getVerified } from '../../ipfs/ipfs-content.ts'
import { recentBlocks } from './recent-reads.ts'
import type { RecentReads } from './recent-reads.ts'
import type { FoundGroup, ShardFinder } from './shard-finder.ts'
import { StoredGroup } from './stored-group.ts'

/**
 * Milliseconds for peers to report whether they store a shard. A reader can wait this long for its data, or for the
 * error that too few shards are available.
 */
export const LOCATE_TIMEOUT = 3000

/** Milliseconds for the local IPFS node to get a block by Bitswap, before it is requested from the peer. */
export const BITSWAP_TIMEOUT = 2000

/** Limits of the read-ahead, enough to use the bandwidth to several peers. */
const AHEAD_BYTES = 4 << 20
const AHEAD_BLOCKS = 32

/** Size of the cache of read blocks, from which others may be rebuilt. */
const CACHE_BYTES = 2 * AHEAD_BYTES

export interface GroupBlocksComponents {
  finder: ShardFinder
  log: Logger
  /**
   * IPFS node that gets blocks by Bitswap, which is faster than calls between peers, and caches them. If absent, blocks
   * are requested from the peers.
   */
  ipfs?: Pick<IpfsConnector, 'getBlock'> | undefined
  caches: BlockCaches
}

/** The recent blocks of one reader, which all its groups share. */
export interface BlockCaches {
  readonly fetched: RecentReads<Uint8Array>
  readonly rebuilt: RecentReads<Uint8Array>
}

export function blockCaches(): BlockCaches {
  return { fetched: recentBlocks(CACHE_BYTES), rebuilt: recentBlocks(AHEAD_BYTES) }
}

/** A group as its manifest lists it. */
export interface ListedGroup {
  readonly code: ErasureCode
  /** The data and parity shards. */
  readonly shards: readonly CID[]
  readonly indexShard: CID
}

/**
 * Finds the index shard of a group.
 *
 * @throws ClusterError `ERR_SHARDS_LOST` if no peer stores the index shard
 */
export async function findGroup(finder: ShardFinder, listed: ListedGroup, options: AbortOptions): Promise<FoundGroup> {
  finder.cache.assertNotInvalid(listed.indexShard)
  const limited = { ...options, timeout: LOCATE_TIMEOUT }
  try {
    return await finder.group(listed.indexShard, limited)
  } catch (err) {
    options.signal?.throwIfAborted()
    // The peers of the index shard store other shards as well, so the user may have to start more than one of them.
    finder.checkEnough(listed.code, await Promise.all(listed.shards.map((shard) => finder.locate(shard, limited))))
    throw err
  }
}

/**
 * The blocks of a group for one reader. Sequential reads, in the order of the files, cause a read-ahead from all peers
 * at once. Lost blocks are rebuilt.
 */
export class GroupBlocks {
  readonly #found: FoundGroup
  readonly #components: GroupBlocksComponents
  /**
   * The located shards. Undefined until a block outside the index shard is read: resolving the path to a file needs
   * only the index shard of most groups.
   */
  #located: Promise<StoredGroup> | undefined
  readonly #options: WaitOptions
  /** The IPFS node to read from. Undefined once the node has failed to get a block. */
  #ipfs: GroupBlocksComponents['ipfs']
  readonly #layout: GroupLayout
  /** The rank of the latest requested block, plus one. */
  #next = 0
  /** The rank of the last block of the read-ahead, plus one. */
  #started = 0
  /** Current size of the read-ahead in bytes. */
  #ahead = 0
  /** Blocks that were requested in this turn of the event loop, and a promise for its end. */
  readonly #requested: Promise<Uint8Array>[] = []
  #turn: Promise<void> | undefined

  private constructor(components: GroupBlocksComponents, found: FoundGroup, layout: GroupLayout, options: WaitOptions) {
    this.#components = components
    this.#ipfs = components.ipfs
    this.#found = found
    this.#layout = layout
    this.#options = options
  }

  /** Reads the layout of a group. @param options - the signal aborts all reads */
  static async open(components: GroupBlocksComponents, found: FoundGroup, options: WaitOptions): Promise<GroupBlocks> {
    return new GroupBlocks(components, found, await found.layout(options), options)
  }

  /**
   * Reads a data block, a block of the index shard, or a parity block, which IPFS nodes request to pin a lost shard.
   *
   * @returns undefined if the group lacks the block
   * @throws ClusterError `ERR_SHARDS_LOST` if the block is lost and cannot be rebuilt
   */
  async get(cid: CID): Promise<Uint8Array | undefined> {
    const rank = this.#layout.rankOf(cid)
    if (rank === undefined) return undefined
    if (rank >= this.#layout.parityEnd) return this.#found.getNode(cid, this.#options)
    this.#located ??= StoredGroup.open(this.#components, this.#found, { ...this.#options, timeout: LOCATE_TIMEOUT })
    const stored = await this.#located
    const data = this.#read(stored, rank)
    if (!stored.canRebuild) return this.#allOrNone(data)
    this.#readAhead(stored, rank)
    return data
  }

  /**
   * Fails if any block fails that was requested in the same turn. A group that has lost too many shards can still serve
   * some blocks, and a reader should fail before it sends the first part of a file that it cannot complete.
   */
  async #allOrNone(data: Promise<Uint8Array>): Promise<Uint8Array> {
    data.catch(() => {})
    this.#requested.push(data)
    this.#turn ??= nextTurn().then(async () => {
      this.#turn = undefined
      await Promise.all(this.#requested.splice(0))
    })
    await this.#turn
    return data
  }

  /** Doubles the read-ahead with each sequential read, like an operating system does for files. */
  #readAhead(stored: StoredGroup, rank: number): void {
    if (rank === this.#next - 1) return
    const isSequential = rank === this.#next
    this.#ahead = isSequential ? Math.min(AHEAD_BYTES, 2 * this.#ahead + this.#layout.sizeAt(rank)) : 0
    if (!isSequential) this.#started = 0
    this.#next = rank + 1
    const { dataEnd, parityEnd } = this.#layout
    const end = Math.min(rank < dataEnd ? dataEnd : parityEnd, this.#next + AHEAD_BLOCKS)
    let bytes = 0
    for (let next = this.#next; next < end; next++) {
      bytes += this.#layout.sizeAt(next)
      if (bytes > this.#ahead) return
      if (next < this.#started) continue
      this.#started = next + 1
      // A failure is reported when the block is requested.
      this.#read(stored, next).catch(() => {})
    }
  }

  async #read(stored: StoredGroup, rank: number): Promise<Uint8Array> {
    const { cid, shard, position } = this.#layout.blockAt(rank)
    const { fetched, rebuilt } = this.#components.caches
    const { signal } = this.#options
    // Blocks are rebuilt from others that the reader requests as well, so both kinds of reads share a cache.
    const readStored = (from: number, each: CID): Promise<Uint8Array> =>
      fetched.get(blockKey(each), () => this.#fetch(stored, from, each))
    try {
      return await readStored(shard, cid)
    } catch (err) {
      signal?.throwIfAborted()
      stored.recordFailure(shard, err)
    }
    const wanted = { shard, first: position, end: position + 1 }
    return rebuilt.get(blockKey(cid), async () => {
      const [result] = await Array.fromAsync(stored.rebuild(wanted, this.#options, readStored))
      if (result === undefined) throw new RangeError(`block ${cidToText(cid)} was not rebuilt`)
      return result.block.data
    })
  }

  async #fetch(stored: StoredGroup, shard: number, cid: CID): Promise<Uint8Array> {
    const ipfs = this.#ipfs
    const { signal } = this.#options
    if (ipfs !== undefined && stored.isAvailable(shard)) {
      try {
        return await withIdleTimeout(BITSWAP_TIMEOUT, this.#options, (each) => getVerified(ipfs, cid, each))
      } catch {
        signal?.throwIfAborted()
        // The IPFS node is probably not connected to a node that stores the block, so later reads bypass it.
        this.#ipfs = undefined
      }
    }
    return stored.read(shard, cid, this.#options)
  }
}
