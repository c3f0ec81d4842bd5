/**
 * The *continuity rule* of an encrypted alias: a writer adds a version only if its key has written the newest one, in
 * the recorded history. Only the owner can hand the alias over to another key. Pure.
 */
import { resolve } from 'node:path'
import { cidToText } from '@ipfs-cluster/api'
import type { Alias, WhoAmI } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { refusal } from '../errors.ts'
import type { Remedy, SnapshotError } from '../errors.ts'
import type { KeyFile } from '../format/key-file.ts'
import type { TrustRecord } from '../trust/record.ts'
import { DOUBTS, isUnauthenticatedFormat } from '../trust/versions.ts'
import type { Doubt } from '../trust/versions.ts'
import { isOfOtherUser, liveVersions } from './alias.ts'
import type { CopyUpload } from './copy-upload.ts'
import type { Search } from './previous.ts'

const SHARED_KEY = 'All writers of an encrypted alias share one key file, which is made for that alias alone'

export interface Continuity extends Search {
  readonly name: string
  readonly described: Alias | undefined
  readonly record: TrustRecord
  readonly keyFile: KeyFile | undefined
  readonly caller: WhoAmI | undefined
  readonly copy: Pick<CopyUpload, 'seen' | 'ownAlias' | 'defaultSource' | 'restore'>
  readonly force: boolean
  readonly hasSourceName: boolean
  /** The users that an earlier release has made recipients, and who must now be named. */
  readonly formerReaders: readonly string[]
  /** True if a former writer has the key that this machine has last used, so that the owner must replace it. */
  readonly isRecordedKeyExcluded: boolean
}

/**
 * Applies the continuity rule to an upload. A writer that cannot read the newest version relies on its record.
 *
 * @returns a warning, if the upload can go on in spite of a doubt
 * @throws SnapshotError for a refusal
 */
export function checkContinuity(continuity: Continuity): string | undefined {
  const { name, described, record, newest, previous, force, copy } = continuity
  const isEncrypted = record.counter > 0 || described?.encrypt === true
  // Plaintext has no key to hand over, so any writer can begin to encrypt it.
  if (newest === 'plaintext' && record.counter === 0) return undefined
  const hasRecord = record.history !== undefined || record.counter > 0
  if (newest === 'unreadable' && isEncrypted && !hasRecord && previous.index === undefined) {
    if (force || continuity.hasSourceName) return undefined
    const sourceName = liveVersions(described).find(({ source }) => source)?.source ?? copy.defaultSource
    throw refusal(
      'ERR_UNKNOWN_HISTORY',
      `this machine has no record of the alias ${name}, and cannot read its versions`,
      sourceName !== copy.defaultSource && copy.ownAlias,
      { text: 'To start a new history in that alias from this machine', add: { sourceName } },
      { text: 'To continue the history with a token that can read content', command: ['ls', `@${name}`] }
    )
  }
  const isOwnKey = newest === 'unreadable' || newest === 'older' || newest === 'other-history'
  if (newest !== undefined && (!isOwnKey || isRetired(continuity)))
    return checkHandover(continuity, isOwnKey ? 'wrong-key' : newest)
  if (record.counter === 0 || force) return undefined
  if (liveVersions(described).length === 0)
    return `the alias ${name} has vanished with its versions. Look for them with "ipfs-cluster-ctl trash ls"`
  // A version that has failed is still listed.
  const hasFailed = described?.versions[0]?.state === 'failed'
  if (newest === 'other-history' || (newest === 'older' && !hasFailed))
    throw otherHistory(name, newest, copy.seen === undefined && copy.ownAlias)
  const isBehind = previous.index !== undefined && previous.index.counter < record.counter
  return isBehind ? `the alias ${name} lacks the last version that this machine has seen` : undefined
}

/** The refusal for an alias whose newest version does not continue the recorded history. */
export function otherHistory(
  name: string,
  doubt: 'older' | 'other-history',
  first?: Remedy | false,
  isEdit = false
): SnapshotError {
  const check = `Check it with "ipfs-cluster-ctl alias show ${name}".`
  if (doubt === 'older')
    return refusal(
      'ERR_OTHER_HISTORY',
      `the alias ${name} has returned to an older version than this machine has seen`,
      {
        text: `${check} If a rollback or a removal explains this, add your files as the next version. To do so`,
        add: { force: true }
      }
    )
  return refusal(
    'ERR_OTHER_HISTORY',
    `the newest version of ${name} ${DOUBTS[doubt]}`,
    first,
    isEdit
      ? { text: `${check} To continue the history of this machine, add the whole directory.` }
      : { text: `${check} To continue the history of this machine`, add: { force: true } },
    { text: 'Only if you have recreated the alias yourself', command: ['ls', '--allow-unauthenticated', `@${name}`] }
  )
}

/** The refusal for a writer whose key has not written the newest version. */
export function otherKey(
  name: string,
  doubt: Doubt | 'wrong-key',
  ...remedies: (Remedy | false | undefined)[]
): SnapshotError {
  const isKey = doubt === 'other-key' || doubt === 'wrong-key'
  const problem = isKey
    ? `your key has not written the newest version of ${name}. ${SHARED_KEY}`
    : `the newest version of ${name} ${DOUBTS[doubt]}`
  return refusal('ERR_OTHER_KEY', problem, ...remedies)
}

