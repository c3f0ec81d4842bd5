import { timeSliced } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { BlockId } from '../blocks/block-id.ts'
import type { DeltaBlock } from '../blocks/delta-block.ts'
import { MAX_LOADED_DELTA_SIZE, MAX_MERGED_BLOCKS } from '../defaults.ts'
import { forEachSliced } from './base.ts'
import type { Base, BaseChanges } from './base.ts'
import {
  additionKey,
  bucketKey,
  decodeBucket,
  encodeAddition,
  encodeBucket,
  encodeHead,
  isBlockId,
  NO_VALUE,
  RowKind,
  shortIdOf,
  tombstoneKey
} from './rows.ts'
import type { Addition, Row } from './rows.ts'

/** Share of the IDs that may be loose. Packing rewrites most buckets, so this bounds the bytes written per block. */
const MAX_LOOSE_SHARE = 1 / 32

/**
 * Folds blocks, and all blocks below them, into a base. Walks the DAG from the top, so that each block is read once and
 * most revoked additions are never written. The base is valid after each write, and its gaps resume the walk.
 *
 * @param read - returns undefined for a block that is not merged or not intact; it remains a gap
 * @returns number of folded blocks
 */
export async function foldFrom(
  base: Base,
  heads: readonly BlockId[],
  read: (id: BlockId) => Promise<DeltaBlock | undefined>,
  { signal }: AbortOptions = {}
): Promise<number> {
  const frontier = new Set([...(await base.gaps()), ...heads])
  const batch = new Map<BlockId, DeltaBlock>()
  let size = 0
  let count = 0
  for (const id of frontier) {
    signal?.throwIfAborted()
    frontier.delete(id)
    if (batch.has(id) || (await base.filterFolded([id])).has(id)) continue
    const block = await read(id)
    if (block === undefined) continue
    for (const link of block.links) frontier.add(link)
    batch.set(id, block)
    count++
    size += block.bytes.length
    if (batch.size < MAX_MERGED_BLOCKS && size < MAX_LOADED_DELTA_SIZE) continue
    await foldBlocks(base, batch)
    batch.clear()
    size = 0
  }
  await foldBlocks(base, batch)
  return count
}

/** Moves loose IDs to their buckets if there are enough of them. */
export async function packIds(base: Base, options: AbortOptions = {}): Promise<void> {
  let loose = 0
  for await (const ids of base.looseIds(options)) loose += ids.length
  if (loose <= (await base.manifest()).blocks * MAX_LOOSE_SHARE) return
  for await (const batch of base.looseIds(options)) {
    const groups = [...Map.groupBy(batch, bucketKey)]
    const buckets = await base.getMany(groups.map(([key]) => key))
    const insert: Row[] = []
    for (const [i, [key, ids]] of groups.entries()) {
      insert.push({
        key,
        value: await timeSliced(() => encodeBucket([...decodeBucket(buckets[i] ?? NO_VALUE), ...ids]))
      })
    }
    await base.change({
      remove: [...batch.map((id) => RowKind.LOOSE_ID + id), ...insert.map(({ key }) => key)],
      insert
    })
  }
}

/** Adds blocks that are not in the base, atomically. */
async function foldBlocks(base: Base, blocks: ReadonlyMap<BlockId, DeltaBlock>): Promise<void> {
  if (blocks.size === 0) return
  const changes = [await setChanges(base, blocks), await dagChanges(base, blocks)]
  await base.change({
    remove: changes.flatMap(({ remove }) => remove),
    insert: changes.flatMap(({ insert }) => insert)
  })
}

async function setChanges(base: Base, blocks: ReadonlyMap<BlockId, DeltaBlock>): Promise<Required<BaseChanges>> {
  const tombstones = [...blocks.values()].flatMap(({ delta }) => delta.tombstones).filter(({ id }) => isBlockId(id))
  const revoked = new Map(tombstones.map((tombstone) => [tombstoneKey(tombstone), tombstone]))
  const outside = [...revoked].filter(([, { id }]) => !blocks.has(id))
  const folded = await base.filterFolded(outside.map(([, { id }]) => id))
  const remove = outside.map(([key, tombstone]) => (folded.has(tombstone.id) ? additionKey(tombstone) : key))
  const insert = outside.filter(([, { id }]) => !folded.has(id)).map(([key]): Row => ({ key, value: NO_VALUE }))

  const additions = await timeSliced(() => [...blocks.values()].flatMap(additionsOf))
  const pending = await timeSliced(() => base.getMany(additions.map(tombstoneKey)))
  await forEachSliced(additions, (addition, i) => {
    if (pending[i] !== undefined) remove.push(tombstoneKey(addition))
    else if (!revoked.has(tombstoneKey(addition))) insert.push(encodeAddition(addition))
  })
  return { remove, insert }
}

async function dagChanges(base: Base, blocks: ReadonlyMap<BlockId, DeltaBlock>): Promise<Required<BaseChanges>> {
  const links = new Set([...blocks.values()].flatMap((block) => block.links))
  const outside = links.difference(blocks)
  const folded = await base.filterFolded(outside)
  const remove = [...outside].map((id) => (folded.has(id) ? RowKind.HEAD : RowKind.GAP) + id)
  const insert = [...outside.difference(folded)].map((id): Row => ({ key: RowKind.GAP + id, value: NO_VALUE }))
  const gaps = await base.getMany([...blocks.keys()].map((id) => RowKind.GAP + id))
  for (const [i, { id, delta }] of [...blocks.values()].entries()) {
    insert.push({ key: RowKind.LOOSE_ID + shortIdOf(id), value: NO_VALUE })
    if (gaps[i] !== undefined) remove.push(RowKind.GAP + id)
    else if (!links.has(id)) insert.push(encodeHead(id, delta.priority))
  }
  return { remove, insert }
}

/** Lists the additions of a block. If several elements share a key, the last one counts, as in a merge. */
function additionsOf({ id, delta: { elements, priority } }: DeltaBlock): Addition[] {
  return [...new Map(elements.map(({ key, value }) => [key, { key, id, value, priority }])).values()]
}
