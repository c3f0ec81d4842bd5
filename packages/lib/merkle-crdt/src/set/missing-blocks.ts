import type { Datastore } from '@ipfs-cluster/datastore'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { BlockId } from '../blocks/block-id.ts'
import { readBlock } from '../blocks/delta-block.ts'
import type { DeltaBlock } from '../blocks/delta-block.ts'
import type { Replica } from './replica.ts'

/**
 * Records as missing every block that is linked by a merged block but not merged itself. Scans the stored blocks in key
 * order instead of walking the DAG, so memory use does not depend on its size.
 */
export async function findMissingBlocks(
  replica: Replica,
  datastore: Datastore,
  options: AbortOptions = {}
): Promise<void> {
  for await (const chunk of datastore.entries({ prefix: replica.keys.blocks }, options)) {
    await recordMissing(
      chunk.flatMap(({ value }) => decodeIfIntact(value)),
      replica
    )
  }
  await replica.endRepair()
}

/** Damaged blocks are skipped: they are fetched again. */
function decodeIfIntact(bytes: Uint8Array): DeltaBlock[] {
  try {
    return [readBlock(bytes)]
  } catch {
    return []
  }
}

async function recordMissing(blocks: readonly DeltaBlock[], replica: Replica): Promise<void> {
  if ((await gapsBelow(blocks, replica)).size === 0) return
  await replica.update(async (tx) => {
    // The gaps are checked again, because a merge or a join can have closed them.
    for (const [{ id, cid, delta }, missing] of await gapsBelow(blocks, replica)) {
      // A Go peer that was killed during a sync leaves blocks that no head leads to. Making this one a head keeps it
      // reachable; the next change of this peer joins the heads.
      tx.heads.set({ id, cid, height: delta.priority })
      for (const link of missing) tx.addMissing(link)
    }
  })
}

async function gapsBelow(blocks: readonly DeltaBlock[], replica: Replica): Promise<Map<DeltaBlock, BlockId[]>> {
  const ids = [...new Set(blocks.flatMap(({ id, links }) => [id, ...links]))]
  const merged = await replica.filterMerged(ids)
  const gaps = new Map<DeltaBlock, BlockId[]>()
  for (const block of blocks) {
    const missing = block.links.filter((id) => !merged.has(id) && !replica.isMissing(id) && !replica.skipped.has(id))
    if (missing.length > 0 && merged.has(block.id)) gaps.set(block, missing)
  }
  return gaps
}
