import { open, realpath, rename, rm, stat } from 'node:fs/promises'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { explainSystemError } from './system-error.ts'

/** Default permissions, from which the umask is subtracted. */
const DEFAULT_MODE = 0o666

/**
 * Writes a file atomically: after an error an existing file is unchanged, and no incomplete one is left. Links are followed.
 * A device or pipe, such as `/dev/null`, is written to directly.
 *
 * @param mode - by default that of the existing file
 * @throws ExitError if writing fails
 */
export async function writeAtomically(path: string, content: AsyncIterable<Uint8Array>, mode?: number): Promise<void> {
  // If the path cannot be read, creating the file reports the cause.
  const existing = await stat(path).catch(() => undefined)
  if (existing !== undefined && !existing.isFile() && !existing.isDirectory()) return writeTo(path, 'w', content, {})
  const isFile = existing?.isFile() === true
  const target = isFile ? await realpath(path).catch(() => path) : path
  const temporary = temporaryFor(target)
  try {
    await writeNew(temporary, content, {
      shownAs: path,
      mode: mode ?? (isFile ? existing.mode & 0o777 : undefined),
      isSynced: true
    })
    await rename(temporary, target).catch((error: unknown) => {
      throw ExitError.during('creating output file', explainSystemError(error, 'rename', path))
    })
  } catch (error) {
    await rm(temporary, { force: true })
    throw error
  }
}

/** Temporary path for a file or folder that is renamed when it is complete. */
export function temporaryFor(path: string): string {
  return `${path}.${process.pid}.new`
}

/**
 * Writes a new file.
 *
 * @throws ExitError if it exists, or writing fails
 */
export async function writeNew(
  path: string,
  content: AsyncIterable<Uint8Array>,
  options: WriteOptions = {}
): Promise<void> {
  await writeTo(path, 'wx', content, options)
}

interface WriteOptions {
  /** Path in error messages. */
  shownAs?: string
  mode?: number | undefined
  isSynced?: boolean
}

async function writeTo(
  path: string,
  flags: 'w' | 'wx',
  content: AsyncIterable<Uint8Array>,
  { shownAs = path, mode = DEFAULT_MODE, isSynced = false }: WriteOptions
): Promise<void> {
  const file = await open(path, flags, mode).catch((error: unknown) => {
    throw ExitError.during('creating output file', explainSystemError(error, 'open', shownAs))
  })
  const fail = (error: unknown): never => {
    throw ExitError.during('writing output file', explainSystemError(error, 'write', shownAs))
  }
  try {
    for await (const bytes of content) await file.writeFile(bytes).catch(fail)
    if (isSynced) await file.sync().catch(fail)
  } finally {
    await file.close()
  }
}
