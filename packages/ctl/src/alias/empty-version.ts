import { readdir } from 'node:fs/promises'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { EXIT } from '../exit-status.ts'

/**
 * Refuses an empty directory as the next version of an alias. An unmounted volume or a failed build leaves one, and a
 * periodic job would prune all real versions with it.
 *
 * @throws ExitError if one of the paths is such a directory
 */
export async function checkNotEmpty(alias: string, paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    if (!(await isEmptyDirectory(path))) continue
    throw new ExitError(`error : ${path} is empty, so the alias ${alias} is unchanged`, EXIT.unreadable, {
      hints: ['Check that the volume is mounted. If the directory is empty on purpose, create a file in it.']
    })
  }
}

/** The upload reports a path that cannot be read. */
async function isEmptyDirectory(path: string): Promise<boolean> {
  const names = await readdir(path).catch(() => undefined)
  return names?.every((name) => name === 'lost+found') === true
}
