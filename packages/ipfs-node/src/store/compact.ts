import { inBatches } from '@ipfs-cluster/runtime'
import { ignoreUnreadable, isBucketFault } from '../errors.ts'
import type { BlockStore, Entry } from './block-store.ts'
import { scanSegment } from './scan.ts'
import type { Segment } from './segment.ts'

/** Share of a segment that removed blocks may take before it is rewritten. */
const MAX_WASTE = 1 / 8
/** Share below which a rewrite is not worth its time, even for a blocked write. */
const MIN_WASTE = 1 / 1000
/** Number of undersized objects in a bucket at which they are merged. */
const MIN_MERGE = 4
/** Limits of the blocks that are moved together. */
const MOVE_BYTES = 4 << 20
const MOVE_BLOCKS = 512

interface LiveBlock extends Entry {
  bytes: Uint8Array
}

/**
 * Frees the disk space of removed blocks: deletes empty segments, and moves the remaining blocks out of segments with
 * much waste and out of small objects. Blocks can be read and added meanwhile, but not removed.
 *
 * @param options.targetSize - also rewrites segments with little waste, but stops once all take at most this many bytes
 */
export async function compact(
  store: BlockStore,
  options: { signal?: AbortSignal; targetSize?: number } = {}
): Promise<void> {
  const { targetSize } = options
  const maxWaste = targetSize === undefined ? MAX_WASTE : MIN_WASTE
  const undersized = store.segments.undersized()
  const merged = new Set(undersized.length < MIN_MERGE ? [] : undersized)
  const wasteful = store.segments
    .all()
    .filter((segment) => !segment.needsRescan)
    .filter((segment) => segment.row.count === 0 || segment.wasted > segment.size * maxWaste || merged.has(segment))
    .sort((a, b) => a.row.live - b.row.live)
  for (const segment of wasteful) {
    options.signal?.throwIfAborted()
    const { size } = store.segments.totals()
    if (targetSize !== undefined && size <= targetSize) return
    await store.retire(segment)
    store.segments.compacting = segment
    try {
      await rewrite(store, segment)
    } finally {
      store.segments.compacting = undefined
    }
    // The loop ends if a rewrite frees nothing. The waste is an estimate, so each refused write could otherwise rewrite
    // all segments.
    if (targetSize !== undefined && store.segments.totals().size >= size) return
  }
}

async function rewrite(store: BlockStore, segment: Segment): Promise<void> {
  try {
    if (segment.row.count > 0) await moveBlocks(store, segment)
  } catch (err) {
    // The object is kept until its blocks are repaired. A health check reports it.
    if (!isBucketFault(err, 'damaged')) throw err
  }
  await store.drop(segment)
}

async function moveBlocks(store: BlockStore, segment: Segment): Promise<void> {
  await moveAll(store, scannedBlocks(store, segment))
  if (segment.row.count > 0) await moveAll(store, remainingBlocks(store, segment))
}

/** Moves blocks in batches, because the store coalesces the blocks that it gets in one turn into one write. */
async function moveAll(store: BlockStore, blocks: AsyncIterable<LiveBlock>): Promise<void> {
  const weightOf = ({ bytes }: LiveBlock): number => Math.max(bytes.length, MOVE_BYTES / MOVE_BLOCKS)
  for await (const batch of inBatches(blocks, MOVE_BYTES, weightOf))
    await Promise.all(batch.map((block) => store.move(block, block.bytes)))
  await store.flush()
}

async function* scannedBlocks(store: BlockStore, segment: Segment): AsyncGenerator<LiveBlock> {
  try {
    for await (const { multihash, offset, bytes } of scanSegment(segment)) {
      const location = store.locate(multihash)
      if (location?.segment === segment.id && location.offset === offset) yield { multihash, location, bytes }
    }
  } catch (err) {
    // The rest of a failing file is read block by block.
    if (segment.object !== undefined) throw err
  }
}

/** The blocks that the scan missed because of damage or an error. The index still stores their locations. */
async function* remainingBlocks(store: BlockStore, segment: Segment): AsyncGenerator<LiveBlock> {
  for await (const entry of store.entries()) {
    if (entry.location.segment !== segment.id) continue
    const bytes = await store.get(entry.multihash).catch(ignoreUnreadable)
    if (bytes !== undefined) yield { ...entry, bytes }
  }
}
