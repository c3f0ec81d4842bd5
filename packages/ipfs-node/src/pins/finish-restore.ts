import type { AbortOptions } from '@libp2p/interface'
import type { SettledPins } from '../bucket/interface.ts'
import type { Repo } from '../repo/repo.ts'
import type { BlockStore } from '../store/block-store.ts'
import { LOST_PREFIX } from '../store/rows.ts'
import type { Pins } from './pins.ts'

export interface FinishRestoreComponents {
  repo: Repo
  store: BlockStore
  pins: Pins
  settledPins: SettledPins
  log: (message: string) => void
}

/**
 * Resumes garbage collection when all pins are back. An empty, unrelated or equally old pinset is fully replicated too,
 * so at least one pin must predate the restore, and its root must be among the blocks that the index lacked.
 */
export async function finishRestore(
  { repo, store, pins, settledPins, log }: FinishRestoreComponents,
  options: AbortOptions
): Promise<void> {
  const restore = await repo.restored.read()
  // Pins count as complete until the lost blocks are processed, so the restore cannot finish before that.
  if (restore === undefined || (await repo.database.count(LOST_PREFIX)) > 0) return
  const isRelated = (await settledPins(restore.at, options)).some(({ multihash }) => {
    const location = store.locate(multihash.bytes)
    return location !== undefined && location.offset >= (restore.unknown.get(location.segment) ?? Infinity)
  })
  if (!isRelated) return
  // An older index lists pins that were removed and collected since. They would abort every collection, so incomplete
  // pins are removed.
  for (const mode of ['recursive', 'direct'] as const) {
    for await (const { cid, isIncomplete } of pins.list(mode)) {
      if (!isIncomplete || (await pins.find(cid, mode))?.isIncomplete !== true) continue
      await pins.remove(cid, { recursive: true })
      log(`removed the pin ${cid.toString()}: it lacks blocks, and the cluster has not pinned it again`)
    }
  }
  await repo.restored.clear()
  log('all pins are back after the restore: garbage collection resumes')
}
