/** Keeps the mark of one restore, from before its first request until it has written every path. */
import { statSync } from 'node:fs'
import { cidToText } from '@ipfs-cluster/api'
import type { Alias } from '@ipfs-cluster/api'
import { ApiError } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { isOtherFormat, isSnapshotError, reasonOf, REFUSALS, SnapshotError } from '../errors.ts'
import { isEmpty } from '../files/local-content.ts'
import { identityOf } from '../files/source-id.ts'
import { isConflict, restore } from '../restorer/restore.ts'
import type { RestoreOptions } from '../restorer/restore.ts'
import { newestComplete } from '../tree/incomplete.ts'
import type { Selection } from '../tree/interface.ts'
import { isSameAlias } from '../trust/record.ts'
import { liveVersions, versionWith } from './alias.ts'
import type { Session } from './session.ts'
import { isWaived, locateUnfinished, pathBelow, readUnfinished, realPath, updateUnfinished } from './unfinished.ts'
import type { Unfinished } from './unfinished.ts'

/** The statuses below 500 with which a proxy or a peer reports a passing failure. */
const PASSING_STATUSES = [408, 429]

const KEPT_FILE = 'the file from the incomplete version is kept'
const KEPT_FILES = 'the gaps are filled, but the listed files differ from this version'

export type RestoreRequest = Omit<Unfinished, 'identity' | 'stage' | 'complete' | 'waivedFor'>

/** The content that a request has turned out to mean. */
export interface ResolvedContent {
  readonly root: CID
  /** Undefined if the token cannot list the versions, and for a CID that is no version of an alias. */
  readonly described: Alias | undefined
  /** False if the reader has named a version. */
  readonly isCurrent: boolean
  readonly isIncomplete: boolean
}

/** How a restore treats the entries that its directory already has. */
export interface RestoreMode {
  /** True for an intact working copy, in which a file that differs is a change of the user. @default false */
  readonly isCopy?: boolean
  /** True if missing files count as deletions. @default false */
  readonly keepsDeletions?: boolean
}

export class RestoreMark {
  readonly #session: Session
  readonly #request: Unfinished
  /** True while the records have the request, and nothing is written. */
  #isRequested = false

  constructor(session: Session, request: RestoreRequest) {
    this.#session = session
    this.#request = { ...request, target: realPath(request.target), stage: 'requested' }
  }

