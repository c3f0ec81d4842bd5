/**
 * @packageDocumentation
 *
 * Finds, checks, reads and rebuilds the shards of erasure-coded pins in a cluster. Repinning allocates lost shards to
 * other peers, which rebuild them before they pin them. Readers do not have to wait for that: single blocks are rebuilt
 * on demand.
 *
 * @example
 * const components = { logger, peerId, state, ipfs, livePeers, canRebuild, isMaintained, hasContent, readBlock, label }
 * const finder = new ShardFinder(components)
 * await new ShardRebuilder(components, finder).rebuildLost(pin)
 * await ipfs.pin(pin)
 *
 * @example
 * const erasure = new Erasure({ ...components, holder, peername, domain })
 * for await (const { cid, margin } of erasure.codedPins()) if (margin <= 0) console.log(`${cid} has no shard to spare`)
 *
 * @example
 * const data = await contentOf({ ...components, finder }, root).getBlock(cid)
 */
export { Erasure } from './erasure.ts'
export type {
  ClusterErasure,
  DamagedShard,
  ErasureComponents,
  ReallocateOptions,
  ShardHolder,
  ShardsComponents
} from './interface.ts'
export type { CodedContentComponents } from './coded-blocks.ts'
export { contentOf, incompleteContent } from './coded-content.ts'
export type { CodedCounts, CodedPinChange } from './coded-risks.ts'
export type { ErasureEvents } from './coded-watch.ts'
export { LocalShards } from './local-shards.ts'
export type { LocalShardsComponents } from './local-shards.ts'
export { LostBlocks } from './lost-blocks.ts'
export type { LostBlock } from './lost-blocks.ts'
export type { Assessment } from './shard-health.ts'
export { ShardFinder } from './shard-finder.ts'
export type { ShardNeighbours } from './shard-finder.ts'
export { ShardRebuilder } from './shard-rebuilder.ts'
export type { RebuildOptions } from './shard-rebuilder.ts'
export { checkBlock, REPAIR_BATCH_BYTES, restoreBlocks, withPause } from './stored-blocks.ts'
export type { ReadOptions, StoredBlocksComponents } from './stored-blocks.ts'
export type { OpenOptions } from './coded-content.ts'
