/** Keeps an upload from storing the gaps of an unfinished restore (docs/reference/aliases.md#unfinished-restores). */
import { cidToText, tryParseCid } from '@ipfs-cluster/api'
import type { Alias } from '@ipfs-cluster/api'
import { refusal } from '../errors.ts'
import type { Remedy, RemedyRestore, SnapshotError } from '../errors.ts'
import { includesDirectory } from '../files/walk.ts'
import type { Filters } from '../files/walk.ts'
import { newestComplete } from '../tree/incomplete.ts'
import { isSameAlias } from '../trust/record.ts'
import type { RecordStore } from './record-store.ts'
import { isWaived, locateUnfinished, pathBelow, readUnfinished, realPath, updateUnfinished } from './unfinished.ts'
import type { Unfinished } from './unfinished.ts'

export interface Job {
  /** The restore that would update the sources from the alias of the job. */
  readonly restore: RemedyRestore
  readonly described: Alias | undefined
  /** The paths of the sources. */
  readonly paths: readonly string[]
  readonly filters: Filters
}

/** A source that is the directory of a mark, contains it, or is inside it. */
interface Overlap {
  readonly source: string
  readonly directory: string
}

/** @throws SnapshotError `ERR_UNMERGED` if the job would read the directory of an unfinished restore */
export async function checkFinished(store: RecordStore, job: Job): Promise<void> {
  for (const mark of (await readUnfinished(store)).toReversed()) {
    const [overlap] = overlapsOf(mark, job)
    if (overlap !== undefined) throw refusalOf(mark, overlap.directory, job)
  }
}

/**
 * Gives up the restores that a forced upload has stored as they are. A mark stays for the other jobs, unless this one
 * has the very same directory.
 */
export async function giveUpUnfinished(store: RecordStore, job: Job): Promise<void> {
  if ((await readUnfinished(store)).length === 0) return
  await updateUnfinished(store, (marks) =>
    marks.flatMap((mark) => {
      const overlaps = overlapsOf(mark, job)
      if (overlaps.some(({ source, directory }) => source === directory)) return []
      if (overlaps.length === 0) return mark
      return { ...mark, waivedFor: [...(mark.waivedFor ?? []), ...overlaps.map(({ source }) => source)] }
    })
  )
}

function overlapsOf(mark: Unfinished, job: Job): Overlap[] {
  // A restore that has written nothing leaves its directory as it was, which matters only to the same content.
  if (mark.stage === 'requested' && !isOfAlias(mark, job)) return []
  return job.paths.flatMap((path) => {
    const source = realPath(path)
    const directory = isWaived(mark, source) ? undefined : locateUnfinished(mark, source)
    if (directory === undefined) return []
    return includesDirectory(path, pathBelow(source, directory) ?? '', job.filters) ? { source, directory } : []
  })
}

function isOfAlias({ alias, cid }: Unfinished, { restore, described }: Job): boolean {
  return isSameAlias(alias, restore.alias) || described?.versions.some((each) => cidToText(each.cid) === cid) === true
}

function refusalOf(mark: Unfinished, target: string, job: Job): SnapshotError {
  const own = isOfAlias(mark, job) ? job.restore : undefined
  const common = {
    target,
    ...(mark.path !== '' && { path: mark.path.split('/') }),
    archive: mark.archive || own?.archive === true,
    encrypt: mark.encrypt || own?.encrypt === true,
    ...(mark.isRaw === true && { isRaw: true }),
    keyFile: own?.keyFile
  }
  const giveUp: Remedy = { text: 'To give up the missing files, and upload the others', add: { force: true } }
  if (mark.stage === 'incomplete') {
    const alias = mark.alias ?? own?.alias
    const version = own === undefined ? mark.complete : newestComplete(job.described)?.version
    return refusal(
      'ERR_UNMERGED',
      `${target} was restored from an incomplete version, so this upload would lack files`,
      version === undefined
        ? { text: 'No complete version is known. Copy the missing paths from another backup, if you have one.' }
        : { text: 'To finish it with the newest complete version', restore: { ...common, alias, version } },
      giveUp
    )
  }
  const { alias, version, cid = '' } = mark
  const content = alias === undefined ? { cid: tryParseCid(cid) } : { alias, version }
  return refusal(
    'ERR_UNMERGED',
    `the restore to ${target} is unfinished, so this upload could lack files`,
    { text: 'To finish it', restore: { ...common, ...content } },
    giveUp
  )
}
