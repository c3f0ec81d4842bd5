import type { DatastoreReader } from '@ipfs-cluster/datastore'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { BaseDamagedError, BaseReader } from '../base/base.ts'
import { decodeAddition, encodeAddition, heightOf, isWellFormed, nameOf, RowKind } from '../base/rows.ts'
import type { Addition } from '../base/rows.ts'
import type { BlockId } from '../blocks/block-id.ts'
import { readRoot } from '../set/bases.ts'
import type { Change } from '../set/changes.ts'
import { liveIds } from '../set/merge.ts'
import { isPrunedVersion } from '../set/version.ts'
import type { Writer } from '../set/writer.ts'
import { addUnmerged, beginJoin, completeJoin, expectHeads } from './join.ts'
import type { HistoryTarget } from './join.ts'

/**
 * Imports the base of a damaged store, after its blocks. A base with any damage is never joined, because a lost addition
 * would count as removed on every replica. Its intact additions are added without their blocks, so that the blocks or the
 * base of another replica can still revoke them.
 *
 * @param options - `keepsAdditions`: false to drop a damaged base completely
 * @returns false if the base is damaged
 */
export async function importBase(
  target: HistoryTarget,
  store: DatastoreReader,
  { keepsAdditions, ...options }: AbortOptions & { keepsAdditions: boolean }
): Promise<boolean> {
  const { keys } = target.replica
  const baseIn = (slot: number | 'salvaged'): BaseReader => new BaseReader(store, keys.base(slot))
  const root = await readRoot(store, keys)
  const version = await store.get(keys.version)
  // The entries `root` and `version` can each be lost or outdated, so neither decides alone whether the base is needed.
  const hasLostState = root === undefined && version === undefined && !target.replica.isComplete
  const hasNoBlocks = target.replica.heads.size === 0
  const isNeeded = root?.isPruned === true || isPrunedVersion(version) || hasLostState || hasNoBlocks
  let isIntact = true
  const salvage = async (base: BaseReader): Promise<void> => {
    if (keepsAdditions) await salvageAdditions(target, base, options)
  }
  const slot = root?.slot ?? 0
  for (const base of isNeeded ? [baseIn(slot), baseIn(1 - slot)] : []) {
    if ((await base.lastKey()) === undefined) continue
    // Without the root, either slot can hold a partial transfer, whose rows match its stored manifest, so a join needs
    // the root.
    if (root !== undefined && isIntact && (await joinIfIntact(target, baseIn(slot), options))) break
    isIntact = false
    await salvage(base)
  }
  await salvage(baseIn('salvaged'))
  return isIntact
}

/**
 * Adds the salvaged entries that no other replica has supplied as new changes, so that they are replicated again. Call it
 * when no block is missing.
 *
 * @returns number of such entries
 */
export async function republishSalvaged(
  { replica, hooks }: HistoryTarget,
  writer: Pick<Writer, 'commit'>,
  options: AbortOptions = {}
): Promise<number> {
  const { salvaged } = replica.bases
  let count = 0
  for await (const rows of salvaged.rows(RowKind.ADDITION, options)) {
    const additions = rows.map(decodeAddition)
    await writer.commit(async (set) => {
      const merged = await replica.filterMerged(additions.map(({ id }) => id))
      const lost = additions.filter(({ id }) => !merged.has(id))
      const histories = await set.histories(lost.map(({ key }) => key))
      const keys = [...new Set(lost.filter(({ id }, i) => liveIds(histories[i]).includes(id)).map(({ key }) => key))]
      const values = await set.values(keys)
      count += keys.length
      // The old additions are revoked, because other replicas lack them and so could never remove the key here.
      return keys.flatMap((key, i): Change[] =>
        values[i] === undefined
          ? []
          : [
              { type: 'delete', key },
              { type: 'put', key, value: hooks?.onRepublish?.(values[i]) ?? values[i] }
            ]
      )
    })
    await salvaged.change({ remove: rows.map(({ key }) => key) })
  }
  return count
}

async function joinIfIntact(target: HistoryTarget, base: BaseReader, options: AbortOptions): Promise<boolean> {
  const { bases } = target.replica
  await bases.clearStaged()
  try {
    for await (const insert of base.verifiedRows(options)) await bases.staged.change({ insert })
    if ((await bases.staged.lastKey()) === undefined) return false
  } catch (err) {
    if (!(err instanceof BaseDamagedError)) throw err
    await bases.clearStaged()
    return false
  }
  await beginJoin(target, options)
  await completeJoin(target, options)
  await bases.clearStaged()
  return true
}

async function salvageAdditions(target: HistoryTarget, base: BaseReader, options: AbortOptions): Promise<void> {
  const { replica } = target
  let highest: Addition | undefined
  for await (const rows of base.rows(RowKind.ADDITION, options)) {
    const additions = rows.filter(isWellFormed).map(decodeAddition)
    const merged = await replica.filterMerged(additions.map(({ id }) => id))
    const lost = additions.filter(({ id }) => !merged.has(id))
    const insert = lost.map(encodeAddition)
    await replica.bases.salvaged.change({ remove: insert.map(({ key }) => key), insert })
    await addUnmerged(target, lost, true)
    for (const addition of lost) if (addition.priority >= (highest?.priority ?? 0)) highest = addition
  }
  const rows = (await Array.fromAsync(base.rows(RowKind.HEAD, options))).flat().filter(isWellFormed)
  const heads = new Map<BlockId, number>(rows.map((row) => [nameOf(row), heightOf(row)]))
  if (highest !== undefined) heads.set(highest.id, highest.priority)
  await replica.update((tx) => expectHeads(tx, heads, replica))
}
