import type { CID } from 'multiformats/cid'
import { FingerprintSet } from '../fingerprint-set.ts'
import type { DagBlocks } from './interface.ts'
import { walk } from './walk.ts'
import type { WalkOptions } from './walk.ts'

/**
 * Bytes of the blocks that only one of two DAGs contains. Both also count blocks that occur again in a shared subtree.
 */
export interface DagDifference {
  addedBytes: number
  removedBytes: number
}

/**
 * Compares a DAG with an earlier version, at a cost that depends on their difference. The earlier one can lack blocks.
 *
 * @throws if a block is missing that only the later version contains
 */
export async function compareDags(
  blocks: DagBlocks,
  { root, base }: { root: CID; base: CID },
  options: Omit<WalkOptions, 'base' | 'seen' | 'onLink' | 'onMissing'> = {}
): Promise<DagDifference> {
  const difference = { addedBytes: 0, removedBytes: 0 }
  const added = new FingerprintSet()
  const onAdded = (cid: CID, size: number): void => {
    added.add(cid.bytes)
    difference.addedBytes += size
    options.onBlock?.(cid, size)
  }
  const onRemoved = (cid: CID, size: number): void => {
    // The first walk can mistake a moved subtree for a new one, so its size is subtracted again.
    if (added.has(cid.bytes)) difference.addedBytes -= size
    else difference.removedBytes += size
    options.onBlock?.(cid, size)
  }
  const linked = new FingerprintSet()
  linked.add(root.bytes)
  await walk(blocks, root, { ...options, base, onBlock: onAdded, onLink: (cid) => linked.add(cid.bytes) })

  // Which moved subtrees a walk skips depends on timing, so the second must skip the same ones as the first.
  const isSkipped = (cid: Uint8Array): boolean => linked.has(cid) && !added.has(cid)
  const visited = new FingerprintSet()
  const seen = {
    has: (cid: Uint8Array) => isSkipped(cid) || visited.has(cid),
    add: (cid: Uint8Array) => !isSkipped(cid) && visited.add(cid)
  }
  const onMissing = (): void => options.signal?.throwIfAborted()
  await walk(blocks, base, { ...options, seen, onBlock: onRemoved, onMissing })
  return difference
}
