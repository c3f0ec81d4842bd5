import { basename, dirname, join } from 'node:path'
import { escapeBytes, escapeControls, explainSystemError } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { CacheStore } from '../cache/store.ts'
import type { CacheFailureListener } from '../cache/warning.ts'
import { isFatal, SnapshotError } from '../errors.ts'
import { Directories, resolveLinks } from '../files/directories.ts'
import { countOfPaths } from '../system-path.ts'
import type { Selection } from '../tree/interface.ts'
import type { Unset } from './attributes.ts'
import { Journal } from './journal.ts'
import { Merge } from './merge.ts'
import type { WorkingCopy } from './merge.ts'
import { Target } from './target.ts'

const REMOVED_BUT_CHANGED = 'it has changed here, but the alias has removed it'

export interface RestoreOptions {
  /** The absolute path to restore the selected entry to. Missing parents are created. */
  readonly root: string
  /** Replaces files and links that differ. @default false */
  readonly force?: boolean | undefined
  /** Ignores the umask, and restores the sticky and setgid bits of directories, and owners as root. @default false */
  readonly archive?: boolean | undefined
  /** Absolute path of a private directory for the journal, which resumes a download. @default no journal is kept */
  readonly cacheDirectory?: string | undefined
  /** Is called if the journal fails. The download continues, but cannot be resumed. */
  readonly onCacheFailure?: CacheFailureListener | undefined
  /**
   * The directory with the settings of the running program, as an absolute path without links. A restore of a parent
   * keeps the files that exist in it, even with `force`, because they are in use.
   *
   * @default none
   */
  readonly preserved?: string | undefined
  /** Receives each file in `preserved` that differs from the restored version. */
  readonly onPreserved?: ((path: string) => void) | undefined
  /** Makes the root a working copy. @default only `force` replaces an entry */
  readonly copy?: WorkingCopy | undefined
  readonly signal?: AbortSignal | undefined
  /** Receives each entry that is not restored, with its path relative to the root. */
  readonly onFailure?: ((path: string, error: unknown) => void) | undefined
  /** Receives the number of bytes of a file that were written since the last call. */
  readonly onBytes?: ((path: string, bytes: number) => void) | undefined
  /** Receives the path of a partial file that the next run can resume. */
  readonly onKept?: ((path: string) => void) | undefined
  /** Is called once the root directory exists. Its entries wait for the result. */
  readonly onRoot?: (() => Promise<void>) | undefined
}

/**
 * Writes a selection to the file system. If one entry fails, the restore continues with the others.
 *
 * @throws SnapshotError `ERR_CONFLICT` if only local files are in the way, `ERR_INCOMPLETE_RESTORE` if other entries
 *   have failed, `ERR_ATTRIBUTES` if all content is restored but lacks modes, owners or times, or the error that
 *   ends the download
 */
export async function restore(selection: Selection, options: RestoreOptions): Promise<void> {
  const { copy } = options
  using index = copy?.manifest === undefined ? undefined : await openStore({}, 'merge')
  const merge = copy && new Merge(copy, options.root, index)
  const unset = new UnsetCount()
  try {
    await writeAll(selection, options, merge, unset)
  } catch (error) {
    merge?.keepUnsettled()
    throw explained(error, options.root)
  }
  if (copy?.isIncomplete === true) merge?.keepUnsettled()
  const lacking = unset.describe()
  if (lacking !== undefined) throw new SnapshotError('ERR_ATTRIBUTES', lacking)
}

