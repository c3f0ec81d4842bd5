import { plainReason } from '@ipfs-cluster/api'
import type { ErrorCode } from '@ipfs-cluster/api'
import { ApiError, TransportError } from '@ipfs-cluster/client'
import { messageOf } from '@ipfs-cluster/runtime'

/** The kinds of {@link SnapshotError}. */
export type SnapshotErrorCode =
  /** A source does not exist, or cannot be added with these options. */
  | 'ERR_BAD_SOURCE'
  /** A source is a directory, but the walk is not recursive. */
  | 'ERR_NOT_RECURSIVE'
  /** A source is empty, as with an unmounted volume. */
  | 'ERR_EMPTY_SOURCE'
  /** Some files of a source cannot be read, so nothing was pinned. */
  | 'ERR_UNREADABLE_SOURCE'
  /** A snapshot was stored, but lacks the paths that could not be read. */
  | 'ERR_INCOMPLETE_SNAPSHOT'
  /** A key file cannot be created. */
  | 'ERR_KEY_NOT_CREATED'
  /** A key file cannot be read, or contains an invalid line. */
  | 'ERR_BAD_KEY_FILE'
  /** No key of the reader decrypts the content. */
  | 'ERR_WRONG_KEY'
  /** No key of the reader has authenticated the version for its alias. */
  | 'ERR_NOT_AUTHENTIC'
  /** An age file is truncated or corrupt. */
  | 'ERR_CORRUPT'
  /** A block, an index, a page or a response is not valid. */
  | 'ERR_INVALID_CONTENT'
  /** The snapshot was written by a later version of this package. */
  | 'ERR_NEWER_FORMAT'
  /** The snapshot was written by a build from before the first release. */
  | 'ERR_OLDER_FORMAT'
  /** A path does not exist in an encrypted snapshot. */
  | 'ERR_NO_ENTRY'
  /** An edit names a path that does not exist. */
  | 'ERR_NO_EDITED_PATH'
  /** An edit would replace or move an entry in a way that is not allowed. */
  | 'ERR_BAD_EDIT'
  /** A restore would replace a file whose content differs. */
  | 'ERR_FILE_DIFFERS'
  /** A restore saved all paths except those where a local entry differs, and reported the conflicts. */
  | 'ERR_CONFLICT'
  /** The superuser would have to follow a path that another account can change. */
  | 'ERR_UNSAFE_PATH'
  /** The recipients of a new version would differ from the previous recipients, but the caller requested no change. */
  | 'ERR_RECIPIENTS'
  /** A name cannot be stored in a TAR archive. */
  | 'ERR_TAR_NAME'
  /** A restore saved a version that lacks the paths that its writer could not read. */
  | 'ERR_INCOMPLETE_VERSION'
  /** A restore saved all paths except the failures that it reported. */
  | 'ERR_INCOMPLETE_RESTORE'
  /** A restore saved all content, but could not set some modes, owners or times. */
  | 'ERR_ATTRIBUTES'
  /** The operation cannot be done, for the reason in the message. */
  | 'ERR_FAILED'

/** A failure of this package. The errors of the client pass through unchanged. */
export class SnapshotError extends Error {
  override name = 'SnapshotError'
  readonly code: SnapshotErrorCode
  /** A next step, as a sentence. Absent if the message or the code is sufficient. */
  readonly advice: string | undefined

  constructor(code: SnapshotErrorCode, message: string, options?: ErrorOptions & { advice?: string }) {
    super(message, options)
    this.code = code
    this.advice = options?.advice
  }
}

/** Errors that would also occur for every further entry. */
const FATAL_SYSTEM_CODES = ['ENOSPC', 'EDQUOT', 'EROFS']
const FATAL_CODES: readonly ErrorCode[] = [
  'ERR_UNAUTHORIZED',
  'ERR_FORBIDDEN',
  'ERR_RATE_LIMIT',
  'ERR_OVERLOADED',
  'ERR_NOT_READY',
  'ERR_NOT_RUNNING',
  'ERR_PEER_EXCLUDED',
  'ERR_RECORDS_INCOMPLETE'
]

export function invalid(reason: string): SnapshotError {
  return new SnapshotError('ERR_INVALID_CONTENT', reason)
}

export function incomparable(): SnapshotError {
  const problem = 'cannot compare an encrypted directory with other content'
  return new SnapshotError('ERR_FAILED', `${problem}. Download both, and use diff.`)
}

/** True if another version of this package wrote the content. Never treat such content as damaged. */
export function isOtherFormat(error: unknown): error is SnapshotError {
  return error instanceof SnapshotError && ['ERR_NEWER_FORMAT', 'ERR_OLDER_FORMAT'].includes(error.code)
}

/** True for an error that affects the whole operation, and not only one entry. */
export function isFatal(error: unknown): boolean {
  if (isOtherFormat(error)) return true
  if (error instanceof ApiError) return FATAL_CODES.includes(error.code)
  const { code = '', name } = ((error as Error).cause ?? error) as NodeJS.ErrnoException
  return error instanceof TransportError || FATAL_SYSTEM_CODES.includes(code) || name === 'AbortError'
}

/** Returns the message of an error, in a form that fits into another message. */
export function reasonOf(error: unknown): string {
  return plainReason(messageOf(error))
}

/**
 * Finds a SnapshotError in the chain of causes. The client wraps errors from an upload's content in a request error.
 */
export function causeOf(error: unknown): SnapshotError | undefined {
  if (error instanceof SnapshotError) return error
  return error instanceof Error ? causeOf(error.cause) : undefined
}
