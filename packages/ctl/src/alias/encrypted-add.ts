/** Decides on what an encrypted upload builds, and for whom it is encrypted. Import this module dynamically. */
import { parseCid } from '@ipfs-cluster/api'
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
import type { Index } from '@ipfs-cluster/snapshots/encryption'
import { liveRoots } from '@ipfs-cluster/snapshots/writer'
import type { SourceInit, UploadSource } from '@ipfs-cluster/snapshots/writer'
import { optionalKeys } from '../get/keys.ts'
import { isOtherHistory, isRollback } from '../local-alias.ts'
import type { AliasRecord, LocalAlias } from '../local-alias.ts'
import { resolveRecipients } from './recipients.ts'
import type { RecipientOptions } from './recipients.ts'

const NO_HISTORY = '0'.repeat(32)

export interface EncryptedAddInit extends SourceInit, Pick<RecipientOptions, 'to' | 'keyFile' | 'caller'> {
  readonly io: Io
  /** Absent without an alias. */
  readonly local: LocalAlias | undefined
  /** Wraps the paths in a directory. Required for several paths. */
  readonly wrap: boolean
  /** Accepts an alias that has returned to an older version. */
  readonly force: boolean
  /** The addresses of the peers. */
  readonly hosts: readonly string[]
  readonly warn: (text: string) => void
}

/**
 * @throws ExitError for a key that is missing or not trusted, and for a rollback; SnapshotError for an argument that cannot
 *   be added, and if the newest version has another format
 */
export async function encryptedUpload(client: ClusterClient, init: EncryptedAddInit): Promise<UploadSource> {
  const { io, local, isDryRun = false } = init
  const described = init.alias?.described
  await checkSources(init)
  const keyFile = await optionalKeys(io, init.keyFile)
  const previous = await findPrevious(client, { name: local?.name, described, keyFile })
  if (previous.index !== undefined) await acceptPrevious(init, previous)
  const record = await local?.read()
  if (record !== undefined && previous.index === undefined) refuseOlderRecord(init, record)
  const known = newestOf(record, previous.index)
  const alias = local && { local, described }
  const recipients = await resolveRecipients(client, io, { ...init, alias, isDryRun, known: known?.recipients ?? [] })
  if (!isDryRun) await local?.update(() => ({ isEncrypted: true }))
  // Without an alias, the cache only resumes an interrupted upload, so all runs share one history.
  const history = local === undefined ? NO_HISTORY : (known?.history ?? (await startHistory(local, isDryRun)))
  const name = local?.name ?? ''
  const owner = local === undefined ? '' : ownerOf(name, init.caller)
  return encryptedSource({
    ...init,
    cluster: init.hosts.join(' '),
    header: { alias: name, owner, history, counter: known?.counter ?? 0, recipients },
    keyFile,
    previous,
    onAdded: async (index) => local?.onIndex(index)
  })
}

/** A writer without a private key cannot read the format of a version. However, only format 1 has left a counter without a history. */
function refuseOlderRecord({ alias, force }: EncryptedAddInit, { counter, history }: AliasRecord): void {
  if (counter > 0 && history === undefined && liveRoots(alias?.described).length > 0 && !force) throw olderFormat()
}

async function startHistory(local: LocalAlias, isDryRun: boolean): Promise<string> {
  return isDryRun ? randomId() : local.startHistory(randomId())
}

/** With `force`, this machine continues the history of the newest version. @throws ExitError if that is a rollback */
async function acceptPrevious(
  { alias, local, force, isDryRun }: EncryptedAddInit,
  { index, root }: { index: Index; root: string }
): Promise<void> {
  if (local === undefined) return
  // A version that has failed is still listed.
  const isNewest = alias?.described?.versions[0]?.cid.equals(parseCid(root)) === true
  if (isNewest && isRollback(await local.read(), index)) {
    if (!force) throw rollbackError(local.name)
    if (isDryRun !== true) await local.update(() => ({ history: index.history }))
  }
  await local.onIndex(index)
}

/** The record, unless an index is newer. Without a home directory, no record is saved. */
export function newestOf(record: AliasRecord | undefined, index: Index | undefined): AliasRecord | Index | undefined {
  if (record === undefined || index === undefined) return record
  return index.counter > record.counter && !isOtherHistory(record, index) ? index : record
}

/** The error for an alias whose newest version does not continue the recorded one. */
export function rollbackError(name: string): ExitError {
  return new ExitError(`error : the alias ${name} has returned to an older version than this machine has seen`, 1, {
    hints: [`Check it with "ipfs-cluster-ctl alias show ${name}". After a rollback or a removal, add --force once.`]
  })
}
