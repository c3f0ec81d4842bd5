import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ContentSource } from '../../ipfs/interface.ts'
import type { LostBlock } from '../../content/shards/index.ts'

/** Reads content from the peers that have it. */
export interface ClusterContent {
  /**
   * Opens the DAG below a CID for one reader.
   *
   * @param options - the signal ends the read-ahead
   */
  open(root: CID, options?: AbortOptions): ContentSource
  /**
   * Like {@link open}, for erasure-coded items with lost shards, which IPFS nodes would search forever. Undefined for
   * all other content, which IPFS nodes can fetch themselves.
   */
  openIncomplete(root: CID, options?: AbortOptions): Promise<ContentSource | undefined>
  /**
   * Rebuilds a lost block of an erasure-coded item for a reader of this peer's IPFS node.
   *
   * @returns undefined if the block is not part of the group
   * @throws ClusterError `ERR_SHARDS_LOST` if too many shards are lost
   */
  rebuildBlock(block: LostBlock, options?: AbortOptions): Promise<Uint8Array | undefined>
}
