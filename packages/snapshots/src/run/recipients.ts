/** Collects the inputs of `chooseRecipients`, and presents its result. */
import { escapeControls } from '@ipfs-cluster/api'
import type { Alias, WhoAmI } from '@ipfs-cluster/api'
import { ExitError, shellWord } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { isPublicKey } from '@ipfs-cluster/snapshots/encryption'
import type { KeyFile, Recipient } from '@ipfs-cluster/snapshots/encryption'
import { chooseRecipients, isKey, splitAliasName, usersToLookUp, withStates } from '@ipfs-cluster/snapshots/trust'
import type { RecipientNotice, RecipientRefusal, TrustRecord } from '@ipfs-cluster/snapshots/trust'
import { requireExtended } from '../connection/extended.ts'
import type { LocalAlias } from '../local-alias.ts'
import { parsePublicKey, trustedKeys, trustKeys } from './trusted-keys.ts'

/** The values of `--to` and `--drop`: users and public keys. */
export interface RecipientFlags {
  readonly to: readonly string[]
  /** Recipients to drop. Absent for a command that cannot change the recipients. */
  readonly drop?: readonly string[]
}

export interface RecipientOptions extends RecipientFlags {
  readonly io: Io
  /** The local state of the alias. Undefined for an upload without an alias. */
  readonly local: LocalAlias | undefined
  /** The alias as the peer reports it. Undefined before the first version. */
  readonly described: Alias | undefined
  readonly keyFile: KeyFile | undefined
  /** The trust record, including the newest version that a key of the user has written. */
  readonly record: TrustRecord
  readonly caller: WhoAmI | undefined
  readonly warn: (text: string) => void
}

export interface ResolvedRecipients {
  readonly recipients: readonly Recipient[]
  /**
   * Records the recipients that the user typed. Call it before the upload, so that a dropped recipient stays dropped if
   * the upload fails.
   */
  readonly save: () => Promise<void>
}

/** Checks the syntax of the flags, before any request. @throws ExitError if a value is empty or is an invalid key */
export function parseRecipientFlags({ to, drop }: RecipientFlags): RecipientFlags {
  const parse = (flag: string, argument: string): string => {
    if (argument === '') throw new ExitError(`error : --${flag} is empty. Specify a user name or a public key.`)
    return isKey(argument) ? parsePublicKey(argument) : argument
  }
  return { to: to.map((each) => parse('to', each)), ...(drop && { drop: drop.map((each) => parse('drop', each)) }) }
}

/** @param options - with the flags from {@link parseRecipientFlags} @throws ExitError if `chooseRecipients` refuses */
export async function resolveRecipients(client: ClusterClient, options: RecipientOptions): Promise<ResolvedRecipients> {
  const { io, local, described, keyFile, record, to, drop = [], warn } = options
  const typed = { ownKeys: keyFile?.publicKeys ?? [], to, drop, owner: splitAliasName(local?.name ?? '').owner }
  checkOwner(options)
  const users = usersToLookUp(typed, record.typed)
  const choice = chooseRecipients({
    typed,
    recorded: { typed: record.typed, userKeys: await trustedKeys(io, users) },
    authenticated: record.recipients,
    reported: {
      caller: options.caller?.name,
      members: described && [...described.readers, ...described.writers],
      userKeys: await publishedKeys(client, users, to)
    }
  })
  if ('refusal' in choice) throw refusalError(choice, options)
  for (const [user, keys] of choice.firstUses) {
    await trustKeys(io, user, keys)
    for (const key of keys) io.stderr.write(`trusting the public key of ${escapeControls(user)} on first use: ${key}\n`)
  }
  for (const notice of choice.notices) warn(noticeText(notice))
  if (keyFile === undefined) warn('you have no key file, so only the recipients can decrypt this content')
  const save = async (): Promise<void> =>
    local?.update((current) => ({ ...withStates(current, choice.changes), isEncrypted: true }))
  return { recipients: choice.recipients, save }
}

/**
 * Refuses a record that belongs to another user. Two users who share a local account can own aliases of the same name,
 * which share one record. Neither user may inherit the recipients of the other.
 */
