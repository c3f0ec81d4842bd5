/**
 * Writes or restores a snapshot in one call. These functions keep no record of the alias, so they cannot detect a
 * rollback.
 */
import { realpath } from 'node:fs/promises'
import { resolve } from 'node:path'
import { defaultAddParams } from '@ipfs-cluster/api'
import type { AddParams, AliasTarget } from '@ipfs-cluster/api'
import { hasCode } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { cacheWarning } from './cache/warning.ts'
import { causeOf, invalid, SnapshotError } from './errors.ts'
import { checkNotEmpty } from './files/empty-source.ts'
import { isStream } from './files/entries.ts'
import type { Source } from './files/interface.ts'
import { LiveFiles } from './files/live-files.ts'
import { sourceIdOf } from './files/source-id.ts'
import { surveyOf } from './files/survey.ts'
import { ARCHIVE_WALK, followedPath } from './files/walk.ts'
import type { KeyFile } from './format/key-file.ts'
import type { Recipient } from './format/pages.ts'
import { restore } from './restorer/restore.ts'
import type { RestoreOptions } from './restorer/restore.ts'
import { incompleteVersion, listVersions } from './tree/incomplete.ts'
import { openTree } from './tree/open.ts'
import { chooseRecipients } from './trust/recipients.ts'
import { NO_RECORD } from './trust/record.ts'
import { acceptVersion, evidenceOf } from './trust/versions.ts'
import { encryptedSource } from './writer/encrypted-source.ts'
import { randomId } from './writer/objects.ts'
import { findPrevious, ownerOf } from './writer/previous.ts'
import type { Previous } from './writer/previous.ts'
import { checkComplete, upload } from './writer/upload.ts'

export interface WriteSnapshotInit {
  /** `NAME` or `OWNER:NAME`. */
  readonly alias: string
  /** A directory or a file, with its modes, owners and times, or a stream. */
  readonly source: Source
  /** The keys that decrypt and authenticate the snapshot. */
  readonly keyFile: KeyFile
  /** Further age public keys that can decrypt the snapshot. @default none */
  readonly recipients?: readonly string[]
  /**
   * The public keys of the last snapshot that are no longer recipients. Any other difference is refused.
   *
   * @default none
   */
  readonly droppedRecipients?: readonly string[]
  /**
   * Retention rules and conditions.
   *
   * @default the alias keeps its rules, and the peer refuses to replace an edit or another source, and a source that
   *   has shrunk to under a tenth
   */
  readonly target?: Omit<AliasTarget, 'name' | 'run' | 'isIncomplete'>
  /** Options of the pin, such as its replication factors. @default the cluster's defaults */
  readonly params?: Partial<AddParams>
  /** Returns true for a relative path to leave out. The path of a directory ends with a slash. @default none */
  readonly ignores?: (path: string) => boolean
  /**
   * A private directory for the cache, for one cluster.
   *
   * @default each run reads all files, and uploads only the changes
   */
  readonly cacheDirectory?: string
  /** Receives warnings, such as that a file has changed while it was read. */
  readonly onWarning?: (text: string) => void
}

export interface RestoreSnapshotInit extends Omit<RestoreOptions, 'root' | 'copy'> {
  /** The alias name that the writer used. */
  readonly alias: string
  /** The root of a version. @default the root of the current version */
  readonly cid?: CID
  /** The path to write to. */
  readonly target: string
  /** The keys, one of which must have written the version. To read another writer's version, use `openTree`. */
  readonly keyFile: KeyFile
}

/**
 * Adds an encrypted snapshot as a version of an alias. An unchanged source adds no version.
 *
 * @returns the root of the version, which becomes current once it is replicated
 * @throws SnapshotError for a source that is empty or not readable; `ERR_INCOMPLETE_SNAPSHOT` after it has stored a
 *   version without the paths that it could not read; `ERR_RECIPIENTS` if a recipient is invalid, or a
 *   previous recipient is neither listed nor dropped; and the errors of the client
 */
