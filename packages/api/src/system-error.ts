import { escapeBytes } from './content/names.ts'

/** Messages of the Go release for errors of file operations. */
const REASONS: Readonly<Record<string, string>> = {
  EACCES: 'permission denied',
  EEXIST: 'file exists',
  EISDIR: 'is a directory',
  ELOOP: 'too many levels of symbolic links',
  EMFILE: 'too many open files',
  ENAMETOOLONG: 'file name too long',
  ENOENT: 'no such file or directory',
  ENOSPC: 'no space left on device',
  ENOTDIR: 'not a directory',
  EPERM: 'operation not permitted',
  EROFS: 'read-only file system'
}

/** Formats a failed system call as Go does: `lstat nofile.txt: no such file or directory`. */
export function explainSystemError(error: unknown, call: string, path: string): Error {
  const { code, message } = error as Error & { code?: string }
  // This message names the file already.
  if (code === 'ERR_NOT_TEXT') return error as Error
  const reason = code === undefined ? undefined : REASONS[code]
  return new Error(`${call} ${escapeBytes(path)}: ${reason ?? message}`, { cause: error })
}
