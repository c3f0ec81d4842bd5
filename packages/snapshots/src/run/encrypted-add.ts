/** Decides on what an encrypted upload builds, and for whom it is encrypted. Import this module dynamically. */
import { resolve } from 'node:path'
import { WholeFileTree } from '../legacy/index.ts'
import { confirmedUsers } from '../legacy/records.ts'
import type { ExclusionInputs } from '../trust/exclusion.ts'
import { withIndex } from '../trust/record.ts'
import type { TrustRecord } from '../trust/record.ts'
import { isUnauthenticatedFormat } from '../trust/versions.ts'
import { checkSources, encryptedSource } from '../writer/encrypted-source.ts'
import type { UploadSource } from '../writer/interface.ts'
import { randomId } from '../writer/objects.ts'
import type { WrittenDirectory } from '../writer/page-writer.ts'
import type { SourceInit } from '../writer/source.ts'
import { callerOf, isOfOtherUser, liveVersions, ownerOf } from './alias.ts'
import { checkContinuity } from './continuity.ts'
import type { CopyUpload } from './copy-upload.ts'
import { ExcludedKeys } from './excluded-keys.ts'
import { findPrevious } from './previous.ts'
import type { Search } from './previous.ts'
import { parseRecipients, resolveRecipients } from './recipients.ts'
import type { AliasRecord } from './records.ts'
import type { Session } from './session.ts'
import { SizeGuard } from './size-guard.ts'

const NO_HISTORY = '0'.repeat(32)

export interface EncryptedAddInit extends SourceInit {
  /** Both are undefined for an upload without an alias. */
  readonly local: AliasRecord | undefined
  readonly copy: CopyUpload | undefined
  /** The trust record. Read it before the alias, or it could already contain the counter of a concurrent run. */
  readonly record: TrustRecord
  /** Wraps the paths in a directory. Required for several paths. */
  readonly wrap: boolean
  readonly recipients: readonly string[] | undefined
  readonly droppedRecipients: readonly string[] | undefined
  readonly force: boolean
  readonly hasSourceName: boolean
}

export interface EncryptedUpload {
  readonly source: UploadSource
  /** True if only the client can check for a collapse, because the stored sizes cannot be compared. */
  readonly checksSizeAlone: boolean
}

/** @throws SnapshotError for a refusal, for a source that cannot be added, and if the newest version has a newer format */
export async function encryptedUpload(session: Session, init: EncryptedAddInit): Promise<EncryptedUpload> {
  const { local, copy, isDryRun = false } = init
  const name = local?.name ?? ''
  const described = init.alias?.described
  const typed = { to: parseRecipients(init.recipients), drop: parseRecipients(init.droppedRecipients) }
  await checkSources(init)
  const keyFile = await session.keys()
  const known = { name, described, keyFile, record: init.record }
  const [caller, search] = await Promise.all([callerOf(session.client, session.signal), findPrevious(session, known)])
  const { previous } = search
  const formerReaders = isUnauthenticatedFormat(search.newest) ? await formerReadersOf(session, init) : []
  const withPrevious = (record: TrustRecord): TrustRecord =>
    previous.index ? withIndex(record, previous.index, 'read') : record
  const authenticated = lastOwnVersion(search, init)
  const excluded = await ExcludedKeys.open(session, { local, described, record: init.record, authenticated })
  const isReplaced = search.newest === 'wrong-key' || search.newest === 'other-key'
  excluded.checkKeyFile({ isOwner: !isOfOtherUser(name, caller), isReplaced, isEdit: false })
  const { hasRecordedKey: isRecordedKeyExcluded } = excluded
  const warning =
    copy && checkContinuity({ ...init, ...known, ...search, copy, caller, formerReaders, isRecordedKeyExcluded })
  // The version is recorded first. Otherwise, the peer could hide it after the upload is refused because of its
  // recipients.
  await local?.update(withPrevious)
  const record = withPrevious(init.record)
  const { recipients, save } = await resolveRecipients(session, {
    ...typed,
    local,
    described,
    record,
    caller,
    excluded
  })
  if (warning !== undefined) session.warn(warning)
  if (search.newest === 'wrong-key' && record.counter === 0 && typed.to.length === 0)
    session.warn('your key cannot read the previous version, so you must name each of its further recipients again')
  if (!isDryRun) await save()
  // Without an alias, the cache only resumes an interrupted upload, so all runs share one history.
  const history = local === undefined ? NO_HISTORY : (record.history ?? (await startHistory(local, isDryRun)))
  const owner = local === undefined ? '' : ownerOf(name, caller)
  const isEnabled = init.params.alias?.refusesShrink === true
  const guard = await SizeGuard.open(session, { ...known, record, search, isEnabled })
  const onAdded = async ({ root, index, bytes }: WrittenDirectory): Promise<void> =>
    local?.update((current) => ({
      ...withIndex(current, index, 'written'),
      sizes: guard.sizesWith(current, root.cid, bytes),
      keyFile: keyFile && resolve(keyFile.path)
    }))
  const source = await encryptedSource({
    ...init,
    cluster: session.store.hosts.join(' '),
    header: { alias: name, owner, history, counter: record.counter, recipients },
    keyFile,
    previous: search.tree instanceof WholeFileTree ? { reason: 'the previous version has an older format' } : previous,
    warn: session.warn,
    onWritten: ({ index, bytes }) => guard.check(bytes, index.isIncomplete),
    onAdded
  })
  return { source, checksSizeAlone: guard.replacesPeer }
}

/** A writer that cannot read the newest version relies on its record, as it does for the continuity. */
function lastOwnVersion(
  { previous, version, newest }: Search,
  { alias, record }: EncryptedAddInit
): ExclusionInputs['authenticated'] {
  if (previous.index !== undefined)
    return version && { version: version.version, recipients: previous.index.recipients }
  const [unreadable] = newest === 'unreadable' ? liveVersions(alias?.described) : []
  return unreadable?.isEncrypted === true ? { version: unreadable.version, recipients: record.recipients } : undefined
}

/** Returns the users for whom an earlier release has encrypted the alias without `recipients`, and who still share it. */
async function formerReadersOf({ store }: Session, { alias, record }: EncryptedAddInit): Promise<string[]> {
  const { name = '', readers = [], writers = [] } = alias?.described ?? {}
  const confirmed = confirmedUsers((await store.readConfirmedUsers?.()) ?? {}, name)
  const isDecided = (user: string): boolean => record.typed.some(([typed]) => typed === user)
  return confirmed.filter((user) => [...readers, ...writers].includes(user) && !isDecided(user))
}

async function startHistory(local: AliasRecord, isDryRun: boolean): Promise<string> {
  return isDryRun ? randomId() : local.startHistory(randomId())
}
