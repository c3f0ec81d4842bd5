import { randomUUID } from 'node:crypto'
import { open, rm } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { openOutputFile } from '@ipfs-cluster/cli-kit/output-file'
import { explainSystemError } from './system-error.ts'

/**
 * Writes a file atomically: after an error an existing file is unchanged, and no incomplete one is left. A device or pipe,
 * such as `/dev/null`, is written to directly.
 *
 * @param options - `mode` defaults to the permissions of the existing file
 * @throws ExitError if writing fails
 */
export async function writeAtomically(
  path: string,
  content: AsyncIterable<Uint8Array>,
  { mode }: { mode?: number } = {}
): Promise<void> {
  const fail =
    (action: string, call: string) =>
    (error: unknown): never => {
      throw ExitError.during(`${action} output file`, explainSystemError(error, call, path))
    }
  await using file = await openOutputFile(path, mode).catch(fail('creating', 'open'))
  for await (const bytes of content) await file.handle.writeFile(bytes).catch(fail('writing', 'write'))
  await file.commit().catch(fail('writing', 'write'))
}

/** Opens a temporary file for appending and reading. It has no name, so a killed command leaves nothing behind. */
export async function openUnlinked(): Promise<FileHandle> {
  const path = join(tmpdir(), `ipfs-cluster-ctl-${randomUUID()}`)
  const file = await open(path, 'ax+', 0o600)
  await rm(path)
  return file
}
