import { closeSync, openSync, writeFileSync } from 'node:fs'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { openOutputFile, openReplacement } from '@ipfs-cluster/cli-kit/output-file'
import { explainSystemError } from './system-error.ts'

export interface WriteOptions {
  /** @default the permissions of the existing file */
  mode?: number | undefined
  /** Modification time in Unix seconds. @default now */
  mtime?: string | undefined
  /**
   * Replaces a symbolic link at the path instead of following it.
   *
   * @default false
   */
  replacesLink?: boolean
}

/**
 * Writes a file atomically: after an error an existing file is unchanged, and no incomplete one is left. A device or pipe,
 * such as `/dev/null`, is written to directly.
 *
 * @throws ExitError if writing fails
 */
export async function writeAtomically(
  path: string,
  content: AsyncIterable<Uint8Array>,
  { mode, mtime, replacesLink = false }: WriteOptions = {}
): Promise<void> {
  await using file = await (replacesLink ? openReplacement : openOutputFile)(path, mode).catch(failToOpen(path))
  for await (const bytes of content) await file.handle.writeFile(bytes).catch(failToWrite(path))
  if (mtime !== undefined && !file.isDevice) await file.handle.utimes(new Date(), mtime).catch(failToWrite(path))
  await file.commit().catch(failToWrite(path))
}

/**
 * Writes a new file. Uses synchronous calls: for a small file, the thread pool takes longer than the calls themselves.
 *
 * @throws ExitError if it exists, or writing fails
 */
export async function writeNew(path: string, content: AsyncIterable<Uint8Array>, mode: number): Promise<void> {
  const file = attempt(() => openSync(path, 'wx', mode), failToOpen(path))
  try {
    for await (const bytes of content) attempt(() => writeFileSync(file, bytes), failToWrite(path))
  } finally {
    closeSync(file)
  }
}

function attempt<T>(call: () => T, fail: (error: unknown) => never): T {
  try {
    return call()
  } catch (error) {
    return fail(error)
  }
}

export function failToOpen(path: string): (error: unknown) => never {
  return (error) => {
    throw ExitError.during('creating output file', explainSystemError(error, 'open', path))
  }
}

export function failToWrite(path: string): (error: unknown) => never {
  return (error) => {
    throw ExitError.during('writing output file', explainSystemError(error, 'write', path))
  }
}
