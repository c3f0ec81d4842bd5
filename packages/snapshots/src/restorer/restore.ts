import { basename, dirname, join } from 'node:path'
import { explainSystemError } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { CacheStore } from '../cache/store.ts'
import type { CacheFailureListener } from '../cache/warning.ts'
import { isFatal, SnapshotError } from '../errors.ts'
import { countOfPaths } from '../system-path.ts'
import type { Selection } from '../tree/interface.ts'
import { Directories, resolveLinks } from '../files/directories.ts'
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
  /** Ignores the umask, and restores owners if the process can. @default false */
  readonly archive?: boolean | undefined
  /** Absolute path of a private directory for the journal, which resumes a download. @default no journal is kept */
  readonly cacheDirectory?: string | undefined
  /** Is called if the journal fails. The download continues, but cannot be resumed. */
  readonly onCacheFailure?: CacheFailureListener | undefined
  /** Makes the root a working copy. @default only `force` replaces an entry */
  readonly copy?: WorkingCopy | undefined
  readonly signal?: AbortSignal | undefined
  /** Receives each entry that is not restored, with its path relative to the root. */
  readonly onFailure?: ((path: string, error: unknown) => void) | undefined
  /** Receives the number of bytes of a file that were written since the last call. */
  readonly onBytes?: ((path: string, bytes: number) => void) | undefined
  /** Receives the path of a partial file that the next run can resume. */
  readonly onKept?: ((path: string) => void) | undefined
}

/**
 * Writes a selection to the file system. If one entry fails, the restore continues with the others.
 *
 * @throws SnapshotError `ERR_CONFLICT` if only local files are in the way, `ERR_INCOMPLETE_RESTORE` if other entries
 *   have failed, or the error that ends the download
 */
export async function restore(selection: Selection, options: RestoreOptions): Promise<void> {
  const { force = false, archive = false, copy, signal, onBytes = () => {}, onKept = () => {} } = options
  using directories = new Directories()
  const root = prepareRoot(directories, options.root)
  // All downloads into one parent directory share a journal file, which keeps the number of such files small.
  using store = selection.needsJournal === true ? await openStore(options, `download ${dirname(root)}`) : undefined
  using index = copy?.manifest === undefined ? undefined : await openStore({}, 'merge')
  const merge = copy && new Merge(copy, root, index)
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
  const target = new Target({ root, force, archive, directories, journal, merge, onFailure, onBytes, onKept })
  await selection.restore(target).catch((error: unknown) => {
    merge?.keepUnsettled()
    explainWrite(error)
  })
  target.finish()
  // After a failure, a path that seems removed may only be in the lost part of a damaged version, so no removals are
  // listed.
  const changedAndRemoved = failures === 0 ? (merge?.listRemoved() ?? []) : []
  if (!force)
    for (const path of changedAndRemoved) onFailure(path, new SnapshotError('ERR_FILE_DIFFERS', REMOVED_BUT_CHANGED))
  if (failures + conflicts > 0 || copy?.isIncomplete === true) merge?.keepUnsettled()
  if (failures + conflicts === 0) return
  const problem = `the restore is incomplete: ${countOfPaths(failures + conflicts)} failed`
  throw new SnapshotError(failures === 0 ? 'ERR_CONFLICT' : 'ERR_INCOMPLETE_RESTORE', problem)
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

function explainWrite(error: unknown): never {
  const isOfSystem = ((error as Error).cause as NodeJS.ErrnoException | undefined)?.syscall !== undefined
  if (!isOfSystem || error?.constructor !== Error) throw error
  throw new SnapshotError('ERR_FAILED', `writing output: ${messageOf(error)}`, { cause: error })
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
