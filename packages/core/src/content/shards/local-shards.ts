import { cidToText, ClusterError } from '@ipfs-cluster/api'
import type { DamagedBlockInfo } from '@ipfs-cluster/api'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ShardList } from '@ipfs-cluster/erasure'
import { readShard } from '@ipfs-cluster/erasure'
import { blockKey } from '@ipfs-cluster/dag'
import { isPinnedAs } from '../../ipfs/index.ts'
import type { IpfsConnector } from '../../ipfs/interface.ts'
import { rebuildDamaged } from './damaged-blocks.ts'
import type { DamagedShard, ShardReading, ShardsComponents } from './interface.ts'
import type { ShardFinder } from './shard-finder.ts'
import { checkBlock, REPAIR_BATCH_BYTES, restoreBlocks } from './stored-blocks.ts'
import type { ReadOptions } from './stored-blocks.ts'

/** `maxDepth` of the pins of shards. */
const SHARD_DEPTH = 1

/** Maximum number of damaged shards in memory. Further ones are found again by the next check. */
const MAX_DAMAGED = 10_000

export interface LocalShardsComponents extends ShardsComponents {
  ipfs: ShardsComponents['ipfs'] & Pick<IpfsConnector, 'replaceBlocks'>
  /** Retries a pin of this peer that has failed or is missing on the IPFS node. */
  recover(cid: CID, options: AbortOptions): Promise<unknown>
}

export interface LocalShardsInit {
  /**
   * Maximum bytes of rebuilt blocks in memory.
   *
   * @default 16 MiB
   */
  batchBytes?: number
}

/** Verifies the shards on the IPFS node of this peer, and rebuilds their damaged blocks from other shards. */
export class LocalShards {
  readonly #components: LocalShardsComponents
  readonly #finder: ShardFinder
  readonly #log: Logger
  readonly #damaged = new Map<string, DamagedShard>()
  readonly #batchBytes: number

  constructor(
    components: LocalShardsComponents,
    finder: ShardFinder,
    { batchBytes = REPAIR_BATCH_BYTES }: LocalShardsInit = {}
  ) {
    this.#batchBytes = batchBytes
    this.#components = components
    this.#finder = finder
    this.#log = components.logger.forComponent('shards')
  }

  /** Shards in which the latest check has found damage. */
  get damaged(): readonly DamagedShard[] {
    return [...this.#damaged.values()]
  }

  /**
   * Reads and verifies all blocks of a shard.
   *
   * @throws ClusterError `ERR_NOT_PINNED` if the IPFS node has not pinned the shard, `ERR_IPFS_UNAVAILABLE` if it does
   *   not respond, `ERR_SHARDS_LOST` if no peer stores the list of the blocks
   */
  async check(shard: CID, options: ReadOptions = {}): Promise<ShardReading> {
    if (!(await this.#isPinned(shard, options))) {
      throw new ClusterError('ERR_NOT_PINNED', 'the IPFS node has not pinned the shard')
    }
    const { list } = await readShard(shard, (cid, each) => this.#readNode(cid, each), options)
    return this.#readAll(shard, list, options)
  }

  /**
   * Rebuilds the damaged blocks of a shard. A shard that the IPFS node has unpinned is left to the pin tracker, which
   * rebuilds missing blocks before it pins.
   *
   * @returns number of blocks that were rebuilt here
   * @throws ClusterError `ERR_SHARDS_LOST` if too few other shards can be read
   */
  async repair(shard: CID, options: AbortOptions = {}): Promise<number> {
    if (!(await this.#isPinned(shard, options))) {
      this.forget(shard)
      await this.#components.recover(shard, options)
      return 0
    }
    const { damaged } = await this.check(shard, options)
    if (damaged.length === 0) return 0
    const pin = await this.#components.state.get(shard, options)
    if (pin === undefined) return 0
    const group = await this.#finder.group(pin.reference ?? shard, options)
    const keys = new Set(damaged.map(({ cid }) => blockKey(cid)))
    const request = { shard, group, damaged: keys, batchBytes: this.#batchBytes }
    for await (const blocks of rebuildDamaged({ finder: this.#finder, log: this.#log }, request, options)) {
      await restoreBlocks(this.#components, blocks, options)
    }
    this.forget(shard)
    this.#log.info(`rebuilt ${damaged.length} damaged blocks of shard ${cidToText(shard)}`)
    return damaged.length
  }

  /** Removes a shard from {@link damaged}. */
  forget(shard: CID): void {
    this.#damaged.delete(cidToText(shard))
  }

  async #readAll(shard: CID, list: ShardList, options: ReadOptions): Promise<ShardReading> {
    const damaged: DamagedBlockInfo[] = []
    let size = 0
    let damagedSize = 0
    for (const [position, cid] of [...list.cids(), shard].entries()) {
      const block = await checkBlock(this.#components, cid, options)
      if (typeof block === 'string') {
        damaged.push({ cid, state: block })
        if (position < list.length) damagedSize += list.sizeOf(position)
      } else size += block.length
    }
    this.#recordDamage({ shard, blocks: damaged.length, size: damagedSize })
    return { blocks: list.length + 1, size, damaged }
  }

  /** Reads the list of blocks of a shard, from the local node or else from the copy in the index shard. */
  async #readNode(cid: CID, options: AbortOptions): Promise<Uint8Array> {
    const data = await checkBlock(this.#components, cid, options)
    if (typeof data !== 'string') return data
    const pin = await this.#components.state.get(cid, options)
    return (await this.#finder.group(pin?.reference ?? cid, options)).getNode(cid, options)
  }

  async #isPinned(cid: CID, options: AbortOptions): Promise<boolean> {
    return isPinnedAs(await this.#components.ipfs.pinStatus({ cid, maxDepth: SHARD_DEPTH }, options), SHARD_DEPTH)
  }

  #recordDamage(found: DamagedShard): void {
    const key = cidToText(found.shard)
    if (found.blocks === 0) this.#damaged.delete(key)
    else if (this.#damaged.size < MAX_DAMAGED || this.#damaged.has(key)) this.#damaged.set(key, found)
    if (found.blocks > 0) this.#log.warn(`found ${found.blocks} damaged blocks in shard ${key}`)
  }
}
