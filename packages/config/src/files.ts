import { mkdir } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { ClusterError } from '@ipfs-cluster/api'
import { isEncodingError, readUserText, replaceFile } from '@ipfs-cluster/runtime'

/**
 * Replaces a file of the peer directory atomically, and gives it exactly the specified permissions.
 *
 * @param owner - the owner of the file if root writes it, which defaults to root
 * @throws ClusterError `ERR_FILE_ACCESS` if the user has no permission
 */
export async function writeFileAtomic(
  path: string,
  text: string,
  mode: number,
  owner?: { uid: number; gid: number }
): Promise<void> {
  const write = async (file: FileHandle): Promise<void> => {
    await file.writeFile(text)
    if (owner !== undefined && process.getuid?.() === 0) await file.chown(owner.uid, owner.gid)
    // The umask may have reduced the mode, so it is set again.
    await file.chmod(mode)
  }
  try {
    await replaceFile(path, write, { mode })
  } catch (err) {
    throw accessError('open', path, err)
  }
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

/**
 * Reads a `peerstore` file; empty if it does not exist. A crash can tear the file, so its valid lines count even if
 * others have an invalid encoding.
 *
 * @param onInvalid - receives that refusal. The peer logs it when it loads its address book
 */
export async function readPeerstore(path: string, onInvalid: (error: Error) => void = () => {}): Promise<string> {
  try {
    return await readUserText(path, { onInvalid })
  } catch (err) {
    if ((err as NodeJS.ErrnoException).code === 'ENOENT') return ''
    throw err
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

/** Describes a failed file operation in the words of the Go release. */
export function fileFailure(operation: string, path: string, err: unknown): string {
  if (isEncodingError(err)) return err.message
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
