import { setTimeout as sleep } from 'node:timers/promises'
import { cidToText, ClusterError } from '@ipfs-cluster/api'
import type { DamagedBlockInfo } from '@ipfs-cluster/api'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ShardList } from '@ipfs-cluster/erasure'
import { readShard } from '@ipfs-cluster/erasure'
import { blockKey, verifyBlock } from '@ipfs-cluster/dag'
import { isPinnedAs } from '../ipfs/index.ts'
import type { Block, IpfsConnector } from '../ipfs/interface.ts'
import { isNodeUnreachable, KuboError } from '../ipfs/kubo-error.ts'
import { rebuildDamaged } from './damaged-blocks.ts'
import type { DamagedShard, ShardReading, ShardsComponents } from './interface.ts'
import type { FoundGroup, ShardFinder } from './shard-finder.ts'

const DEFAULT_BATCH_BYTES = 16 * 1024 * 1024

/** Milliseconds for an IPFS node to pin shards whose blocks it has. */
const PIN_TIMEOUT = 60_000

/** `maxDepth` of the pins of shards. */
const SHARD_DEPTH = 1

/** Maximum number of damaged shards in memory. Further ones are found again by the next check. */
const MAX_DAMAGED = 10_000

export interface ReadOptions extends AbortOptions {
  /**
   * Share of the time that is spent on reading, from 0 to 1. Lower values leave more of the disk to others.
   *
   * @default 1
   */
  share?: number
}

export interface LocalShardsComponents extends ShardsComponents {
  ipfs: ShardsComponents['ipfs'] & Pick<IpfsConnector, 'unpin' | 'removeBlocks'>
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
    { batchBytes = DEFAULT_BATCH_BYTES }: LocalShardsInit = {}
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
   * not respond, `ERR_SHARDS_LOST` if no peer has the list of the blocks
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
      this.#damaged.delete(cidToText(shard))
      await this.#components.recover(shard, options)
      return 0
    }
    const { damaged } = await this.check(shard, options)
    if (damaged.length === 0) return 0
    const pin = await this.#components.state.get(shard, options)
    if (pin === undefined) return 0
    const indexShard = pin.reference ?? shard
    const group = await this.#finder.group(indexShard, options)
    const keysOf = (state: string): string[] =>
      damaged.filter((block) => block.state === state).map(({ cid }) => blockKey(cid))
    const rebuild = (keys: ReadonlySet<string>): AsyncIterable<readonly Block[]> => {
      const request = { shard, group, damaged: keys, batchBytes: this.#batchBytes }
      return rebuildDamaged({ finder: this.#finder, log: this.#log }, request, options)
    }
    // Missing blocks are stored first: to replace a block the shard is pinned again, and the IPFS node waits for all
    // its blocks.
    const toReplace = new Set(keysOf('corrupt'))
    for await (const blocks of rebuild(new Set(keysOf('missing')))) {
      await this.#components.ipfs.putBlocks(blocks, options)
      for (const { cid } of blocks) {
        if (typeof (await this.#readBlock(cid, options)) === 'string') toReplace.add(blockKey(cid))
      }
    }
    for await (const blocks of rebuild(toReplace)) {
      await this.#replace(blocks, [...group.shards, indexShard], group, options)
    }
    this.#damaged.delete(cidToText(shard))
    this.#log.info(`rebuilt ${damaged.length} damaged blocks of shard ${cidToText(shard)}`)
    return damaged.length
  }

  async #readAll(shard: CID, list: ShardList, { share = 1, ...options }: ReadOptions): Promise<ShardReading> {
    const damaged: DamagedBlockInfo[] = []
    let size = 0
    let damagedSize = 0
    for (const [position, cid] of [...list.cids, shard].entries()) {
      const since = performance.now()
      const block = await this.#readBlock(cid, options)
      if (typeof block === 'string') {
        damaged.push({ cid, state: block })
        if (position < list.cids.length) damagedSize += list.sizeOf(position)
      } else size += block.length
      if (share < 1) await sleep((performance.now() - since) * (1 / share - 1), undefined, { ref: false, ...options })
    }
    this.#recordDamage({ shard, blocks: damaged.length, size: damagedSize })
    return { blocks: list.cids.length + 1, size, damaged }
  }

  /** @returns the verified bytes, or the kind of damage */
  async #readBlock(cid: CID, options: AbortOptions): Promise<Uint8Array | 'corrupt' | 'missing'> {
    let data: Uint8Array
    try {
      data = await this.#components.readBlock(this.#components.peerId, cid, options)
    } catch (err) {
      // Other errors do not tell if the IPFS node has the block.
      if (err instanceof KuboError && !isNodeUnreachable(err)) return 'missing'
      throw err
    }
    try {
      verifyBlock({ cid, data })
      return data
    } catch {
      return 'corrupt'
    }
  }

  /** Reads the list of blocks of a shard, which the index shard has as well. */
  async #readNode(cid: CID, options: AbortOptions): Promise<Uint8Array> {
    const data = await this.#readBlock(cid, options)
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

  /**
   * Replaces damaged blocks. Kubo ignores a block that it has already, even a damaged one, and does not delete pinned
   * blocks. So all shards of the group are unpinned for a moment, since the index shard shares blocks with the others.
   */
  async #replace(
    blocks: readonly Block[],
    shards: readonly CID[],
    { getNode }: FoundGroup,
    options: AbortOptions
  ): Promise<void> {
    const { ipfs } = this.#components
    const nodes: Block[] = []
    for (const cid of shards) {
      if (await this.#isPinned(cid, options)) nodes.push({ cid, data: await getNode(cid, options), pin: true })
    }
    try {
      for (const { cid } of nodes) await ipfs.unpin(cid, options)
      await ipfs.removeBlocks(
        blocks.map(({ cid }) => cid),
        options
      )
    } finally {
      // Runs after an abort as well, so that garbage collection does not remove the shards. If another shard of the
      // group lacks blocks, the IPFS node waits for them until the timeout, and the pin tracker pins that shard later.
      await ipfs.putBlocks([...blocks, ...nodes], { signal: AbortSignal.timeout(PIN_TIMEOUT) })
    }
  }
}
