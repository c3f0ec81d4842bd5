import { dirname } from 'node:path'
import { messageOf } from '@ipfs-cluster/runtime'
import type { CacheStore } from '../cache/store.ts'
import { isFatal, SnapshotError } from '../errors.ts'
import { countOfPaths } from '../system-path.ts'
import type { Selection } from '../tree/interface.ts'
import { Target } from './target.ts'

export interface RestoreOptions {
  /** Absolute path that the selected entry gets. Its parent must exist. */
  readonly root: string
  /** Replaces files and links that differ. @default false */
  readonly force?: boolean | undefined
  /** Ignores the umask, and restores owners if the process can. @default false */
  readonly archive?: boolean | undefined
  /** Absolute path of a private directory for the journal, which resumes a download. @default no journal is kept */
  readonly cacheDirectory?: string | undefined
  readonly signal?: AbortSignal | undefined
  /** Receives each entry that is not restored. Its path is relative to the root. */
  readonly onFailure?: ((path: string, error: unknown) => void) | undefined
  /** Receives the number of further bytes of a file. */
  readonly onBytes?: ((path: string, bytes: number) => void) | undefined
  /** Receives the path of a partial file that the next run can resume. */
  readonly onKept?: ((path: string) => void) | undefined
}

/**
 * Writes a selection to the file system. After the failure of one entry, it goes on with the others.
 *
 * @throws SnapshotError `ERR_INCOMPLETE_RESTORE` if only some entries have failed, and the error that ends a download
 */
export async function restore(selection: Selection, options: RestoreOptions): Promise<void> {
  const { root, force = false, archive = false, signal, onBytes = () => {}, onKept = () => {} } = options
  using journal = selection.needsJournal === true ? await openJournal(options) : undefined
  let failures = 0
  const onFailure = (path: string, error: unknown): void => {
    signal?.throwIfAborted()
    if (path === '' || isFatal(error)) throw error
    failures++
    options.onFailure?.(path, error)
  }
  const target = new Target({ root, force, archive, journal, onFailure, onBytes, onKept })
  await selection.restore(target).catch(explainWrite)
  target.finish()
  if (failures > 0)
    throw new SnapshotError('ERR_INCOMPLETE_RESTORE', `the restore is incomplete: ${countOfPaths(failures)} failed`)
}

function explainWrite(error: unknown): never {
  const isOfSystem = ((error as Error).cause as NodeJS.ErrnoException | undefined)?.syscall !== undefined
  if (!isOfSystem || error?.constructor !== Error) throw error
  throw new SnapshotError('ERR_FAILED', `writing output: ${messageOf(error)}`, { cause: error })
}

async function openJournal({ cacheDirectory, root }: RestoreOptions): Promise<CacheStore> {
  const { CacheStore } = await import('../cache/store.ts')
  // One file for all downloads of a parent directory keeps their number small.
  return new CacheStore(cacheDirectory, `download ${dirname(root)}`)
}

/** Presents a selection as one file: its TAR archive. @param name - path of its root in the archive */
export async function asArchive(selection: Selection, name: string): Promise<Selection> {
  const { tarOf } = await import('./tar.ts')
  return { type: 'file', restore: (sink) => sink.file({ path: '', content: tarOf(selection, name) }) }
}