export async function writeSnapshot(client: ClusterClient, init: WriteSnapshotInit): Promise<CID> {
  const { alias: name, keyFile, onWarning: warn = () => {} } = init
  const sources = [isStream(init.source) ? init.source : await followedPath(init.source)]
  const cacheDirectory = init.cacheDirectory && resolve(init.cacheDirectory)
  const live = new LiveFiles(warn, { skipsUnreadable: true })
  const walk = { ...ARCHIVE_WALK, live, ignores: init.ignores, omitted: cacheDirectory, needsContent: true }
  checkNotEmpty(sources, walk)
  const run = await client.aliases.startRun(name)
  const described = await client.aliases.get(name).catch((error: unknown) => {
    if (!hasCode(error, 'ERR_UNKNOWN_ALIAS')) throw error
  })
  const alias = { id: name, described: described ?? undefined }
  const previous = await findPrevious(client, { name, described: alias.described, keyFile, record: NO_RECORD })
  const caller = client.hasUserToken ? await client.access.whoami() : undefined
  const { history = randomId(), counter = 0 } = previous.index ?? {}
  const header = {
    alias: name,
    owner: ownerOf(name, caller),
    history,
    counter,
    recipients: recipientsOf(init, previous)
  }
  const path = isStream(init.source) ? init.source.name : await realpath(init.source).catch(() => '')
  const target = { ifSeen: 'none', refusesShrink: true, source: sourceIdOf(path), ...init.target, name, run }
  const params = { ...defaultAddParams(), ...init.params, alias: target }
  const survey = surveyOf(sources, walk)
  const common = { sources, walk, params, survey, alias, cacheDirectory, wrap: false, cluster: '' }
  using source = await encryptedSource({
    ...common,
    header,
    keyFile,
    previous,
    warn,
    onCacheFailure: cacheWarning(warn)
  })
  let root: CID | null | undefined
  try {
    for await (const output of upload(client, source, common, { onProgress() {}, warn })) {
      if (output.warning !== undefined) warn(output.warning)
      root = output.cid
    }
  } catch (error) {
    throw causeOf(error) ?? error
  }
  if (!root) throw invalid('the peer has not confirmed the upload')
  await source.onAdded?.(root)
  checkComplete(live)
  return root
}

/**
 * Restores a version that a key of the reader has authenticated for the alias.
 *
 * @throws SnapshotError `ERR_NOT_AUTHENTIC` for any other content, `ERR_INCOMPLETE_RESTORE` if some entries have
 *   failed, `ERR_ATTRIBUTES` if only modes, owners or times are missing, `ERR_INCOMPLETE_VERSION` after restoring an
 *   incomplete version, and the errors of the client
 */
export async function restoreSnapshot(client: ClusterClient, init: RestoreSnapshotInit): Promise<void> {
  const { alias, keyFile, signal, archive = false } = init
  const root = init.cid ?? (await client.contentStat(`@${alias}`, { signal })).cid
  if (root === undefined) throw invalid(`the peer has not resolved the alias ${alias}`)
  const tree = await openTree(client, root, { keys: async () => keyFile, signal })
  const typed = { alias, isCurrent: init.cid === undefined, requiresEncryption: true, allowsUnauthenticated: false }
  if (!acceptVersion({ typed, recorded: NO_RECORD, ...evidenceOf(await tree.protection()) }).isAccepted)
    throw new SnapshotError('ERR_NOT_AUTHENTIC', `no key in ${keyFile.path} has written this version of ${alias}`)
  await restore(await tree.select([], { archive }), { ...init, root: resolve(init.target) })
  const incomplete = incompleteVersion(await listVersions(client, alias), root, typed.isCurrent)
  if (incomplete !== undefined) throw incomplete
}

function recipientsOf(init: WriteSnapshotInit, previous: Previous): readonly Recipient[] {
  const { keyFile, recipients: to = [], droppedRecipients: drop = [] } = init
  // The library looks up no user, so it names each recipient of the last snapshot by its key.
  const authenticated = previous.index?.recipients.map(({ key, role }) => ({
    key,
    role: role === 'writer' ? role : 'named'
  }))
  const choice = chooseRecipients({
    typed: { ownKeys: keyFile.publicKeys, to, drop, owner: undefined },
    recorded: { typed: [], userKeys: new Map() },
    authenticated: authenticated ?? [],
    reported: { caller: undefined, members: undefined, userKeys: new Map() }
  })
  if (!('refusal' in choice)) return choice.recipients
  const problem =
    choice.refusal === 'not-typed'
      ? `the last snapshot is also encrypted for ${choice.names.join(', ')}`
      : 'a recipient is not a public key, or is dropped too'
  throw new SnapshotError('ERR_RECIPIENTS', `${problem}. List each key in either recipients or droppedRecipients`)
}
