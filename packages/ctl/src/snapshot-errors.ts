/** Maps the errors of the snapshot engine to exit statuses, and to advice that names flags and commands. */
import { escapeBytes, escapeControls } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { CommandContext } from '@ipfs-cluster/cli-kit'
import { reasonOf, SnapshotError } from '@ipfs-cluster/snapshots/errors'
import type { SnapshotErrorCode } from '@ipfs-cluster/snapshots/errors'
import { EXIT } from './exit-status.ts'
import type { Globals } from './globals.ts'
import { hintOf } from './remedies.ts'

interface Presentation {
  readonly status: number
  /** Text appended to the message, because warnings and WebDAV responses include no hints. */
  readonly ending?: string
  /** Suggested fixes. The first hint continues the advice of the error. */
  readonly hints?: readonly string[]
}

const PRESENTATIONS: Readonly<Record<SnapshotErrorCode, Presentation>> = {
  ERR_BAD_SOURCE: { status: EXIT.failed },
  ERR_NOT_RECURSIVE: { status: EXIT.failed, hints: ['To add a directory, use -r.'] },
  ERR_EMPTY_SOURCE: {
    status: EXIT.unreadable,
    hints: ['For standard input, use "-". If it is empty on purpose, add --force.']
  },
  ERR_UNREADABLE_SOURCE: {
    status: EXIT.unreadable,
    hints: ['Fix the paths in the warnings, and check that their volume is mounted.']
  },
  ERR_INCOMPLETE_SNAPSHOT: {
    status: EXIT.incomplete,
    hints: [
      'The snapshot lacks only the paths in the warnings. Make them readable, or exclude each with "--ignore PATH".'
    ]
  },
  ERR_KEY_NOT_CREATED: {
    status: EXIT.failed,
    hints: ['Choose another path with --key-file. An existing key file is never overwritten.']
  },
  ERR_BAD_KEY_FILE: {
    status: EXIT.failed,
    hints: [
      'Select a key with --key-file, or restore the file from your backup.',
      'Only for new content, create a key with "ipfs-cluster-ctl key add".'
    ]
  },
  ERR_NO_KEY: { status: EXIT.failed },
  ERR_WRONG_KEY: { status: EXIT.failed },
  ERR_NOT_AUTHENTIC: { status: EXIT.failed },
  ERR_ENCRYPTED_ALIAS: { status: EXIT.failed },
  ERR_PUBLIC_CLUSTER: { status: EXIT.failed },
  ERR_OTHER_KEY: { status: EXIT.failed },
  ERR_EXCLUDED_KEY: { status: EXIT.failed },
  ERR_OTHER_HISTORY: { status: EXIT.failed },
  ERR_UNKNOWN_HISTORY: { status: EXIT.failed },
  ERR_OTHER_OWNER: { status: EXIT.failed },
  ERR_SHARE_ENDED: { status: EXIT.failed },
  ERR_USER_KEY: { status: EXIT.failed },
  ERR_UNSEEN_VERSION: { status: EXIT.refused },
  ERR_OTHER_SOURCE: { status: EXIT.refused },
  ERR_UNMERGED: { status: EXIT.refused },
  ERR_SHRUNKEN: { status: EXIT.unreadable },
  ERR_GO_PEER: { status: EXIT.failed, ending: 'Select another peer with --host.' },
  ERR_CORRUPT: {
    status: EXIT.failed,
    hints: ['Try another peer with --host, or save the encrypted file with --no-decrypt.']
  },
  ERR_INVALID_CONTENT: { status: EXIT.refused },
  ERR_NEWER_FORMAT: { status: EXIT.failed, ending: 'Upgrade ipfs-cluster-ctl.' },
  ERR_OLDER_FORMAT: { status: EXIT.failed },
  ERR_NO_ENTRY: { status: EXIT.refused, hints: ['List its entries with "ipfs-cluster-ctl ls PATH".'] },
  ERR_NO_EDITED_PATH: { status: EXIT.refused, ending: 'Check the path with "ls"' },
  ERR_BAD_EDIT: { status: EXIT.refused },
  ERR_FILE_DIFFERS: { status: EXIT.failed, ending: 'Rename it, and repeat the command' },
  ERR_KEPT_NEWER: {
    status: EXIT.incomplete,
    hints: [
      'The restore is finished, and the job can run. Files that you had deleted between the two versions are back.',
      'To get exactly this version instead, restore it into a new directory.'
    ]
  },
  ERR_CONFLICT: {
    status: EXIT.incomplete,
    hints: [
      'All other files are restored. Your conflicting files are unchanged. To get both versions, rename yours and repeat the command. Then merge them.'
    ]
  },
  ERR_UNSAFE_PATH: { status: EXIT.failed },
  ERR_RECIPIENTS: { status: EXIT.failed },
  ERR_TAR_NAME: { status: EXIT.refused, ending: 'Download it without --tar' },
  ERR_INCOMPLETE_RESTORE: {
    status: EXIT.incomplete,
    hints: ['All other files are restored. Repeat the command to retry these, or get them from an earlier version.']
  },
  ERR_INCOMPLETE_VERSION: {
    status: EXIT.incomplete,
    hints: ['All files of this version are restored.']
  },
  ERR_ATTRIBUTES: {
    status: EXIT.incomplete,
    hints: ['All content is restored. For exact attributes, run "get --archive" on a file system that supports them.']
  },
  ERR_FAILED: { status: EXIT.failed }
}

/**
 * Converts an error of the engine. Returns any other error unchanged.
 *
 * @param context - see `hintOf`
 */
export function presented(error: unknown, context?: CommandContext<Globals>): unknown {
  if (!(error instanceof SnapshotError)) return error
  const { status, ending, hints: [first, ...others] = [] } = PRESENTATIONS[error.code]
  const message = ending === undefined ? error.message : `${error.message}. ${ending}`
  const remedies = error.remedies.map((remedy) => hintOf(remedy, context))
  const hints = [...remedies, [error.advice, first].join(' ').trim(), ...others].filter((hint) => hint !== '')
  return new ExitError(`error : ${shown(message)}`, status, { hints: hints.map(shown), cause: error })
}

function shown(text: string): string {
  return escapeControls(escapeBytes(text))
}

/** The message of an error, for use in a warning or a response. */
export function explain(error: unknown): string {
  return reasonOf(presented(error)).replace(/^error ?\w*: /, '')
}

/** Finds an error from reading the content of an upload, which the client wraps in an error of the request. */
export function refusalOf(error: unknown): Error | undefined {
  if (error instanceof ExitError || error instanceof SnapshotError) return error
  return error instanceof Error ? refusalOf(error.cause) : undefined
}