/** @throws unless all content is restored */
async function writeAll(
  selection: Selection,
  options: RestoreOptions,
  merge: Merge | undefined,
  unset: UnsetCount
): Promise<void> {
  const { force = false, archive = false, signal, onBytes = () => {}, onKept = () => {} } = options
  using directories = new Directories()
  const root = prepareRoot(directories, options.root)
  // All downloads into one parent directory share a journal file, which keeps the number of such files small.
  using store = selection.needsJournal === true ? await openStore(options, `download ${dirname(root)}`) : undefined
  let conflicts = 0
  let failures = 0
  const onFailure = (path: string, error: unknown): void => {
    signal?.throwIfAborted()
    if (path === '' || isFatal(error)) throw error
    if (isConflict(error)) conflicts++
    else failures++
    options.onFailure?.(path, error)
  }
  const journal = new Journal(store, archive)
  const { preserved, onPreserved = () => {}, onRoot } = options
  const reports = { onFailure, onBytes, onKept, onPreserved, onRoot, onUnset: unset.add }
  const target = new Target({ root, force, archive, preserved, directories, journal, merge, ...reports })
  await selection.restore(target)
  target.finish()
  // After a failure, a path that seems removed may only be in the lost part of a damaged version, so no removals are
  // listed.
  const changedAndRemoved = failures === 0 ? (merge?.listRemoved() ?? []) : []
  if (!force)
    for (const path of changedAndRemoved) onFailure(path, new SnapshotError('ERR_FILE_DIFFERS', REMOVED_BUT_CHANGED))
  if (failures + conflicts === 0) return
  const problem = `the restore is incomplete: ${countOfPaths(failures + conflicts)} failed`
  const lacking = unset.describe()
  const message = lacking === undefined ? problem : `${problem}, and it ${lacking}`
  throw new SnapshotError(failures === 0 ? 'ERR_CONFLICT' : 'ERR_INCOMPLETE_RESTORE', message)
}

/** Counts the entries that lack attributes. A file system that refuses one usually refuses all, so none gets a line. */
class UnsetCount {
  #total = 0
  #moreOpen = 0
  #first: string | undefined

  readonly add = (path: string, { error, isMoreOpen }: Unset): void => {
    const { syscall } = error as NodeJS.ErrnoException
    const name = escapeControls(escapeBytes(path || '.'))
    this.#first ??=
      syscall === undefined ? `${name}: ${messageOf(error)}` : explainSystemError(error, syscall, name).message
    this.#total++
    if (isMoreOpen) this.#moreOpen++
  }

  /** @returns undefined if no entry lacks an attribute */
  describe(): string | undefined {
    if (this.#first === undefined) return undefined
    const problem = `cannot set the mode, owner or time of ${countOfPaths(this.#total)} (${this.#first})`
    if (this.#moreOpen === 0) return problem
    return `${problem}. ${countOfPaths(this.#moreOpen)} may be more open to other accounts than in the source`
  }
}

/** True if a local entry is in the way of the download. */
export function isConflict(error: unknown): boolean {
  return error instanceof SnapshotError && error.code === 'ERR_FILE_DIFFERS'
}

/** Creates the parent of the root. @returns the root, without symbolic links in its parents */
function prepareRoot(directories: Directories, path: string): string {
  try {
    const root = join(resolveLinks(dirname(path)), basename(path))
    directories.createParents(root)
    return root
  } catch (error) {
    if (error instanceof SnapshotError) throw error
    const { message } = explainSystemError(error, 'mkdir', dirname(path))
    throw new SnapshotError('ERR_FAILED', `creating directory: ${message}`, { cause: error })
  }
}

/** Converts an error of the file system that has ended a restore. Returns any other error unchanged. */
function explained(error: unknown, root: string): unknown {
  if (!(error instanceof Error) || error.constructor !== Error) return error
  const { syscall } = error as NodeJS.ErrnoException
  const cause = syscall === undefined ? error : explainSystemError(error, syscall, root)
  if ((cause.cause as NodeJS.ErrnoException | undefined)?.syscall === undefined) return error
  const advice = 'Check the permissions and the disk of the output, and repeat the command.'
  return new SnapshotError('ERR_FAILED', `writing output: ${cause.message}`, { cause, advice })
}

async function openStore(
  { cacheDirectory, onCacheFailure }: Partial<RestoreOptions>,
  name: string
): Promise<CacheStore> {
  const { CacheStore } = await import('../cache/store.ts')
  return new CacheStore(cacheDirectory, name, onCacheFailure)
}

/** Presents a selection as one file: its TAR archive. @param name - path of its root in the archive */
export async function asArchive(selection: Selection, name: string): Promise<Selection> {
  const { tarOf } = await import('./tar.ts')
  return { type: 'file', restore: (sink) => sink.file({ path: '', content: tarOf(selection, name) }) }
}
