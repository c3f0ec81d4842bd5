import type { Pin } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ContentSource } from '../../ipfs/interface.ts'
import type {
  ItemComponents,
  LostBlock,
  RebuildOptions,
  ShardFinder,
  ShardsComponents
} from '../../content/shards/index.ts'
import { contentOf, incompleteContent, LostBlocks, ShardRebuilder } from '../../content/shards/index.ts'
import type { ClusterContent } from './interface.ts'

export class Content implements ClusterContent {
  readonly #items: ItemComponents
  readonly #lostBlocks: LostBlocks
  readonly #rebuilder: ShardRebuilder

  constructor(components: ShardsComponents, finder: ShardFinder) {
    this.#items = { ...components, finder }
    this.#lostBlocks = new LostBlocks(components, finder)
    this.#rebuilder = new ShardRebuilder(components, finder)
  }

  open(root: CID, options?: AbortOptions): ContentSource {
    return contentOf(this.#items, root, options)
  }

  async openIncomplete(root: CID, options?: AbortOptions): Promise<ContentSource | undefined> {
    return incompleteContent(this.#items, root, options)
  }

  async rebuildBlock(block: LostBlock, options?: AbortOptions): Promise<Uint8Array | undefined> {
    return this.#lostBlocks.getBlock(block, options)
  }

  /** Rebuilds a shard that is allocated to this peer and lost on all others. Does nothing for other pins. */
  async rebuildLost(pin: Pin, options?: RebuildOptions): Promise<void> {
    await this.#rebuilder.rebuildLost(pin, options)
  }
}
