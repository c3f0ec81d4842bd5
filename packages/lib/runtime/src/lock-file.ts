import { link, mkdtemp, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'

/** A LevelDB database that has not been opened yet. */
export interface LockingDatabase {
  open(): Promise<void>
  close(): Promise<void>
}

/** Options of {@link lockFile}. */
export interface LockFileInit {
  /** Directory for temporary files, on the file system of the locked file. */
  readonly scratch: string
  /** Creates a database in this existing directory. */
  readonly createDatabase: (location: string) => LockingDatabase
}

/**
 * Takes a POSIX record lock on a file, which is created if it is missing. The system releases the lock when the process
 * ends.
 *
 * Node has no call for that, but LevelDB takes such a lock on the file `LOCK` of an open database. So this opens a
 * temporary database whose `LOCK` is a link to the file, and deletes it at once, which leaves an open file with the
 * lock. Nothing in this process may open the file meanwhile, because closing any descriptor releases the lock.
 *
 * @returns the database; close it to release the lock
 * @throws the error of the database if another process holds the lock (see {@link isLockedError}); otherwise, the error
 * of the first attempt
 */
export async function lockFile(file: string, { scratch, createDatabase }: LockFileInit): Promise<LockingDatabase> {
  // All attempts lock the same file, so processes exclude each other even if they succeed with different ones.
  const attempts = [
    [scratch, symlink],
    // This attempt is for a file system that is full, or that supports no links at all, like exFAT.
    [tmpdir(), symlink],
    // This attempt is for a process that cannot create symbolic links anywhere.
    [scratch, hardLink]
  ] as const
  let failure: unknown
  for (const [parent, makeLink] of attempts) {
    try {
      return await lockByLink(resolve(file), { scratch: parent, createDatabase }, makeLink)
    } catch (err) {
      if (isLockedError(err)) throw err
      failure ??= err
    }
  }
  throw failure
}

/** True if an error, or one of its causes, reports that another process holds the lock of a LevelDB database. */
export function isLockedError(err: unknown): boolean {
  const { code, cause } = (err ?? {}) as NodeJS.ErrnoException
  return code === 'LEVEL_LOCKED' || (cause !== undefined && isLockedError(cause))
}

async function lockByLink(file: string, init: LockFileInit, makeLink: typeof hardLink): Promise<LockingDatabase> {
  const location = await mkdtemp(join(init.scratch, '.lock-'))
  try {
    const path = join(location, 'LOCK')
    await makeLink(file, path)
    const database = init.createDatabase(location)
    await database.open()
    try {
      // A hard link outlives the file if the previous holder deletes it, and a lock on it would exclude no process, so
      // the inodes are compared.
      if ((await stat(path)).ino !== (await stat(file)).ino) throw new Error(`${file} was replaced`)
      return database
    } catch (err) {
      await database.close()
      throw err
    }
  } finally {
    await rm(location, { recursive: true, force: true })
  }
}

async function hardLink(file: string, path: string): Promise<void> {
  await writeFile(file, '', { flag: 'a' })
  await link(file, path)
}
