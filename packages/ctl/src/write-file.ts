import { ExitError } from '@ipfs-cluster/cli-kit'
import { openOutputFile } from '@ipfs-cluster/runtime'
import { explainSystemError } from '@ipfs-cluster/api'

/**
 * Writes a file atomically: after an error an existing file is unchanged, and no incomplete one is left. A device or
 * pipe, such as `/dev/null`, is written to directly.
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
