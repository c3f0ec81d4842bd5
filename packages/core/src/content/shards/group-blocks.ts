import { setImmediate as nextTurn } from 'node:timers/promises'
import { cidToText } from '@ipfs-cluster/api'
import { withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ErasureCode, ShardList } from '@ipfs-cluster/erasure'
import { blockKey } from '@ipfs-cluster/dag'
import type { IpfsConnector } from '../../ipfs/interface.ts'
import { getVerified } from '../../ipfs/ipfs-content.ts'
import { RecentReads } from './recent-reads.ts'
import type { FoundGroup, ShardFinder } from './shard-finder.ts'
import { StoredGroup } from './stored-group.ts'

/** Milliseconds for peers to report if they have a shard. Readers wait for it, and for an error if too few do. */
export const LOCATE_TIMEOUT = 3000

/** Milliseconds for the own IPFS node to get a block by Bitswap, before it is requested from the peer. */
const BITSWAP_TIMEOUT = 2000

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
}

/** A block with its position in the group. */
interface PlacedBlock {
  readonly cid: CID
  readonly shard: number
  readonly position: number
  readonly start: number
  readonly size: number
}

/**
 * The blocks of a group for one reader. Sequential reads, in the order of the files, cause a read-ahead from all peers
 * at once. Lost blocks are rebuilt.
 */
export class GroupBlocks {
  readonly #found: FoundGroup
  readonly #stored: StoredGroup
  readonly #options: AbortOptions
  /** Undefined once it has failed to get a block. */
  #ipfs: GroupBlocksComponents['ipfs']
  /** Data blocks in the order of the add, then parity blocks, which IPFS nodes request to pin a lost shard. */
  readonly #blocks: readonly PlacedBlock[]
  readonly #dataBlocks: number
  /** Indices in `#blocks` by block; undefined for blocks of the index shard, which are read from its replicas. */
  readonly #indexes: ReadonlyMap<string, number | undefined>
  readonly #fetched = new RecentReads(CACHE_BYTES)
  readonly #rebuilt = new RecentReads(AHEAD_BYTES)
  /** Index after the latest requested block. */
  #next = 0
  /** Current size of the read-ahead in bytes. */
  #ahead = 0
  /** Blocks that were requested in this turn of the event loop, and a promise for its end. */
  readonly #requested: Promise<Uint8Array>[] = []
  #turn: Promise<void> | undefined

  private constructor(
    found: FoundGroup,
    { ipfs, stored, lists }: Pick<GroupBlocksComponents, 'ipfs'> & { stored: StoredGroup; lists: readonly ShardList[] },
    options: AbortOptions
  ) {
    this.#found = found
    this.#ipfs = ipfs
    this.#stored = stored
    this.#options = options
    const blocks = sortedBlocks(lists)
    const data = blocks.filter(({ shard }) => shard < found.code.data)
    this.#blocks = [...data, ...blocks.filter(({ shard }) => shard >= found.code.data)]
    this.#dataBlocks = data.length
    const ofIndex = found.list.cids.map((cid) => [blockKey(cid), undefined] as const)
    this.#indexes = new Map([...this.#blocks.map(({ cid }, i) => [blockKey(cid), i] as const), ...ofIndex])
  }

  /**
   * @param shards - all shards of the group, the index shard last
   * @param options - the signal aborts all reads
   * @throws ClusterError `ERR_SHARDS_LOST` if no peer has the index shard
   */
  static async open(
    { finder, log, ipfs }: GroupBlocksComponents,
    { code, shards }: { code: ErasureCode; shards: readonly CID[] },
    options: AbortOptions
  ): Promise<GroupBlocks> {
    const index = shards.at(-1)
    if (index === undefined) throw new RangeError('the group has no shards')
    const limited = { ...options, timeout: LOCATE_TIMEOUT }
    const [group, ...locations] = await Promise.all([
      finder.group(index, limited).catch((err: unknown) => ({ err })),
      ...shards.slice(0, -1).map((shard) => finder.locate(shard, limited))
    ])
    if ('err' in group) {
      // Its peers have other shards as well, so the user may have to start more than one of them.
      finder.checkEnough(code, locations)
      throw group.err
    }
    const stored = new StoredGroup({ finder, log }, group, locations)
    return new GroupBlocks(group, { ipfs, stored, lists: await stored.lists(options) }, options)
  }

