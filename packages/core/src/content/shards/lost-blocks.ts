import { abortable } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import { blockKey } from '@ipfs-cluster/dag'
import type { GroupBlocksComponents } from './group-blocks.ts'
import { blockCaches, GroupBlocks, LOCATE_TIMEOUT } from './group-blocks.ts'
import type { ShardsComponents } from './interface.ts'
import type { ShardFinder } from './shard-finder.ts'

/** Maximum number of open groups. Each takes up to 15 MB. */
const MAX_OPEN = 4

/** Milliseconds for which a group stays open. A group that is opened again locates its shards again. */
const OPEN_TIME = 60_000

/** Request for a block from the embedded IPFS node, another process, with CIDs as text. */
export interface LostBlock {
  readonly cid: string
  /** Index shard of the group that contains the block. */
  readonly indexShard: string
}

interface OpenGroup {
  readonly blocks: Promise<GroupBlocks>
  readonly reads: Set<Promise<unknown>>
}

/**
 * Provides blocks of lost shards to the IPFS node of this peer, for readers outside of the cluster. Uses no memory
 * while idle.
 */
export class LostBlocks {
  readonly #components: Omit<GroupBlocksComponents, 'caches'>
  /** Groups by index shard, the oldest first. */
  readonly #open = new Map<string, OpenGroup>()

  constructor({ logger }: Pick<ShardsComponents, 'logger'>, finder: ShardFinder) {
    this.#components = { finder, log: logger.forComponent('shards') }
  }

  /**
   * @returns undefined if the group does not contain the block
   * @throws ClusterError `ERR_SHARDS_LOST` if the block cannot be rebuilt, `ERR_BAD_ENCODING` if `indexShard` is not an
   *   index shard
   */
  async getBlock({ cid, indexShard }: LostBlock, options: AbortOptions = {}): Promise<Uint8Array | undefined> {
    return abortable(this.#read(CID.parse(cid), CID.parse(indexShard)), options)
  }

  async #read(cid: CID, indexShard: CID): Promise<Uint8Array | undefined> {
    const key = blockKey(indexShard)
    while (!this.#open.has(key) && this.#open.size >= MAX_OPEN) await this.#closeOne()
    const group = this.#open.get(key) ?? this.#openGroup(key, indexShard)
    const read = group.blocks.then((blocks) => blocks.get(cid))
    group.reads.add(read)
    try {
      return await read
    } catch (err) {
      // The next block opens the group again, and locates its shards again.
      this.#close(key, group)
      throw err
    } finally {
      group.reads.delete(read)
    }
  }

  /** Closes the oldest group without active reads, or waits until a read ends. */
  async #closeOne(): Promise<void> {
    const groups = [...this.#open]
    const idle = groups.find(([, { reads }]) => reads.size === 0)
    if (idle === undefined) await Promise.race(groups.flatMap(([, { reads }]) => [...reads])).catch(() => {})
    else this.#open.delete(idle[0])
  }

  #openGroup(key: string, indexShard: CID): OpenGroup {
    const blocks = this.#components.finder
      .group(indexShard, { timeout: LOCATE_TIMEOUT })
      .then((found) => GroupBlocks.open({ ...this.#components, caches: blockCaches() }, found, {}))
    const group: OpenGroup = { blocks, reads: new Set() }
    setTimeout(() => this.#close(key, group), OPEN_TIME).unref()
    this.#open.set(key, group)
    return group
  }

  #close(key: string, group: OpenGroup): void {
    if (this.#open.get(key) === group) this.#open.delete(key)
  }
}
