import { realpath, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { ClusterError } from '@ipfs-cluster/api'
import { lockDirectory, writeFileAtomic } from '@ipfs-cluster/config'
import type { DirectoryLock, PeerDirectory } from '@ipfs-cluster/config'
import { readUserText } from '@ipfs-cluster/runtime'
import { PROGRAM } from './globals.ts'

/** Milliseconds to wait for other commands that edit the configuration, and between two attempts. */
const LOCK_TIMEOUT = 30_000
const LOCK_RETRY = 50

/**
 * Serializes the commands that edit the configuration, so that none overwrites the change of another. The daemon
 * does not hold this lock.
 *
 * @throws ClusterError like `lockDirectory`
 */
export async function lockConfig(directory: PeerDirectory): Promise<DirectoryLock> {
  const end = performance.now() + LOCK_TIMEOUT
  for (;;) {
    try {
      return await lockDirectory({ ...directory, lock: join(directory.path, 'config.lock') }, PROGRAM)
    } catch (err) {
      if (!(err instanceof ClusterError) || err.code !== 'ERR_DIRECTORY_LOCKED' || performance.now() > end) throw err
    }
    await sleep(LOCK_RETRY)
  }
}

/**
 * Changes a configuration file, or the target of its symbolic link. Keeps mode and owner, so that the daemon can still
 * read a file that root has changed.
 *
 * @param edit - returns the new text, or undefined to leave the file unchanged
 * @returns true if the file was changed
 */
export async function editConfig(file: string, edit: (text: string) => string | undefined): Promise<boolean> {
  const path = await realpath(file)
  const text = edit(await readUserText(path))
  if (text === undefined) return false
  const stats = await stat(path)
  await writeFileAtomic(path, text, stats.mode & 0o777, stats)
  return true
}
