/** Atomic file replacement: write a temporary file beside the target, sync it, and rename it. */
import { randomBytes } from 'node:crypto'
import { open, rename, rm } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'

export interface ReplacementOptions {
  /** The permissions of the new file, from which the umask is subtracted. */
  readonly mode: number
  /**
   * A fixed suffix for the temporary file, such as `.tmp`. The next replacement then overwrites the remains of a crash.
   * Set it only for a file with a single writer.
   *
   * @default a random name, which is safe for concurrent writers
   */
  readonly suffix?: string
}

/** A temporary file that replaces its target. Disposing of it before {@link commit} leaves the target unchanged. */
export interface Replacement extends AsyncDisposable {
  readonly handle: FileHandle
  /** Syncs and closes the temporary file, and renames it to the target. */
  commit(): Promise<void>
}

/**
 * Replaces a file atomically. After a crash, the file contains either the old or the new content. The new content
 * survives a power failure once the promise resolves.
 *
 * @param write - writes the new content
 * @throws Error from the file system, or from `write`
 */
export async function replaceFile(
  path: string,
  write: (file: FileHandle) => Promise<void>,
  options: ReplacementOptions
): Promise<void> {
  await using replacement = await openReplacement(path, options)
  await write(replacement.handle)
  await replacement.commit()
  await syncDirectory(dirname(path))
}

/** Creates the temporary file for a target. */
export async function openReplacement(target: string, { mode, suffix }: ReplacementOptions): Promise<Replacement> {
  const temporary = suffix === undefined ? randomPathBeside(target) : `${target}${suffix}`
  const handle = await open(temporary, suffix === undefined ? 'wx' : 'w', mode)
  let isCommitted = false
  return {
    handle,
    commit: async () => {
      await handle.sync()
      await handle.close()
      await rename(temporary, target)
      isCommitted = true
    },
    [Symbol.asyncDispose]: async () => {
      if (!isCommitted) await handle.close().finally(() => rm(temporary, { force: true }))
    }
  }
}

/** Syncs a directory, so that created and renamed files survive a power failure. */
export async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path, 'r')
  try {
    await directory.sync()
  } finally {
    await directory.close()
  }
}

/** The name is shortened, because the name of the target can already be as long as the file system allows. */
function randomPathBeside(target: string): string {
  const name = basename(target).slice(0, 32).toWellFormed()
  return join(dirname(target), `${name}.${randomBytes(4).toString('hex')}.tmp`)
}
