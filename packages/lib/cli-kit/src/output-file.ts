import { open, realpath, rename, rm, stat } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'

/** Permissions of a new file, from which the umask is subtracted. */
const DEFAULT_MODE = 0o666

/** A file that a command writes. Disposing of it before {@link commit} leaves an existing file unchanged. */
export interface OutputFile extends AsyncDisposable {
  readonly handle: FileHandle
  /** True for a terminal, pipe or other device: it is written to directly, and cannot be synced. */
  readonly isDevice: boolean
  /** Syncs the content, and replaces the file by it atomically. */
  commit(): Promise<void>
}

/**
 * Opens a temporary file that replaces the one at a path when it is complete. Links are followed.
 *
 * @param mode - permissions; by default those of the existing file
 * @param newMode - default for `mode` if there is no such file
 * @throws Error of the file system
 */
export async function openOutputFile(path: string, mode?: number, newMode = DEFAULT_MODE): Promise<OutputFile> {
  const existing = await stat(path).catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
  })
  if (existing === undefined) return openReplacement(path, mode ?? newMode)
  if (existing.isFile()) return openReplacement(await realpath(path), mode ?? existing.mode & 0o777)
  // For a directory this fails with the reason.
  const handle = await open(path, 'w')
  return { handle, isDevice: true, commit: async () => {}, [Symbol.asyncDispose]: () => handle.close() }
}

/** Unused path beside a file, for content that is renamed when it is complete. The name of the file can have the maximum length. */
function temporaryPath(path: string): string {
  return join(
    dirname(path),
    `${basename(path).slice(0, 32).toWellFormed()}.${Math.random().toString(36).slice(2, 10)}.tmp`
  )
}

async function openReplacement(target: string, mode: number): Promise<OutputFile> {
  const temporary = temporaryPath(target)
  const handle = await open(temporary, 'wx', mode)
  return {
    handle,
    isDevice: false,
    commit: async () => {
      await handle.sync()
      await rename(temporary, target)
    },
    [Symbol.asyncDispose]: async () => {
      await handle.close().finally(() => rm(temporary, { force: true }))
    }
  }
}
