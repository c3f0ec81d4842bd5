/** Migrates a repo of the mains up to fe4d6e92, which had no stamp. The stamp is written last, and ends the migration. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { objectSizes, resetIndex } from '../repo/reset-index.ts'
import type { ResetIndexComponents } from '../repo/reset-index.ts'
import { ignoreMissing, namesIn, writeDurably } from '../store/files.ts'
import { PIN_PREFIX, SEGMENT_PREFIX, STAMP_KEY } from '../store/rows.ts'
import { segmentSizes } from '../store/segments.ts'

/**
 * Converts the file `restored` from a list of object names. All objects then count as restored, because their names do
 * not show their segments.
 */
export async function convertRestoreMarker(path: string, objectsPath: string): Promise<void> {
  const file = join(path, 'restored')
  if (!/^\d{8}/.test((await readFile(file, 'utf8').catch(ignoreMissing)) ?? '')) return
  await writeDurably(file, JSON.stringify(Array.from((await objectSizes(objectsPath)).keys(), (id) => [id, 0])))
}

/**
 * Has the blocks indexed again, because their rows lack the leaf flag and the checksum. The index has kept its pins, so
 * garbage collection is suspended only if it was before: while a damaged index lay beside it.
 *
 * @returns false, and changes nothing, unless the repo is of that age
 */
export async function reindexUnstamped(repo: ResetIndexComponents & { path: string }): Promise<boolean> {
  const { path, database, restored, blocksPath, objectsPath } = repo
  if (database.get(STAMP_KEY) !== undefined || (await namesIn(blocksPath)).includes('stamp')) return false
  // An empty index may have been lost. The pins show its age after an interrupted run has deleted the segments.
  if ((await database.count(SEGMENT_PREFIX)) + (await database.count(PIN_PREFIX)) === 0) return false
  if ((await namesIn(path)).some((name) => name.startsWith('index.damaged-'))) {
    const sizes = [...(await segmentSizes(blocksPath)), ...(await objectSizes(objectsPath))]
    await restored.add(new Map(sizes.map(([id]) => [id, 0])))
  }
  await resetIndex({ database, blocksPath, objectsPath, restored: { add: async () => {} } })
  return true
}
