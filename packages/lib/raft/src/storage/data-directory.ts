import { mkdir, readdir, rename, rm, rmdir } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { syncDirectory } from '@ipfs-cluster/runtime'

/** The BoltDB file with log and vote. */
export const DATABASE = 'raft.db'
/** Copy of a database that could not be read, kept for inspection. */
export const DAMAGED_DATABASE = `${DATABASE}.damaged`
export const SNAPSHOTS = 'snapshots'

/** The files of the Raft data. The log is moved first: snapshots are usable without it, but not the reverse. */
const CONTENT = [DATABASE, DAMAGED_DATABASE, SNAPSHOTS]

/**
 * Moves the Raft data to a backup named as by Go peers: `raft.old.0` is the latest. Moves the files instead of their
 * directory, which may be a mount point or a symbolic link.
 *
 * @param kept - number of backups to keep, this one included
 * @returns the directory of the backup
 */
export async function moveToBackup(directory: string, kept: number): Promise<string> {
  const parent = await backupParent(directory)
  const place = (i: number): string => join(parent, `${basename(directory)}.old.${i}`)
  await rm(place(kept - 1), { recursive: true, force: true })
  for (let i = kept - 2; i >= 0; i--) await rename(place(i), place(i + 1)).catch(ignoreMissing)
  await mkdir(place(0), { mode: 0o700 })
  for (const name of CONTENT) await rename(join(directory, name), join(place(0), name)).catch(ignoreMissing)
  for (const each of [place(0), parent, directory]) await syncDirectory(each)
  return place(0)
}

/** Deletes the Raft data, and its directory unless that contains other files or is a mount point. */
export async function removeData(directory: string): Promise<void> {
  for (const name of CONTENT) await rm(join(directory, name), { recursive: true, force: true })
  await rmdir(directory).catch(() => {})
}

/** Names in a directory; none if it does not exist. */
export async function namesIn(directory: string): Promise<string[]> {
  return (await readdir(directory).catch(ignoreMissing)) ?? []
}

/** Backups are next to the data if that place is writable and on the same volume, and otherwise in its directory. */
async function backupParent(directory: string): Promise<string> {
  const inside = join(directory, 'old.tmp')
  const outside = `${directory}.old.tmp`
  await mkdir(inside, { recursive: true })
  const probe = await rename(inside, outside).then(
    () => outside,
    () => inside
  )
  await rmdir(probe)
  return dirname(probe)
}

function ignoreMissing(err: unknown): undefined {
  if ((err as NodeJS.ErrnoException).code !== 'ENOENT') throw err
}
