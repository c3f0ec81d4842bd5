import type { DatastoreReader } from '@ipfs-cluster/datastore'
import type { BlockId } from '../blocks/block-id.ts'
import { readIntactBlock } from '../blocks/delta-block.ts'
import type { DeltaBlock } from '../blocks/delta-block.ts'
import { applyForeignBlocks } from './apply.ts'
import type { MergeState } from './apply.ts'
import type { Heads } from './heads.ts'
import type { CrdtKeys } from './keys.ts'
import type { Transaction } from './transaction.ts'

/** Only blocks within this many heights of the highest head can be orphans. */
const DEPTH = 1000

/** Maximum number of blocks in that range; a wider DAG is not searched. */
const MAX_BLOCKS = 100_000

/**
 * Recent blocks that are neither heads nor linked by another block.
 *
 * A Go peer leaves such blocks when it is stopped during a change. It stores the block, its effect and the
 * head separately; without the head no other replica ever receives the change, which may be part of the Go peer's own
 * set.
 */
export async function findOrphans(store: DatastoreReader, keys: CrdtKeys, heads: Heads): Promise<DeltaBlock[]> {
  const recent = new Set<BlockId>()
  const linked = new Set<BlockId>()
  for await (const block of storedBlocks(store, keys)) {
    if (block.delta.priority <= heads.maxHeight - DEPTH) continue
    recent.add(block.id)
    for (const link of block.links) linked.add(link)
    if (recent.size > MAX_BLOCKS) return []
  }
  const orphans = recent.difference(linked).difference(new Set(heads.ids()))
  const found = await store.getMany(Array.from(orphans, (id) => keys.blocks + id))
  return [...orphans].flatMap((id, i) => readIntactBlock(id, found[i] ?? new Uint8Array(0)) ?? [])
}

async function* storedBlocks(store: DatastoreReader, keys: CrdtKeys): AsyncGenerator<DeltaBlock, void, undefined> {
  for await (const chunk of store.entries({ prefix: keys.blocks })) {
    for (const { key, value } of chunk) {
      const block = readIntactBlock(key.slice(keys.blocks.length), value)
      if (block !== undefined) yield block
    }
  }
}

/** Makes orphans heads, and merges their deltas unless they are merged already. */
export async function mergeOrphans(tx: Transaction, orphans: readonly DeltaBlock[], known: MergeState): Promise<void> {
  await applyForeignBlocks(tx, orphans, known)
  for (const { id, cid, delta, links } of orphans) {
    for (const link of links) tx.heads.delete(link)
    tx.heads.set({ id, cid, height: delta.priority })
  }
}
