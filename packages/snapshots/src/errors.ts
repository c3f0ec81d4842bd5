import { plainReason } from '@ipfs-cluster/api'
import type { ErrorCode } from '@ipfs-cluster/api'
import { ApiError, TransportError } from '@ipfs-cluster/client'
import { messageOf } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'

/** The situations in which a write or a read is refused before it changes anything. Each has at least one remedy. */
export const REFUSALS = [
  /** The content must be encrypted or decrypted, but there is no key file. */
  'ERR_NO_KEY',
  /** No key of the reader decrypts the content. */
  'ERR_WRONG_KEY',
  /** No key of the reader has authenticated the version for its alias. */
  'ERR_NOT_AUTHENTIC',
  /** The alias is encrypted, but the new content is not. */
  'ERR_ENCRYPTED_ALIAS',
  /** The cluster may publish a snapshot whose user has chosen neither encryption nor plaintext. */
  'ERR_PUBLIC_CLUSTER',
  /** The key of the writer has not written the newest version. */
  'ERR_OTHER_KEY',
  /** A user whose write access has ended has the key of the writer, or that of a recipient. */
  'ERR_EXCLUDED_KEY',
  /** The newest version does not continue the recorded history, as after a rollback. */
  'ERR_OTHER_HISTORY',
  /** The writer has no record of the alias, and cannot read its versions. */
  'ERR_UNKNOWN_HISTORY',
  /** The record belongs to the alias of another user. */
  'ERR_OTHER_OWNER',
  /** The recipients would differ from those of the last version, but the writer has requested no such change. */
  'ERR_RECIPIENTS',
  /** A named recipient is a user whose share has ended. */
  'ERR_SHARE_ENDED',
  /** The public key of a user is missing or not trusted. */
  'ERR_USER_KEY',
  /** The working copy lacks an edit, or the version of another writer. */
  'ERR_UNSEEN_VERSION',
  /** The snapshots of the alias come from another machine or directory. */
  'ERR_OTHER_SOURCE',
  /** A restore of the source is unfinished, or has left a conflict or paths that the alias has removed. */
  'ERR_UNMERGED',
  /** The content has under a tenth of the size of the current version. */
  'ERR_SHRUNKEN'
] as const

export type RefusalCode = (typeof REFUSALS)[number]

/** The options of `writeSnapshot` and `restoreSnapshot` that can end a refusal. */
export interface RemedyOptions {
  readonly alias?: string
  readonly version?: string
  /** The path of a key file. Empty if it is unknown. */
  readonly keyFile?: string
  readonly encrypt?: boolean
  readonly recipients?: readonly string[]
  readonly droppedRecipients?: readonly string[]
  readonly sourceName?: string
  readonly ifCid?: CID
  readonly force?: true
  readonly allowsShrink?: true
  readonly allowsUnauthenticated?: true
  readonly isRaw?: true
}

/** The call of `restoreSnapshot` that updates a working copy, or finishes a restore. */
export interface RemedyRestore {
  /** Absent only to finish a restore by `cid`. */
  readonly alias?: string | undefined
  readonly cid?: CID | undefined
  /** The names of the path below the root. Absent for the root. */
  readonly path?: readonly string[] | undefined
  /** Absent for the current version. */
  readonly version?: string | undefined
  readonly target: string
  readonly archive: boolean
  readonly encrypt: boolean
  /** @default false */
  readonly isRaw?: boolean | undefined
  /** The path of the key file. Absent for the personal one. */
  readonly keyFile?: string | undefined
}

/** The call of `restoreSnapshot` that reads content by its CID, and so without verifying its writer. */
export interface RemedyDownload {
  readonly cid: CID
  /** The names of the path below the root. */
  readonly path: readonly string[]
}

/** A way to end a refusal or a warning. */
export interface Remedy {
  /** The aim or the condition, which begins a sentence. If no other field is set, it is the whole advice. */
  readonly text: string
  /** The options to repeat the call with. */
  readonly add?: RemedyOptions
  /** The options to repeat the call without. For `encrypt`, whose default is true, pass false. */
  readonly omit?: RemedyOptions
  /** True if later calls do not need these options, even if a job would. @default false */
  readonly isOnce?: boolean
  /** The restore to run before the call is repeated. */
  readonly restore?: RemedyRestore
  /** The restore to run instead of the call. Give it a new directory, because the peer has chosen the CID. */
  readonly download?: RemedyDownload
  /** The arguments of `ipfs-cluster-ctl` to run before the call is repeated. */
  readonly command?: readonly string[]
}

/** The kinds of {@link SnapshotError}. */
export type SnapshotErrorCode =
  | RefusalCode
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
  /** The peer runs the Go release, which lacks a feature. */
  | 'ERR_GO_PEER'
  /** An age file is truncated or corrupt. */
  | 'ERR_CORRUPT'
  /** A block, an index, a page or a response is not valid. */
  | 'ERR_INVALID_CONTENT'
  /** The snapshot was written by a later version of this package. */
  | 'ERR_NEWER_FORMAT'
  /** The snapshot has a format that only a development build has written. */
  | 'ERR_OLDER_FORMAT'
  /** A path does not exist in an encrypted snapshot. */
  | 'ERR_NO_ENTRY'
  /** An edit names a path that does not exist. */
  | 'ERR_NO_EDITED_PATH'
  /** An edit would replace or move an entry in a way that is not allowed. */
  | 'ERR_BAD_EDIT'
  /** A restore would replace a file whose content differs. */
  | 'ERR_FILE_DIFFERS'
  /** A restore has filled the gaps of an incomplete version, and has kept the files in which that version differs. */
  | 'ERR_KEPT_NEWER'
  /** A restore saved all paths except those where a local entry differs, and reported the conflicts. */
  | 'ERR_CONFLICT'
  /** The superuser would have to follow a path that another account can change. */
  | 'ERR_UNSAFE_PATH'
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
  /** The ways to end a refusal. The first one loses no content. */
  readonly remedies: readonly Remedy[]

  constructor(
    code: SnapshotErrorCode,
    message: string,
    options?: ErrorOptions & { advice?: string; remedies?: readonly Remedy[] }
  ) {
    super(message, options)
    this.code = code
    this.advice = options?.advice
    this.remedies = options?.remedies ?? []
  }
}

/** @param remedies - in the order of preference. Those that do not apply are false or undefined. */
export function refusal(
  code: RefusalCode,
  message: string,
  ...remedies: (Remedy | false | undefined)[]
): SnapshotError {
  return new SnapshotError(code, message, { remedies: remedies.filter((each) => each !== false && each !== undefined) })
}

/** True for a SnapshotError with the code. */
export function isSnapshotError(error: unknown, code: SnapshotErrorCode): error is SnapshotError {
  return error instanceof SnapshotError && error.code === code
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

/** The last remedy for a user who has no key file for content that is already stored. */
export const RESTORE_KEY: Remedy = {
  text: 'If the key file is lost, restore it from your backup. A new key cannot read the existing versions.'
}

/**
 * The refusal of content that has collapsed, whether the peer or the client has found that.
 *
 * @param otherCause - a further situation in which the content is right
 */
export function shrunken(problem: string, otherCause?: string): SnapshotError {
  return refusal(
    'ERR_SHRUNKEN',
    problem,
    { text: 'Check that the volume is mounted, and that the program which writes the input has succeeded.' },
    {
      text: `If the content has shrunk on purpose${otherCause ? `, or ${otherCause}` : ''}`,
      add: { allowsShrink: true }
    }
  )
}
