/**
 * @packageDocumentation
 *
 * Reed-Solomon codes for DAGs. Content survives the loss of some peers, and takes less space than replicas of it. The
 * DAG stays the same: its blocks are distributed over data shards, from which parity shards are computed. A shard is a
 * node that links to its blocks, so that any IPFS node can pin it, and a manifest links to the shards
 * (docs/dev/decisions/0025-erasure-coding.md).
 *
 * This package does no I/O. Callers store the blocks that an encoder yields, and pass functions that read blocks.
 *
 * @example
 * const code = { data: 4, parity: 2 }
 * const encoder = new ErasureEncoder({ code })
 * for (const block of blocks) {
 *   for (const { group, shard, block: stored } of encoder.put(block)) store(group, shard, stored)
 * }
 * for (const { group, shard, block } of encoder.finish()) store(group, shard, block)
 * const { groups } = decodeManifest(encoder.manifest().data)
 *
 * @example
 * const index = await readIndex(groups[0].at(-1), getBlock)
 * const lists = await readLists(index, getBlock)
 * const { rebuild, read: sources } = planRepair(code, ['healthy', 'lost', 'healthy', 'healthy', 'healthy', 'healthy'])
 * const wanted = rebuild.map((shard) => ({ shard, first: 0, end: lists[shard].length }))
 * for await (const { shard, block } of rebuildBlocks({ code, lists, wanted, sources, readBlock })) {
 *   store(0, shard, block)
 * }
 */
export { DEFAULT_SHARD_SIZE, ERASURE_FORMAT, MAX_SHARDS } from './defaults.ts'
export { ErasureEncoder } from './erasure-encoder.ts'
export type { ErasureEncoderInit } from './erasure-encoder.ts'
export { GroupFilter, GroupLayout } from './group-layout.ts'
export { readIndex, readLists, readShard } from './group-lists.ts'
export type { GetBlock, GroupIndex } from './group-lists.ts'
export type { ErasureCode, CodedBlock, ShardBlock } from './interface.ts'
export { decodeManifest } from './manifest.ts'
export type { Manifest } from './manifest.ts'
export { findMisplaced, placeShards } from './plan/placement.ts'
export type { ShardSite } from './plan/placement.ts'
export { planRedundancy, whyReplicas } from './plan/redundancy.ts'
export type { RedundancyPlan } from './plan/redundancy.ts'
export { compareUrgency, planRepair } from './plan/repair.ts'
export type { RepairPlan, ShardState } from './plan/repair.ts'
export { fewestPeers, survivableLosses } from './plan/tolerance.ts'
export type { Tolerance } from './plan/tolerance.ts'
export { rebuildBlocks } from './rebuild.ts'
export type { BlockRange, RebuildRequest } from './rebuild.ts'
export type { ShardList } from './shard-list.ts'
export { parseShardNode } from './shard-node.ts'
export type { ReadBlock } from './shard-reader.ts'