function checkOwner({ local, record: { owner, typed }, caller }: RecipientOptions): void {
  if (local === undefined || !owner || typed.length === 0 || splitAliasName(local.name).owner !== undefined) return
  if (caller?.role !== 'user' || caller.name === owner) return
  throw new ExitError(`error : this machine knows ${local.name} as an alias of ${escapeControls(owner)}`, 1, {
    hints: [`Name the alias with its owner: ${shellWord(escapeControls(`${caller.name}:${local.name}`))}`]
  })
}

/** @param required - the users for whom an error of the peer ends the command */
async function publishedKeys(
  client: ClusterClient,
  users: readonly string[],
  required: readonly string[]
): Promise<Map<string, readonly string[]>> {
  if (users.length > 0) await requireExtended(client, 'store public keys')
  const published = new Map<string, readonly string[]>()
  for (const user of users) {
    const keys = await client.access.publicKeys(user).catch((error: unknown) => {
      if (required.includes(user) || !(error instanceof ApiError)) throw error
      return []
    })
    published.set(user, keys.every(isPublicKey) ? keys.map(parsePublicKey) : [])
  }
  return published
}

function noticeText(notice: RecipientNotice): string {
  const { name } = notice
  switch (notice.type) {
    case 'dropped':
      return `this version is no longer encrypted for ${name}`
    case 'share-ended':
      return `this version is not encrypted for ${name}, because the peer reports no share with them`
    case 'no-keys':
      return `this version is not encrypted for ${name}, who has published no valid public key`
    case 'not-a-recipient':
      return `--drop ${name} has no effect, because the last version has no such recipient`
    case 'added-again':
      return `this version is encrypted for ${name}, but the last one was not. To drop that key, add "--drop ${name}"`
    case 'unconfirmed':
      return `the peer reports a share with ${name}, who cannot decrypt this version. If you have asked for that share, add "${flagsOf('to', notice.to)}"`
  }
}

function refusalError(refusal: RecipientRefusal, { local, drop }: RecipientOptions): ExitError {
  const failure = (problem: string, ...hints: string[]): ExitError =>
    new ExitError(`error : ${escapeControls(problem)}`, 1, { hints: hints.map((hint) => escapeControls(hint)) })
  if (refusal.refusal === 'no-recipient')
    return failure(
      'you have no key file',
      'Select a key with --key-file, or create one with "ipfs-cluster-ctl key add".'
    )
  if (refusal.refusal === 'not-typed')
    return failure(
      `the last version is also encrypted for ${refusal.names.join(', ')}, which you have not named on this machine`,
      `To keep a recipient that you still trust, add it to the command: ${flagsOf('to', refusal.to)}`,
      `To drop a recipient, run "add" with: ${flagsOf('drop', refusal.names)}`
    )
  const { name } = refusal
  const shareAgain = `To keep them, run "ipfs-cluster-ctl alias share ${local?.name} ${name}".`
  switch (refusal.refusal) {
    case 'contradiction':
      return failure(`cannot drop ${name}, because it is in --to or in your key file`, 'Remove it from there.')
    case 'share-ended':
      return failure(
        `the alias is no longer shared with ${name}`,
        `Remove "--to ${name}" from the command. ${shareAgain}`
      )
    case 'canceled-key':
      return failure(
        `the alias is no longer shared with ${name}, but you have named their key`,
        `Remove it from --to, and run "add" with "${flagsOf('drop', refusal.keys)}". ${shareAgain}`
      )
    case 'unknown-owner':
      return failure(
        `this machine does not know the key of ${name}, who owns the alias`,
        `Get it from ${name}, and run "ipfs-cluster-ctl key trust ${name} KEY". To accept the key that the peer reports, add "--to ${name}" once.`
      )
    case 'no-keys':
      return failure(
        `${name} has published no valid public key`,
        `Ask ${name} to run "ipfs-cluster-ctl key publish", or pass a public key to --to.`
      )
    case 'changed-keys':
      return failure(
        `the public keys of ${name} have changed. Not trusted: ${refusal.keys.join(', ')}`,
        `Get the keys directly from ${name}, then run "ipfs-cluster-ctl key trust ${name} KEY...".`,
        ...(drop === undefined || local === undefined ? [] : [`To go on without them, add "--drop ${name}".`])
      )
  }
}

function flagsOf(flag: string, values: readonly string[]): string {
  return values.map((value) => `--${flag} ${shellWord(value)}`).join(' ')
}
