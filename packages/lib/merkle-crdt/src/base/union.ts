import { yieldIfDue } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { Base, BaseReader } from './base.ts'
import {
  additionKey,
  decodeAddition,
  decodeBucket,
  encodeAddition,
  encodeHead,
  NO_VALUE,
  parseAdditionName,
  RowKind,
  tombstoneKey
} from './rows.ts'
import type { Row, ShortId } from './rows.ts'

/**
 * Turns `target` into the base of the blocks of both bases: an addition stays unless either side has revoked it. This is
 * the merge of an optimized OR-set (Bieniusa et al., 2012), with block IDs as its dots. After an interruption, discard
 * `target`.
 *
 * @throws BaseDamagedError if `other` is damaged
 */
export async function unite(target: Base, other: BaseReader, options: AbortOptions = {}): Promise<void> {
  await other.verify(options)
  if (await contains(target, other)) return
  await uniteAdditions(target, other, options)
  await uniteHeads(target, other)
  await uniteReferences(target, other, RowKind.TOMBSTONE, options)
  await uniteReferences(target, other, RowKind.GAP, options)
  // The IDs come last, because the other steps depend on which blocks each side contains.
  for await (const ids of other.looseIds(options)) await addIds(target, ids)
  for await (const buckets of other.rows(RowKind.BUCKET, options)) {
    for (const { value } of buckets) await addIds(target, decodeBucket(value))
  }
}

/** True if `target` certainly contains all blocks of `other`. */
async function contains(target: BaseReader, other: BaseReader): Promise<boolean> {
  const heads = await other.heads()
  if (heads.size === 0) return true
  return (await target.gaps()).size === 0 && (await target.filterFolded(heads.keys())).size === heads.size
}

async function uniteAdditions(target: Base, other: BaseReader, options: AbortOptions): Promise<void> {
  for await (const rows of target.rows(RowKind.ADDITION, options)) {
    await target.change({ remove: (await other.filterRevoked(rows.map(decodeAddition))).map(additionKey) })
  }
  for await (const rows of other.rows(RowKind.ADDITION, options)) {
    const additions = rows.map(decodeAddition)
    const folded = await target.filterFolded(additions.map(({ id }) => id))
    const unknown = additions.filter(({ id }) => !folded.has(id))
    const tombstones = await target.getMany(unknown.map(tombstoneKey))
    await target.change({ insert: unknown.filter((_, i) => tombstones[i] === undefined).map(encodeAddition) })
  }
}

async function uniteHeads(target: Base, other: BaseReader): Promise<void> {
  const [own, added] = await Promise.all([target.heads(), other.heads()])
  for (const id of [...own.keys(), ...(await target.filterLinked([...added.keys()]))]) added.delete(id)
  await target.change({
    remove: (await other.filterLinked([...own.keys()])).map((id) => RowKind.HEAD + id),
    insert: Array.from(added, ([id, height]) => encodeHead(id, height))
  })
}

/** Unites rows that refer to a block outside their base. Such a row stays if the block is outside both bases. */
async function uniteReferences(target: Base, other: BaseReader, kind: RowKind, options: AbortOptions): Promise<void> {
  const idOf = ({ key }: Row): string => parseAdditionName(key).id
  for await (const rows of target.rows(kind, options)) {
    const folded = await other.filterFolded(rows.map(idOf))
    await target.change({ remove: rows.filter((row) => folded.has(idOf(row))).map(({ key }) => key) })
  }
  for await (const rows of other.rows(kind, options)) {
    const folded = await target.filterFolded(rows.map(idOf))
    const insert = rows.filter((row) => !folded.has(idOf(row)))
    await target.change({ remove: insert.map(({ key }) => key), insert })
  }
}

async function addIds(target: Base, ids: readonly ShortId[]): Promise<void> {
  await yieldIfDue()
  const found = await target.hasShortIds(ids)
  const insert = ids.filter((_, i) => found[i] !== true).map((id) => ({ key: RowKind.LOOSE_ID + id, value: NO_VALUE }))
  await target.change({ insert })
}
