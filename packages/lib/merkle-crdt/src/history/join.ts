import { liveKeys } from '@ipfs-cluster/datastore'
import type { Datastore, DatastoreReader, Write } from '@ipfs-cluster/datastore'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { BaseReader } from '../base/base.ts'
import { decodeAddition, nameOf, parseAdditionName, RowKind } from '../base/rows.ts'
import type { Addition } from '../base/rows.ts'
import { unite } from '../base/union.ts'
import { cidOfBlockId } from '../blocks/block-id.ts'
import type { BlockId } from '../blocks/block-id.ts'
import type { Element, Tombstone } from '../blocks/delta.ts'
import type { SetHooks } from '../interface.ts'
import { mergeAdditions, mergeTombstones } from '../set/merge.ts'
import type { Replica } from '../set/replica.ts'
import type { Transaction } from '../set/transaction.ts'

/** A replica whose history is changed. */
export interface HistoryTarget {
  readonly replica: Replica
  readonly datastore: Datastore
  readonly hooks?: SetHooks | undefined
}

/** Numbers of keys that a join added to the set and removed from it. */
export interface JoinResult {
  added: number
  removed: number
}

/**
 * Commits the replica to the staged base, which must be complete. Until {@link completeJoin} succeeds, also after a
 * restart, the replica may make changes but must neither merge nor fold blocks.
 */
export async function beginJoin({ replica, datastore }: HistoryTarget, options: AbortOptions = {}): Promise<void> {
  const { bases, keys } = replica
  // The union changes the staged rows, so the transfer cannot be resumed from here on.
  await datastore.delete(keys.transfer)
  await unite(bases.staged, bases.active, options)
  const heads = await bases.staged.heads()
  await replica.update(
    async (tx) => {
      await expectHeads(tx, heads, replica)
      tx.addTransition(bases.beginJoin())
    },
    { sync: true }
  )
}

/**
 * Applies the staged base to the set, with the same result as merging its blocks. Each step is a short transaction and
 * can be repeated.
 *
 * @throws BaseDamagedError before anything is removed
 */
export async function completeJoin(target: HistoryTarget, options: AbortOptions = {}): Promise<JoinResult> {
  const { replica, datastore } = target
  const base = replica.bases.staged
  const isPartial = (await base.gaps()).size > 0
  const result = { added: 0, removed: 0 }
  {
    await using before = datastore.snapshot()
    // Additions are applied first, so that a key that was removed and added again is never absent.
    for await (const rows of base.verifiedRows(options)) {
      const additions = rows.filter(({ key }) => key.startsWith(RowKind.ADDITION)).map(decodeAddition)
      result.added += await addUnmerged(target, additions, isPartial)
    }
    for await (const tombstones of revocations(base, before, replica, options)) {
      result.removed += await revoke(target, tombstones, isPartial)
    }
  }
  await replica.update((tx) => activate(tx, base, replica), { sync: true })
  return result
}

/**
 * Makes blocks heads before they are merged. Later changes of this replica are then higher than the additions below
 * these blocks, and the replica counts as incomplete.
 */
export async function expectHeads(
  tx: Transaction,
  heights: ReadonlyMap<BlockId, number>,
  replica: Replica
): Promise<void> {
  const merged = await replica.filterMerged([...heights.keys()])
  for (const [id, height] of heights) {
    if (merged.has(id) || replica.isMissing(id)) continue
    tx.heads.set({ id, cid: cidOfBlockId(id), height })
    tx.addMissing(id)
  }
}

/**
 * Adds the additions whose block is not merged, unless they are revoked. The blocks still count as not merged, so a
 * removal leaves a tombstone, and a repeated call does not undo it.
 *
 * @returns number of new keys
 */
export async function addUnmerged(
  target: HistoryTarget,
  additions: readonly Addition[],
  isPartial: boolean
): Promise<number> {
  const { replica } = target
  if (additions.length === 0) return 0
  return replica.update(async (tx) => {
    const merged = await replica.filterMerged([...new Set(additions.map(({ id }) => id))])
    const unknown = additions.filter(({ id }) => !merged.has(id))
    const revoked = await tx.areTombstoned(unknown)
    const live = unknown.filter((_, i) => revoked[i] !== true)
    const changes = await mergeAdditions(live, tx)
    tx.addMarkers({ elements: live, changes })
    tx.addWrites(await hookWrites(target, tx, live, isPartial))
    return changes.filter(({ existed }) => !existed).length
  })
}

/** Deletes the tombstones of folded blocks together with their additions, which cannot be merged again. */
export async function sweepTombstones({ replica, datastore }: HistoryTarget, options: AbortOptions): Promise<void> {
  const { keys, bases } = replica
  for await (const tombstones of markers(datastore, keys.tombstones, options)) {
    const folded = await bases.active.filterFolded(tombstones.map(({ id }) => id))
    const writes = tombstones
      .filter(({ id }) => folded.has(id))
      .flatMap(({ key, id }) => [keys.element(key, id), keys.tombstone(key, id)])
      .map((key): Write => ({ type: 'del', key }))
    await replica.update(async (tx) => tx.addWrites(writes))
  }
}

/** Additions in the set that the base revokes, then its tombstones for blocks that may still arrive. */
async function* revocations(
  base: BaseReader,
  store: DatastoreReader,
  { keys }: Replica,
  options: AbortOptions
): AsyncGenerator<Tombstone[]> {
  for await (const additions of markers(store, keys.elements, options)) yield await base.filterRevoked(additions)
  for await (const rows of base.rows(RowKind.TOMBSTONE, options)) yield rows.map(nameOf).map(parseAdditionName)
}

/** @returns number of removed keys */
async function revoke(target: HistoryTarget, tombstones: readonly Tombstone[], isPartial: boolean): Promise<number> {
  if (tombstones.length === 0) return 0
  return target.replica.update(async (tx) => {
    const changes = await mergeTombstones(tombstones, tx)
    tx.addMarkers({ tombstones, changes })
    tx.addWrites(await hookWrites(target, tx, tombstones, isPartial))
    return changes.filter(({ winner }) => winner === undefined).length
  })
}

/** From this write on, all blocks of the base count as merged. */
async function activate(tx: Transaction, base: BaseReader, replica: Replica): Promise<void> {
  for (const id of await base.filterLinked(tx.heads.ids())) tx.heads.delete(id)
  tx.forgetMissing(await base.filterFolded(replica.missing))
  const gaps = (await base.gaps()).difference(replica.skipped)
  for (const id of gaps.difference(await replica.filterMerged([...gaps]))) tx.addMissing(id)
  tx.addTransition(replica.bases.endJoin())
}

async function hookWrites(
  { hooks }: HistoryTarget,
  tx: Transaction,
  changed: readonly Tombstone[],
  isPartial: boolean
): Promise<readonly Write[]> {
  if (hooks?.onJoin === undefined) return []
  const keys = [...new Set(changed.map(({ key }) => key))]
  const values = await tx.values(keys)
  const entries = keys.flatMap((key, i): Element | [] => (values[i] === undefined ? [] : { key, value: values[i] }))
  return hooks.onJoin(entries, isPartial)
}

async function* markers(store: DatastoreReader, prefix: string, options: AbortOptions): AsyncGenerator<Tombstone[]> {
  for await (const keys of liveKeys(store, { prefix }, options)) {
    yield keys.map((key) => parseAdditionName(key.slice(prefix.length)))
  }
}
