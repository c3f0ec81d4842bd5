import { open, realpath, stat } from 'node:fs/promises'
import { openReplacement } from './replace-file.ts'
import type { Replacement } from './replace-file.ts'

/** The permissions of a new file, from which the umask is subtracted. */
const DEFAULT_MODE = 0o666

/** A file that a command writes to a path that the user has named. */
export interface OutputFile extends Replacement {
  /** True for a terminal, pipe or other device. A device receives each write directly, and cannot be synced. */
  readonly isDevice: boolean
}

/**
 * Opens a temporary file that replaces the file at a path when it is complete. Symbolic links are followed.
 *
 * @param mode - the permissions, which default to the permissions of the existing file
 * @param newMode - the default for `mode` if the file does not exist
 * @throws Error from the file system
 */
export async function openOutputFile(path: string, mode?: number, newMode = DEFAULT_MODE): Promise<OutputFile> {
  const existing = await stat(path).catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
  })
  if (existing === undefined) return openRegularFile(path, mode ?? newMode)
  if (existing.isFile()) return openRegularFile(await realpath(path), mode ?? existing.mode & 0o777)
  // For a directory, this call fails with the reason.
  const handle = await open(path, 'w')
  return { handle, isDevice: true, commit: async () => {}, [Symbol.asyncDispose]: () => handle.close() }
}

async function openRegularFile(path: string, mode: number): Promise<OutputFile> {
  return { ...(await openReplacement(path, { mode })), isDevice: false }
}