  /** Marks an existing directory. Its job would otherwise store the loss that a restore has failed to repair. */
  async request(): Promise<void> {
    const mark = { ...this.#request, identity: identityOf(this.#request.target) }
    if (!isDirectory(mark.target)) return
    await this.#save((marks) => [...marks.filter((each) => !this.#isRequest(each)), mark])
    this.#isRequested = true
  }

  /** Withdraws the request, for content that is no directory or goes elsewhere. */
  async withdraw(): Promise<void> {
    if (this.#isRequested) await this.#save((marks) => marks.filter((each) => !this.#isRequest(each)))
    this.#isRequested = false
  }

  /** Withdraws the request after a refusal, which a repetition would only get again. */
  async onError(error: unknown): Promise<void> {
    const isRefused =
      error instanceof SnapshotError
        ? [...REFUSALS, 'ERR_NO_ENTRY'].includes(error.code) || isOtherFormat(error)
        : error instanceof ApiError && error.status >= 400 && error.status < 500
    const isPassing = error instanceof ApiError && PASSING_STATUSES.includes(error.status)
    if (isRefused && !isPassing) await this.withdraw()
  }

  /** True if an earlier restore has left files missing in a directory, which are then no deletions. */
  async hasGaps(target: string): Promise<boolean> {
    const marks = await readUnfinished(this.#session.restores)
    return marks.some(
      (mark) => mark.stage === 'writing' && !isWaived(mark, target) && locateUnfinished(mark, target) !== undefined
    )
  }

  /** Like `restore`. A directory stays marked unless that writes every path of a complete version. */
  async restore(
    content: Selection,
    options: RestoreOptions,
    resolved: ResolvedContent,
    mode: RestoreMode = {}
  ): Promise<void> {
    if (content.type !== 'directory') return this.withdraw().then(() => restore(content, options))
    const { root, described, isCurrent, isIncomplete } = resolved
    let mark: Unfinished = {
      ...this.#request,
      target: options.root,
      identity: identityOf(options.root),
      version: isCurrent ? undefined : (versionWith(described, root)?.version ?? this.#request.version),
      cid: cidToText(root),
      stage: mode.keepsDeletions === true ? 'updating' : 'writing'
    }
    // Earlier restores have left nothing in an empty directory.
    const isFresh = await isEmpty(mark.target)
    const isHere = (other: Unfinished): boolean => locateUnfinished(other, mark.target) === mark.target
    const others = (marks: Unfinished[]): Unfinished[] =>
      marks.filter((each) => !this.#isRequest(each) && !(isHere(each) && (isFresh || isRepeatOf(each, mark))))
    const save = (): Promise<unknown> => this.#save((marks) => [...others(marks), mark])
    await save()
    this.#isRequested = false

    const onRoot = async (): Promise<void> => {
      if (mark.identity !== undefined) return
      mark = { ...mark, identity: identityOf(mark.target) }
      await save()
    }
    const isCovered = (other: Unfinished): boolean => covers(mark, resolved, other)
    const marks = isFresh ? [] : await readUnfinished(this.#session.restores).catch(() => [])
    // The files of an incomplete version are newer than those that fill its gaps, so they are expected to differ.
    const fillsGaps = marks.some((each) => each.stage === 'incomplete' && isCovered(each))
    const keepsNewer = fillsGaps && !isIncomplete && !isCurrent
    const onFailure = (path: string, error: unknown): void =>
      options.onFailure?.(
        path,
        keepsNewer && isConflict(error) ? new SnapshotError('ERR_KEPT_NEWER', KEPT_FILE) : error
      )
    const finish = async (hasConflicts: boolean): Promise<void> => {
      if (hasConflicts && mode.isCopy !== true && !fillsGaps) return this.#warnUnless(await save(), mark)
      const gaps = { alias: mark.alias ?? described?.name, complete: newestComplete(described)?.version }
      const left: Unfinished[] = isIncomplete ? [{ ...mark, ...gaps, stage: 'incomplete' }] : []
      const failure = await this.#save((all) => [...others(all).filter((each) => !isCovered(each)), ...left])
      if (isIncomplete) this.#warnUnless(failure, mark)
    }
    try {
      await restore(content, { ...options, onRoot, onFailure })
    } catch (error) {
      const hasConflicts = isSnapshotError(error, 'ERR_CONFLICT')
      if (hasConflicts || isSnapshotError(error, 'ERR_ATTRIBUTES')) await finish(hasConflicts)
      // A forced upload may have removed the mark meanwhile.
      else if (isDirectory(mark.target)) this.#warnUnless(await save(), mark)
      else await this.#save(others)
      throw hasConflicts && keepsNewer ? new SnapshotError('ERR_KEPT_NEWER', KEPT_FILES) : error
    }
    await finish(false)
  }

  #isRequest(mark: Unfinished): boolean {
    return mark.stage === 'requested' && mark.target === this.#request.target && isRepeatOf(mark, this.#request)
  }

  /** A restore must also work without a writable home directory. @returns the error, if any */
  #save(change: (marks: Unfinished[]) => Unfinished[]): Promise<unknown> {
    return updateUnfinished(this.#session.restores, change).catch((error: unknown) => error)
  }

  #warnUnless(failure: unknown, { target }: Unfinished): void {
    if (failure === undefined) return
    const problem = `cannot record that the restore is unfinished: ${reasonOf(failure)}`
    this.#session.warn(`${problem}. Do not upload ${target} until you have finished it`)
  }
}

/** True if two restores name the same content. */
function isRepeatOf(earlier: Unfinished, mark: Unfinished): boolean {
  const isSameVersion = isSameAlias(earlier.alias, mark.alias) && earlier.version === mark.version
  return earlier.path === mark.path && (isSameVersion || (mark.cid !== undefined && mark.cid === earlier.cid))
}

/** True if a restore that has written every path also ends another one, into the same directory or one inside it. */
function covers(done: Unfinished, { described, isCurrent, isIncomplete }: ResolvedContent, other: Unfinished): boolean {
  const directory = locateUnfinished(other, done.target)
  const below = directory && pathBelow(done.target, directory)
  if (below === undefined || other.path !== [done.path, below].filter(Boolean).join('/')) return false
  if (other.cid === done.cid) return true
  const versions = liveVersions(described)
  const isOfAlias =
    isSameAlias(other.alias, done.alias ?? described?.name) || versions.some(({ cid }) => cidToText(cid) === other.cid)
  if (other.stage === 'incomplete' && !isIncomplete) return isOfAlias || other.alias === undefined
  // After the newest version, an upload loses nothing.
  const [newest] = versions
  return isOfAlias && (isCurrent || (newest !== undefined && done.version === newest.version))
}

function isDirectory(path: string): boolean {
  try {
    return statSync(path).isDirectory()
  } catch {
    return false
  }
}
