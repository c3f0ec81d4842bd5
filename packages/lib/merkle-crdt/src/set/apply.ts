import type { Write } from '@ipfs-cluster/datastore'
import type { BlockId } from '../blocks/block-id.ts'
import type { DeltaBlock } from '../blocks/delta-block.ts'
import type { Delta } from '../blocks/delta.ts'
import { mergeDelta } from './merge.ts'
import type { Merge, SetView } from './merge.ts'
import type { Transaction } from './transaction.ts'

/** Merge state of blocks. */
export interface MergeState {
  /** The given blocks whose deltas are part of the set. */
  filterMerged(ids: readonly BlockId[]): Promise<ReadonlySet<BlockId>>
  /** True if a merged block links this one, which is not merged itself. */
  isMissing(id: BlockId): boolean
  /** See {@link ReplicaInit.onMerge}. */
  onMerge(delta: Delta, merge: Merge, before: SetView): Promise<readonly Write[]>
}

/** Puts a block made on this replica on top of the heads. */
export async function applyOwnBlock(tx: Transaction, block: DeltaBlock): Promise<void> {
  tx.addBlock(block, await mergeDelta(block.delta, block.id, tx, { fresh: true }))
  for (const link of block.links) tx.heads.delete(link)
  tx.heads.set({ id: block.id, cid: block.cid, height: block.delta.priority })
}

/** Merges blocks of another replica, in any order; see {@link applyForeignBlock}. */
export async function applyForeignBlocks(
  tx: Transaction,
  blocks: readonly DeltaBlock[],
  state: MergeState
): Promise<void> {
  const ids = [...new Set(blocks.flatMap(({ id, links }) => [id, ...links]))]
  const merged = await state.filterMerged(ids)
  for (const block of blocks) await applyForeignBlock(tx, block, merged, state)
}

/**
 * Merges a block of another replica, if it is not part of the set yet. It becomes a head unless a merged block links
 * it; the blocks it links are heads no more, and are missing if they are not merged.
 *
 * The Go release makes an announced block a head only once the sync from it has reached known blocks. Here it becomes
 * one at once: with the list of missing blocks, written in the same batch, the store always records which blocks remain
 * to be fetched. When nothing is missing, the heads are the same.
 */
async function applyForeignBlock(
  tx: Transaction,
  block: DeltaBlock,
  merged: ReadonlySet<BlockId>,
  state: MergeState
): Promise<void> {
  if (merged.has(block.id) || tx.blocks.has(block.id)) return
  const isLinked = state.isMissing(block.id) || tx.foundMissing.has(block.id)
  const merge = await mergeDelta(block.delta, block.id, tx)
  tx.addWrites(await state.onMerge(block.delta, merge, tx))
  tx.addBlock(block, merge)
  if (!isLinked) tx.heads.set({ id: block.id, cid: block.cid, height: block.delta.priority })
  for (const link of block.links) {
    tx.heads.delete(link)
    if (!merged.has(link) && !tx.blocks.has(link) && !state.isMissing(link)) tx.addMissing(link)
  }
}
