import { randomBytes } from 'node:crypto'
import { mkdir, open, rename, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import { ClusterError } from '@ipfs-cluster/api'
import { syncDirectory } from '@ipfs-cluster/runtime'

/**
 * Replaces a file atomically: writes and syncs a temporary file, then renames it. After a crash, the file has either
 * the old or the new content.
 *
 * @param owner - owner of the file if root writes it; absent: root
 * @throws ClusterError `ERR_FILE_ACCESS` if the user has no permission
 */
export async function writeFileAtomic(
  path: string,
  text: string,
  mode: number,
  owner?: { uid: number; gid: number }
): Promise<void> {
  const temporary = `${path}.${randomBytes(4).toString('hex')}.tmp`
  try {
    const file = await open(temporary, 'wx', mode)
    try {
      await file.writeFile(text)
      if (owner !== undefined && process.getuid?.() === 0) await file.chown(owner.uid, owner.gid)
      // The umask may have reduced the mode.
      await file.chmod(mode)
      await file.sync()
    } finally {
      await file.close()
    }
    await rename(temporary, path)
  } catch (err) {
    await rm(temporary, { force: true })
    throw accessError('open', path, err)
  }
  await syncDirectory(dirname(path))
}

/**
 * Creates the directory of a peer, accessible only for its owner, unless it exists.
 *
 * @throws ClusterError `ERR_FILE_ACCESS` if the user has no permission
 */
export async function makeDirectory(path: string): Promise<void> {
  try {
    await mkdir(path, { recursive: true, mode: 0o700 })
  } catch (err) {
    throw accessError('mkdir', path, err)
  }
}

/** Converts missing permissions to a ClusterError with advice. Returns other errors unchanged. */
function accessError(operation: string, path: string, cause: unknown): unknown {
  if (!isDenied(cause)) return cause
  return new ClusterError('ERR_FILE_ACCESS', fileFailure(operation, path, cause), { cause })
}

/** True for errors about missing permissions and read-only file systems. */
export function isDenied(err: unknown): boolean {
  return ['EACCES', 'EPERM', 'EROFS'].includes((err as NodeJS.ErrnoException).code ?? '')
}

/** Message about a failed file operation, in the form of Go. */
export function fileFailure(operation: string, path: string, err: unknown): string {
  const code = (err as NodeJS.ErrnoException).code ?? ''
  const reason = SYSTEM_MESSAGES[code] ?? (err instanceof Error ? err.message : String(err))
  return `${operation} ${path}: ${reason}`
}

const SYSTEM_MESSAGES: Readonly<Record<string, string>> = {
  ENOENT: 'no such file or directory',
  EACCES: 'permission denied',
  EPERM: 'operation not permitted',
  ENOTDIR: 'not a directory',
  EISDIR: 'is a directory',
  EROFS: 'read-only file system',
  ENOSPC: 'no space left on device'
}
