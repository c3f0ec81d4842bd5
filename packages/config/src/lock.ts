import type { Stats } from 'node:fs'
import { access, constants, readFile, rm, stat } from 'node:fs/promises'
import { ClassicLevel } from 'classic-level'
import { ClusterError } from '@ipfs-cluster/api'
import { isDiskFullMessage, isLockedError, lockFile, messageOf, processName } from '@ipfs-cluster/runtime'
import type { LockingDatabase } from '@ipfs-cluster/runtime'
import { fileFailure, isDenied, makeDirectory } from './files.ts'
import { checkFormat } from './format.ts'
import type { PeerDirectory } from './directory.ts'

/** LevelDB's smallest write buffer: the store only holds the lock. */
const BUFFER = 64 * 1024

/** An exclusive lock on a directory, until it is released or the process ends. */
export interface DirectoryLock extends AsyncDisposable {
  release(): Promise<void>
}

/**
 * Locks a directory against other peers and commands, including the programs of the Go release.
 *
 * The Go programs use a POSIX record lock on `cluster.lock`, which the system releases when their process ends.
 * Nothing in this process may open `cluster.lock` or lock the directory again meanwhile: the lock belongs to the
 * process, and closing any descriptor of the file releases it.
 *
 * @throws ClusterError `ERR_DIRECTORY_LOCKED`, with Go's message and, if known, the process that holds the lock;
 *   `ERR_FILE_ACCESS` if the user cannot write there; `ERR_DATASTORE_FULL` if there is no space for the lock;
 *   `ERR_NEWER_FORMAT` if a newer version has raised the format of the directory
 */
export async function lockDirectory(directory: PeerDirectory, program: string): Promise<DirectoryLock> {
  // In a directory that the user cannot use at all, the lock fails with the message of the Go release.
  const isUsable = await access(directory.path, constants.X_OK).then(
    () => true,
    () => false
  )
  if (isUsable) await checkFormat(directory)
  const store = await openStore(directory, program)
  const release = async (): Promise<void> => {
    // As in the Go release, delete the file first, so that no other process waits for a lock on a deleted file.
    await rm(directory.lock, { force: true })
    await store.close()
  }
  return { release, [Symbol.asyncDispose]: release }
}

async function openStore(directory: PeerDirectory, program: string): Promise<LockingDatabase> {
  try {
    await makeDirectory(directory.path)
    return await lockFile(directory.lock, {
      scratch: directory.path,
      createDatabase: (location) => new ClassicLevel(location, { cacheSize: 0, writeBufferSize: BUFFER })
    })
  } catch (err) {
    throw await refused(directory, program, err)
  }
}

async function refused({ lock }: PeerDirectory, program: string, cause: unknown): Promise<ClusterError> {
  const advice =
    `If no other ${program} process is running, remove ${lock}, or make sure that the config folder is writable ` +
    `for the user running ${program}.`
  if (!isLockedError(cause)) {
    const root = rootOf(cause)
    const reason = `cannot acquire lock: Lock Create of ${lock} failed: ${fileFailure('open', lock, root)}`
    const code = codeOf(root)
    if (code !== 'ERR_DATASTORE_FULL' && (root as NodeJS.ErrnoException).syscall === 'symlink') {
      const fix = 'The lock needs a temporary link. Set TMPDIR to a writable directory that supports symbolic links.'
      return new ClusterError('ERR_FILE_ACCESS', `${reason}. ${fix}`, { cause })
    }
    return new ClusterError(code, code === 'ERR_DATASTORE_FULL' ? reason : `${reason}. ${advice}`, { cause })
  }
  const holder = await lockHolder(lock)
  const who = holder === undefined ? '' : `\n  It is held by ${holder}.`
  return new ClusterError('ERR_DIRECTORY_LOCKED', `lock ${lock}: someone else has the lock. ${advice}${who}`, { cause })
}

/** Error code for a failure. LevelDB reports a full disk only by its message. */
function codeOf(root: unknown): 'ERR_FILE_ACCESS' | 'ERR_DATASTORE_FULL' | 'ERR_DIRECTORY_LOCKED' {
  if (isDenied(root)) return 'ERR_FILE_ACCESS'
  return isDiskFullMessage(messageOf(root)) ? 'ERR_DATASTORE_FULL' : 'ERR_DIRECTORY_LOCKED'
}

/** Returns the system error that LevelDB has wrapped. */
function rootOf(err: unknown): unknown {
  const cause = (err as Error | undefined)?.cause
  return cause === undefined ? err : rootOf(cause)
}

/** Process ID and command line of the process that holds the lock on a file; undefined if unknown. */
export async function lockHolder(file: string): Promise<string | undefined> {
  try {
    const pid = lockingProcess(await readFile('/proc/locks', 'utf8'), await stat(file))
    if (pid === undefined || pid === '0') return undefined
    return await processName(pid)
  } catch {
    return undefined
  }
}

/** Device and inode of a file. */
type FileId = Pick<Stats, 'dev' | 'ino'>

/**
 * ID of the process that holds the lock on a file. Compares the device as well, since inodes are unique only within a
 * file system.
 *
 * @param locks - content of `/proc/locks`, in which a file is `MAJOR:MINOR:INODE`
 */
export function lockingProcess(locks: string, { dev, ino }: FileId): string | undefined {
  const major = (dev >>> 8) & 0xfff
  const minor = (dev & 0xff) | ((dev >>> 12) & 0xfff00)
  for (const [, pid, ...place] of locks.matchAll(/\s(\d+)\s+([0-9a-f]+):([0-9a-f]+):(\d+)\s/g)) {
    const [lockMajor, lockMinor] = place.map((part) => Number.parseInt(part, 16))
    if (place[2] !== String(ino) || lockMajor !== major) continue
    // File systems without a device of their own (btrfs, overlay) use several minor numbers, so for them the minor
    // number is ignored.
    if (major === 0 || lockMinor === minor) return pid
  }
  return undefined
}
