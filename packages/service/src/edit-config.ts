import { readFile, realpath, stat } from 'node:fs/promises'
import { writeFileAtomic } from '@ipfs-cluster/config'

/**
 * Changes a configuration file, or the target of its symbolic link. Keeps mode and owner, so that the daemon can still
 * read a file that root has changed.
 *
 * @param edit - returns the new text, or undefined to leave the file unchanged
 * @returns true if the file was changed
 */
export async function editConfig(file: string, edit: (text: string) => string | undefined): Promise<boolean> {
  const path = await realpath(file)
  const text = edit(await readFile(path, 'utf8'))
  if (text === undefined) return false
  const stats = await stat(path)
  await writeFileAtomic(path, text, stats.mode & 0o777, stats)
  return true
}
