import { liveKeys } from '@ipfs-cluster/datastore'
import type { Write } from '@ipfs-cluster/datastore'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { NO_VALUE } from '../base/rows.ts'
import { cidOfBlockId } from '../blocks/block-id.ts'
import type { DeltaBlock } from '../blocks/delta-block.ts'
import { MAX_CIDS } from '../defaults.ts'
import type { RangeRequest } from '../sync/interface.ts'
import { sweepTombstones } from './join.ts'
import type { HistoryTarget } from './join.ts'

/** The prefixes with which a block ID can start. */
const ID_PREFIXES = Array.from('ABCDEFGHIJKLMNOP', (digit) => `CIQ${digit}`)

/** Bytes of blocks on disk below which LevelDB's own compaction is enough. */
const MIN_RECLAIMED_SIZE = 2 ** 20

/**
 * Deletes the blocks that are in the base, and frees their disk space.
 *
 * @returns number of deleted blocks
 * @throws BaseDamagedError before anything is deleted
 */
export async function pruneBlocks(target: HistoryTarget, options: AbortOptions = {}): Promise<number> {
  const { replica, datastore } = target
  const { keys, bases } = replica
  let count = 0
  for await (const markers of liveKeys(datastore, { prefix: keys.processed, lt: keys.blocks }, options)) {
    const folded = await bases.active.filterFolded(markers.map((key) => key.slice(keys.processed.length)))
    if (folded.size === 0) continue
    if (count === 0) {
      await bases.active.verify(options)
      // This write also syncs the folded rows, which must reach the disk before the deletions.
      await replica.update(async (tx) => tx.addTransition(bases.setPruned(true)), { sync: true })
    }
    const deleted = [...folded].flatMap((id) => [keys.blocks + id, keys.processedBlock(id)])
    await datastore.batch(deleted.map((key): Write => ({ type: 'del', key })))
    count += folded.size
  }
  if (count === 0) return 0
  await sweepTombstones(target, options)
  await reclaim(target, count, options)
  return count
}

/** Frees disk space in steps, because a shutdown or a join must wait for the current step. */
async function reclaim(
  { replica, datastore }: HistoryTarget,
  deleted: number,
  { signal }: AbortOptions
): Promise<void> {
  const { blocks, processed } = replica.keys
  if ((await datastore.approximateSize({ prefix: processed })) < MIN_RECLAIMED_SIZE) return
  // Removed entries leave dead data in all ranges. A rewrite of the whole store pays off if they outnumber the live ones.
  const last = deleted > replica.size ? {} : { prefix: processed, lt: blocks }
  for (const range of [...ID_PREFIXES.map((start) => ({ prefix: blocks + start })), last]) {
    signal?.throwIfAborted()
    await datastore.reclaim?.(range)
  }
}

/**
 * Stores the deleted blocks of the base again.
 *
 * @param fetch - gets a range from a replica that stores all blocks
 * @returns false if that replica did not provide all of them
 */
export async function restoreBlocks(
  { replica, datastore }: HistoryTarget,
  fetch: (request: RangeRequest) => AsyncIterable<readonly DeltaBlock[]>
): Promise<boolean> {
  const { keys, bases } = replica
  let frontier = new Set((await bases.active.heads()).keys())
  for (let hasProgressed = true; frontier.size > 0;) {
    if (!hasProgressed) return false
    hasProgressed = false
    for await (const blocks of fetch({ wanted: [...frontier].slice(0, MAX_CIDS).map(cidOfBlockId), known: [] })) {
      const folded = await bases.active.filterFolded(blocks.map(({ id }) => id))
      const writes: Write[] = []
      for (const { id, links, bytes } of blocks) {
        if (!frontier.delete(id)) return false
        hasProgressed = true
        for (const link of links) frontier.add(link)
        if (!folded.has(id)) continue
        writes.push({ type: 'put', key: keys.blocks + id, value: bytes })
        writes.push({ type: 'put', key: keys.processedBlock(id), value: NO_VALUE })
      }
      await datastore.batch(writes)
    }
    // A gap can be lost on all replicas.
    frontier = await bases.active.filterFolded(frontier)
  }
  await replica.update(async (tx) => tx.addTransition(bases.setPruned(false)), { sync: true })
  return true
}
