/** Decides on what an encrypted upload builds, and for whom it is encrypted. Import this module dynamically. */
import { parseCid } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { checkSources, encryptedSource, findPrevious } from '@ipfs-cluster/snapshots/encryption'
import type { Index } from '@ipfs-cluster/snapshots/encryption'
import type { SourceInit, UploadSource } from '@ipfs-cluster/snapshots/writer'
import { optionalKeys } from '../get/keys.ts'
import type { LocalAlias } from '../local-alias.ts'
import { resolveRecipients } from './recipients.ts'
import type { RecipientOptions } from './recipients.ts'

export interface EncryptedAddInit extends SourceInit, Pick<RecipientOptions, 'to' | 'keyFile' | 'self'> {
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
  // Without a home directory, no record is saved.
  const known =
    previous.index !== undefined && previous.index.counter > (record?.counter ?? 0) ? previous.index : record
  const alias = local && { local, described }
  const recipients = await resolveRecipients(client, io, { ...init, alias, isDryRun, known: known?.recipients ?? [] })
  if (!isDryRun) await local?.update(() => ({ isEncrypted: true }))
  return encryptedSource({
    ...init,
    cluster: init.hosts.join(' '),
    header: { alias: local?.name ?? '', counter: known?.counter ?? 0, recipients },
    keyFile,
    previous,
    onAdded: async (index) => (index === undefined ? local?.update(() => ({ recipients })) : local?.onIndex(index))
  })
}

/** @throws ExitError if the newest version is older than one that this machine has seen */
async function acceptPrevious(
  { alias, local, force }: EncryptedAddInit,
  { index, root }: { index: Index; root: string }
): Promise<void> {
  if (local === undefined) return
  // A version that has failed is still listed.
  const isNewest = alias?.described?.versions[0]?.cid.equals(parseCid(root)) === true
  if (isNewest && !force && index.counter < (await local.read()).counter) throw rollbackError(local.name)
  await local.onIndex(index)
}

/** The error for an alias whose counter is lower than the recorded one. */
export function rollbackError(name: string): ExitError {
  return new ExitError(`error : the alias ${name} has returned to an older version than this machine has seen`, 1, {
    hints: [`Check it with "ipfs-cluster-ctl alias show ${name}". After a rollback or a removal, add --force once.`]
  })
}
