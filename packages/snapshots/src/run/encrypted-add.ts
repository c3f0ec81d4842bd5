/** Decides on what an encrypted upload builds, and for whom it is encrypted. Import this module dynamically. */
import type { WhoAmI } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import {
  checkSources,
  encryptedSource,
  findPrevious,
  olderFormat,
  ownerOf,
  randomId
} from '@ipfs-cluster/snapshots/encryption'
import type { Previous } from '@ipfs-cluster/snapshots/encryption'
import { withIndex } from '@ipfs-cluster/snapshots/trust'
import type { TrustRecord } from '@ipfs-cluster/snapshots/trust'
import { liveRoots } from '@ipfs-cluster/snapshots/writer'
import type { SourceInit, UploadSource } from '@ipfs-cluster/snapshots/writer'
import { optionalKeys } from '../get/keys.ts'
import type { LocalAlias } from '../local-alias.ts'
import { describeDoubt } from '../get/doubts.ts'
import { parseRecipientFlags, resolveRecipients } from './recipients.ts'
import type { RecipientFlags } from './recipients.ts'

const NO_HISTORY = '0'.repeat(32)

export interface EncryptedAddInit extends SourceInit, RecipientFlags {
  readonly io: Io
  /** The local state of the alias. Undefined for an upload without an alias. */
  readonly local: LocalAlias | undefined
  /** The trust record. Read it before the alias, or it could already contain the counter of a concurrent run. */
  readonly record: TrustRecord
  /** Value of `--key-file`. */
  readonly keyFile: string
  readonly caller: WhoAmI | undefined
  /** Wraps the paths in a directory. Required for several paths. */
  readonly wrap: boolean
  /** Continues the recorded history, even if the newest version is older or belongs to another history. */
  readonly force: boolean
  /** The addresses of the peers. */
  readonly hosts: readonly string[]
  readonly warn: (text: string) => void
}

/**
 * @throws ExitError for a key that is missing or not trusted, and for a rollback; SnapshotError for an argument that
 * cannot be added, and if the newest version has another format
 */
export async function encryptedUpload(client: ClusterClient, init: EncryptedAddInit): Promise<UploadSource> {
  const { io, local, isDryRun = false } = init
  const name = local?.name ?? ''
  const described = init.alias?.described
  const flags = parseRecipientFlags(init)
  await checkSources(init)
  const keyFile = await optionalKeys(io, init.keyFile)
  const previous = await findPrevious(client, { name, described, keyFile, record: init.record })
  checkContinuity(name, init, previous)
  const withPrevious = (record: TrustRecord): TrustRecord =>
    previous.index ? withIndex(record, previous.index) : record
  // The version is recorded first. Otherwise, the peer could hide it after the upload is refused because of its
  // recipients.
  await local?.update(withPrevious)
  const record = withPrevious(init.record)
  const { recipients, save } = await resolveRecipients(client, { ...init, ...flags, described, keyFile, record })
  if (!isDryRun) await save()
  // Without an alias, the cache only resumes an interrupted upload, so all runs share one history.
  const history = local === undefined ? NO_HISTORY : (record.history ?? (await startHistory(local, isDryRun)))
  const owner = local === undefined ? '' : ownerOf(name, init.caller)
  return encryptedSource({
    ...init,
    cluster: init.hosts.join(' '),
    header: { alias: name, owner, history, counter: record.counter, recipients },
    keyFile,
    previous,
    onAdded: async (index) => local?.update((current) => withIndex(current, index))
  })
}

/** Warns unless the alias ends with the last version that this machine has recorded. @throws ExitError for a replay */
function checkContinuity(
  name: string,
  { alias, record, force, warn }: EncryptedAddInit,
  { index, doubt }: Previous
): void {
  if (record.counter === 0 || force) return
  if (liveRoots(alias?.described).length === 0)
    return warn(`the alias ${name} has vanished with its versions. Look for them with "ipfs-cluster-ctl trash ls"`)
  // A writer without a private key cannot read the format of a version. Only format 1 recorded no history, so a record
  // without one is taken for that format.
  if (record.history === undefined && index === undefined) throw olderFormat(1)
  // A version that has failed is still listed.
  const hasFailed = alias?.described?.versions[0]?.state === 'failed'
  if (doubt === 'other-history' || (doubt === 'older' && !hasFailed)) throw replayError(name, doubt)
  const isExpected = doubt === 'other-key' && record.acceptsOtherKeys
  if (doubt !== undefined && !isExpected) warn(`the newest version of ${name} ${describeDoubt(doubt)}`)
  else if (index !== undefined && index.counter < record.counter && !isExpected)
    warn(`the alias ${name} lacks the last version that this machine has seen`)
}

async function startHistory(local: LocalAlias, isDryRun: boolean): Promise<string> {
  return isDryRun ? randomId() : local.startHistory(randomId())
}

/** The error for an alias whose newest version does not continue the recorded history. */
export function replayError(name: string, doubt: 'older' | 'other-history'): ExitError {
  const check = `Check it with "ipfs-cluster-ctl alias show ${name}".`
  if (doubt === 'older')
    return new ExitError(`error : the alias ${name} has returned to an older version than this machine has seen`, 1, {
      hints: [`${check} After a rollback or a removal, add --force once.`]
    })
  return new ExitError(`error : the newest version of ${name} ${describeDoubt(doubt)}`, 1, {
    hints: [
      `${check} If you have started the alias again, join that history with "ipfs-cluster-ctl ls --allow-unauthenticated @${name}".`,
      'To continue the history of this machine instead, run "add" with --force once.'
    ]
  })
}