/** The remedy that selects the key file of the alias. It names the recorded one, unless that is in use. */
export function aliasKey({ keyFile: recorded }: TrustRecord, used: KeyFile | undefined): Remedy {
  return recorded === undefined || (used !== undefined && recorded === resolve(used.path))
    ? {
        text: 'The alias may use another key file. Copy it from the owner or from your other machine. To use it',
        add: { keyFile: '' }
      }
    : { text: 'To use the key file that this machine has last used for the alias', add: { keyFile: recorded } }
}

/** The remedy that reads a version whose writer cannot be verified. */
export function readByCid(doubt: string, cid: CID, path: readonly string[] = []): Remedy {
  const isFile = doubt === 'age-file'
  const archive = isFile ? ' A directory arrives as an archive for tar.' : ''
  return {
    text: `That version can be read only by its CID.${archive} Keep the result out of each directory that you share. To download it`,
    download: { cid, path: isFile ? [] : path }
  }
}

/** The remedies that add the first authenticated version to an alias of an earlier release. */
function upgradeRemedies({ described, copy, formerReaders }: Continuity, doubt: string): (Remedy | undefined)[] {
  const [newest] = liveVersions(described)
  const download = newest && readByCid(doubt, newest.cid)
  const add = { force: true, ...(formerReaders.length > 0 && { recipients: formerReaders }) } as const
  const hasOtherWork = (described?.writers.length ?? 0) > 0 && copy.seen?.version !== newest?.version
  if (hasOtherWork)
    return [download, { text: 'Another writer may have added it. Once you have merged it into your files', add }]
  const text =
    'If an earlier release has written it, add your files as the next version. The alias keeps its versions and its retention. To do so'
  return [{ text, add }, download]
}

/** True if this machine has seen the alias move away from the key. An excluded writer or a thief may have it. */
function isRetired({ record, keyFile }: Continuity): boolean {
  return keyFile?.publicKeys.some((key) => record.retired.includes(key)) === true
}

/** @returns the warning for a handover to the key of this writer */
function checkHandover(continuity: Continuity, doubt: Doubt | 'wrong-key'): string | undefined {
  const { name, described, record, keyFile, caller, force, copy, previous } = continuity
  const { seen } = copy
  const [newest] = liveVersions(described)
  const isOwner = !isOfOtherUser(name, caller)
  const isOtherKey = doubt === 'other-key' || doubt === 'wrong-key'
  const hasNewest = newest !== undefined && seen?.root === cidToText(newest.cid)
  const isByTeammate = record.keyFile !== undefined && caller !== undefined && newest?.author !== caller.name
  const isShared = isByTeammate || (described?.writers.length ?? 0) > 0
  // A job that still has a former key, or lacks the option for the shared one, must not take over the alias.
  const isFormer = isRetired(continuity) || (doubt === 'wrong-key' && previous.index !== undefined)
  const isMistake = isFormer || (keyFile?.isPersonal === true && isShared)
  // After an upgrade, the only writer of an alias keeps their key.
  if (isOwner && force && !isShared && isUnauthenticatedFormat(doubt)) return undefined
  const mustReplace = continuity.isRecordedKeyExcluded && isOtherKey
  const isMerged = mustReplace ? seen?.version === newest?.version : hasNewest && seen?.isDownload === true
  if (isOwner && (force || (isMerged && !isMistake)))
    return `${keyFile?.path} takes over the alias ${name}. Each other writer now needs that key`

  const useKey = isOtherKey && aliasKey(mustReplace ? { ...record, keyFile: undefined } : record, keyFile)
  if (!isOwner) throw otherKey(name, doubt, useKey, { text: 'Only its owner can hand the alias over to another key.' })
  // A machine that has recorded a later format is being shown a rollback or a forgery, and not the result of an upgrade.
  if (isUnauthenticatedFormat(doubt) && (record.history === undefined || record.counter === 0))
    throw otherKey(name, doubt, ...upgradeRemedies(continuity, doubt))
  const handOver: Remedy = {
    text: 'To switch the alias to this key, and upload your files without merging',
    add: { force: true }
  }
  // After the user has selected a new key, the recorded one is the key that they mean to give up.
  const isNewKey = !isMistake && (seen?.isOlder === true || (hasNewest && keyFile?.isPersonal !== true))
  const isForged = doubt === 'other-key' && useKey !== false && useKey.add?.keyFile === ''
  throw otherKey(
    name,
    doubt,
    seen === undefined && copy.ownAlias,
    mustReplace &&
      seen?.root !== undefined &&
      !isMerged && {
        text: 'To receive that version with the old key',
        restore: { ...copy.restore, keyFile: record.keyFile }
      },
    ...(isNewKey || isForged || (mustReplace && !isMistake) ? [handOver, useKey] : [useKey, handOver]),
    doubt === 'other-key' && { text: 'If that version is an import or your key is a recovery key, download it first.' }
  )
}
