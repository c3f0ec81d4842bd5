import { inBatches } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { BlockRange } from '@ipfs-cluster/erasure'
import { blockKey, sizeOf } from '@ipfs-cluster/dag'
import type { Block } from '../../ipfs/interface.ts'
import type { FoundGroup, ShardFinder } from './shard-finder.ts'
import { StoredGroup } from './stored-group.ts'

export interface DamagedBlocksRequest {
  readonly shard: CID
  readonly group: FoundGroup
  /** Keys of the damaged blocks, see {@link blockKey}. */
  readonly damaged: ReadonlySet<string>
  /** Maximum bytes of blocks in memory. */
  readonly batchBytes: number
}

/**
 * Rebuilds the damaged blocks of a shard from other shards. The blocks of an index shard are copied from its replicas.
 *
 * @yields batches of blocks
 * @throws ClusterError `ERR_SHARDS_LOST` if too few other shards can be read
 */
export async function* rebuildDamaged(
  components: { finder: ShardFinder; log: Logger },
  { shard, group, damaged, batchBytes }: DamagedBlocksRequest,
  options: AbortOptions
): AsyncGenerator<readonly Block[], void, undefined> {
  if (damaged.size === 0) return
  const isDamaged = (cid: CID): boolean => damaged.has(blockKey(cid))
  if (isDamaged(shard)) yield [{ cid: shard, data: await group.getNode(shard, options) }]
  const index = group.shards.findIndex((cid) => cid.equals(shard))
  const blocks =
    index < 0
      ? readReplicas(group, group.list.cids().filter(isDamaged), options)
      : rebuildBlocks(components, group, index, isDamaged, options)
  yield* inBatches(blocks, batchBytes, sizeOf)
}

async function* readReplicas(
  { getNode }: FoundGroup,
  cids: readonly CID[],
  options: AbortOptions
): AsyncGenerator<Block, void, undefined> {
  for (const cid of cids) yield { cid, data: await getNode(cid, options) }
}

async function* rebuildBlocks(
  components: { finder: ShardFinder; log: Logger },
  found: FoundGroup,
  shard: number,
  isDamaged: (cid: CID) => boolean,
  options: AbortOptions
): AsyncGenerator<Block, void, undefined> {
  const group = await StoredGroup.open(components, found, options)
  const cids = (await group.lists(options))[shard]?.cids() ?? []
  for (const range of rangesOf(cids.map(isDamaged))) {
    for await (const { block } of group.rebuild({ shard, ...range }, options)) yield block
  }
}

/** Returns the ranges of consecutive indices that are selected. */
function rangesOf(isSelected: readonly boolean[]): Omit<BlockRange, 'shard'>[] {
  const ranges: { first: number; end: number }[] = []
  for (const [position, selected] of isSelected.entries()) {
    const last = ranges.at(-1)
    if (!selected) continue
    if (last?.end === position) last.end++
    else ranges.push({ first: position, end: position + 1 })
  }
  return ranges
}
