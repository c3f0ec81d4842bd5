import { setTimeout as sleep } from 'node:timers/promises'
import { cidToText, ClusterError } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { BlockRange, ShardBlock, ShardList } from '@ipfs-cluster/erasure'
import { isPinnedAs } from '../../ipfs/index.ts'
import type { Block } from '../../ipfs/interface.ts'
import type { ShardsComponents } from './interface.ts'
import { RepairQueue } from './repair-queue.ts'
import type { FoundGroup, ShardFinder } from './shard-finder.ts'
import { StoredGroup } from './stored-group.ts'

export interface RebuildOptions extends AbortOptions {
  /** Called with the number of rebuilt blocks. */
  onProgress?: (blocks: number) => void
}

/**
 * Rebuilds lost shards that are allocated to this peer. The repairs are derived from the pinset, so an interrupted
 * repair continues when the pin is retried.
 */
export class ShardRebuilder {
  readonly #components: ShardsComponents
  readonly #finder: ShardFinder
  readonly #log: Logger
  readonly #queue = new RepairQueue()

  constructor(components: ShardsComponents, finder: ShardFinder) {
    this.#components = components
    this.#finder = finder
    this.#log = components.logger.forComponent('shards')
  }

  /**
   * Rebuilds a shard before it is pinned, if no peer stores it. Has no effect for other pins.
   *
   * @throws ClusterError `ERR_SHARDS_LOST` if too many shards are lost, `ERR_SHARD_EXPECTED` while a peer of the shard
   * is under maintenance
   */
  async rebuildLost(pin: Pin, { onProgress, ...options }: RebuildOptions = {}): Promise<void> {
    const { ipfs } = this.#components
    if (pin.type !== 'shard-pin' || pin.reference === null) return
    if (isPinnedAs(await ipfs.pinStatus(pin, options), pin.maxDepth)) return
    if ((await this.#finder.locate(pin.cid, options)).state === 'healthy') return
    const found = await this.#finder.groupOf(pin, options)
    if (found === undefined) return
    const group = await StoredGroup.open({ finder: this.#finder, log: this.#log }, found, { ...options, lost: pin.cid })
    const { plan } = group
    const rebuild = async (): Promise<void> => {
      // Maintenance is checked only now, because it may have started after the shard was allocated to this peer, while
      // other repairs were running.
      this.#checkMaintenance(pin)
      const wanted = await this.#missing(pin.cid, found, await group.lists(options), options)
      if (wanted === undefined) return
      const rebuilt = group.rebuild(wanted, options)
      // A repair is throttled unless one more loss could make the group unreadable.
      const blocks = plan.margin > 0 ? throttled(rebuilt, options) : rebuilt
      const node = { cid: pin.cid, data: await found.getNode(pin.cid, options), pin: true }
      await ipfs.putBlocks(counted(blocks, node, onProgress), options)
      this.#log.info(`rebuilt shard ${cidToText(pin.cid)}: ${wanted.end - wanted.first} blocks`)
    }
    await this.#queue.run(plan, rebuild, options)
  }

  #checkMaintenance({ cid, allocations }: Pin): void {
    const expected = allocations?.find((peer) => this.#components.isMaintained(peer))
    if (expected === undefined) return
    const text = `shard ${cidToText(cid)} is not rebuilt while its peer ${expected} is under maintenance`
    throw new ClusterError('ERR_SHARD_EXPECTED', text)
  }

  /**
   * Returns the range of blocks that the IPFS node lacks, since an interrupted repair may have stored some. Stored
   * blocks are verified, so that damaged ones are rebuilt as well.
   */
  async #missing(
    cid: CID,
    { shards }: FoundGroup,
    lists: readonly ShardList[],
    options: AbortOptions
  ): Promise<BlockRange | undefined> {
    const shard = shards.findIndex((each) => each.equals(cid))
    const cids = lists[shard]?.cids() ?? []
    let first = 0
    let end = cids.length
    while (first < end && (await this.#has(cids[first], options))) first++
    while (first < end && (await this.#has(cids[end - 1], options))) end--
    return first < end ? { shard, first, end } : undefined
  }

  async #has(cid: CID | undefined, options: AbortOptions): Promise<boolean> {
    if (cid === undefined) return false
    try {
      await this.#finder.read([this.#components.peerId], cid, options)
      return true
    } catch {
      options.signal?.throwIfAborted()
      return false
    }
  }
}

/** Pauses after each block for as long as the block took to rebuild and store. */
async function* throttled(
  blocks: AsyncIterable<ShardBlock>,
  options: AbortOptions
): AsyncGenerator<ShardBlock, void, undefined> {
  let since = performance.now()
  for await (const block of blocks) {
    yield block
    await sleep(performance.now() - since, undefined, { ref: false, ...options })
    since = performance.now()
  }
}

/** Yields the blocks of a shard, then its node, and reports the progress. */
async function* counted(
  blocks: AsyncIterable<ShardBlock>,
  node: Block,
  onProgress: RebuildOptions['onProgress']
): AsyncGenerator<Block, void, undefined> {
  let count = 0
  for await (const { block } of blocks) {
    yield block
    onProgress?.(++count)
  }
  yield node
}