  /** Opens a group by its index shard, see {@link open}. */
  static async find(components: GroupBlocksComponents, indexShard: CID, options: AbortOptions): Promise<GroupBlocks> {
    const { code, shards } = await components.finder.group(indexShard, { ...options, timeout: LOCATE_TIMEOUT })
    return GroupBlocks.open(components, { code, shards: [...shards, indexShard] }, options)
  }

  has(cid: CID): boolean {
    return this.#indexes.has(blockKey(cid))
  }

  /** @throws ClusterError `ERR_SHARDS_LOST` if the block is lost and cannot be rebuilt */
  async get(cid: CID): Promise<Uint8Array> {
    const index = this.#indexes.get(blockKey(cid))
    const block = index === undefined ? undefined : this.#blocks[index]
    if (index === undefined || block === undefined) return this.#found.getNode(cid, this.#options)
    const data = this.#read(block)
    if (!this.#stored.canRebuild) return this.#allOrNone(data)
    this.#readAhead(index, block)
    return data
  }

  /**
   * Fails if any block fails that was requested in the same turn. A group that has lost too many shards still has some
   * blocks, and a reader should fail before it sends the first part of a file that it cannot complete.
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
  #readAhead(index: number, { size }: PlacedBlock): void {
    if (index === this.#next - 1) return
    this.#ahead = index === this.#next ? Math.min(AHEAD_BYTES, 2 * this.#ahead + size) : 0
    this.#next = index + 1
    let bytes = 0
    const end = index < this.#dataBlocks ? this.#dataBlocks : this.#blocks.length
    for (const block of this.#blocks.slice(this.#next, Math.min(end, this.#next + AHEAD_BLOCKS))) {
      bytes += block.size
      if (bytes > this.#ahead) return
      // A failure is reported when the block is requested.
      this.#read(block).catch(() => {})
    }
  }

  async #read({ cid, shard, position }: PlacedBlock): Promise<Uint8Array> {
    const { signal } = this.#options
    try {
      return await this.#readStored(shard, cid)
    } catch (err) {
      signal?.throwIfAborted()
      this.#stored.recordFailure(shard, err)
    }
    const wanted = { shard, first: position, end: position + 1 }
    return this.#rebuilt.get(blockKey(cid), async () => {
      const [rebuilt] = await Array.fromAsync(this.#stored.rebuild(wanted, this.#options, this.#readStored))
      if (rebuilt === undefined) throw new RangeError(`block ${cidToText(cid)} was not rebuilt`)
      return rebuilt.block.data
    })
  }

  /** Caches the block, since blocks are rebuilt from others that the reader requests as well. */
  readonly #readStored = (shard: number, cid: CID): Promise<Uint8Array> =>
    this.#fetched.get(blockKey(cid), () => this.#fetch(shard, cid))

  async #fetch(shard: number, cid: CID): Promise<Uint8Array> {
    const ipfs = this.#ipfs
    const { signal } = this.#options
    if (ipfs !== undefined && this.#stored.isAvailable(shard)) {
      try {
        return await withDeadline(BITSWAP_TIMEOUT, signal, (limited) => getVerified(ipfs, cid, { signal: limited }))
      } catch {
        signal?.throwIfAborted()
        // The IPFS node is not connected to one that has the block.
        this.#ipfs = undefined
      }
    }
    return this.#stored.read(shard, cid, this.#options)
  }
}

/** Sorts blocks in the order in which they were added: each was placed in the shard with the fewest bytes. */
function sortedBlocks(lists: readonly ShardList[]): PlacedBlock[] {
  const blocks = lists.flatMap((list, shard) =>
    list.cids.map((cid, position) => {
      return { cid, shard, position, start: list.startOf(position), size: list.sizeOf(position) }
    })
  )
  return blocks.sort((a, b) => a.start - b.start || a.shard - b.shard || a.position - b.position)
}
