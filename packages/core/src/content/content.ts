import type { Pin } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ContentSource } from '../ipfs/interface.ts'
import { contentOf, incompleteContent, LostBlocks, ShardRebuilder } from './shards/index.ts'
import type {
  CodedContentComponents,
  LostBlock,
  OpenOptions,
  RebuildOptions,
  ShardFinder,
  ShardsComponents
} from './shards/index.ts'

/** Reads content from the peers that store it. */
export interface ClusterContent {
  /**
   * Opens the DAG below a CID for one reader.
   *
   * @param options - the signal ends the read-ahead, and `memory` is charged for its buffers
   */
  open(root: CID, options?: OpenOptions): ContentSource
  /**
   * Opens an erasure-coded pin with lost shards, for which IPFS nodes would search forever. Works like {@link open}.
   * Returns undefined for all other content, which IPFS nodes can fetch themselves.
   */
  openIncomplete(root: CID, options?: AbortOptions): Promise<ContentSource | undefined>
  /**
   * Rebuilds a lost block of an erasure-coded pin for a reader of this peer's IPFS node.
   *
   * @returns undefined if the block is not part of the group
   * @throws ClusterError `ERR_SHARDS_LOST` if too many shards are lost
   */
  rebuildBlock(block: LostBlock, options?: AbortOptions): Promise<Uint8Array | undefined>
  /**
   * Reads a block through a peer whose IPFS node reaches nodes that this peer's node cannot.
   *
   * @returns verified bytes; undefined if there is no such peer, or it has not sent the block
   */
  fetchThroughBridge(this: void, cid: CID, options?: AbortOptions): Promise<Uint8Array | undefined>
}

export class Content implements ClusterContent {
  readonly fetchThroughBridge: ClusterContent['fetchThroughBridge']
  readonly #codedPins: CodedContentComponents
  readonly #lostBlocks: LostBlocks
  readonly #rebuilder: ShardRebuilder

  constructor(components: ShardsComponents & Pick<ClusterContent, 'fetchThroughBridge'>, finder: ShardFinder) {
    this.fetchThroughBridge = components.fetchThroughBridge
    this.#codedPins = { ...components, finder }
    this.#lostBlocks = new LostBlocks(components, finder)
    this.#rebuilder = new ShardRebuilder(components, finder)
  }

  open(root: CID, options?: OpenOptions): ContentSource {
    return contentOf(this.#codedPins, root, { ...options, fallback: this.fetchThroughBridge })
  }

  async openIncomplete(root: CID, options?: AbortOptions): Promise<ContentSource | undefined> {
    return incompleteContent(this.#codedPins, root, options)
  }

  async rebuildBlock(block: LostBlock, options?: AbortOptions): Promise<Uint8Array | undefined> {
    return this.#lostBlocks.getBlock(block, options)
  }

  /** Rebuilds a shard that is allocated to this peer and lost on all others. Does nothing for other pins. */
  async rebuildLost(pin: Pin, options?: RebuildOptions): Promise<void> {
    await this.#rebuilder.rebuildLost(pin, options)
  }
}
