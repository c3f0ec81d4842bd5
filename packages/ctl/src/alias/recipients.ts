import { compareText, escapeControls, explainSystemError } from '@ipfs-cluster/api'
import type { Alias, WhoAmI } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { isPublicKey, ownerOf } from '@ipfs-cluster/snapshots/encryption'
import type { Recipient } from '@ipfs-cluster/snapshots/encryption'
import { requireExtended } from '../connection/extended.ts'
import { optionalKeys, readKeys } from '../get/keys.ts'
import type { LocalAlias } from '../local-alias.ts'
import { FORMAT_KEY, openDefaults, readDefaults, userFile } from '../user-defaults.ts'

/** Matches unsupported and private keys too, which must not be sent to the peer as user names. */
const LOOKS_LIKE_KEY = /^age1|AGE-(SECRET-KEY|PLUGIN)-|\s/i

/** Public keys by user. It is shared by all hosts. Otherwise, each peer of a cluster would get its own first use. */
const TRUSTED_KEYS = 'trusted-keys.json'

const ROLES = { writer: 'writer', named: 'named', user: 'user:' }

export interface RecipientOptions {
  /** Absent without an alias. `described` is absent before its first version. */
  readonly alias?: { readonly local: LocalAlias; readonly described: Alias | undefined } | undefined
  readonly isDryRun: boolean
  /** User names and public keys. */
  readonly to: readonly string[]
  /** Value of `--key-file`. */
  readonly keyFile: string
  /** The recipients of the last version of the alias that the user has written. */
  readonly known: readonly Recipient[]
  /** As the peer reports it, so it can only remove recipients. */
  readonly caller?: WhoAmI | undefined
}

/**
 * Returns the recipients of an upload, sorted: the user, those that `--to` names or has named last, and the users of the alias
 * that were confirmed. The peer can only shorten that list, because anyone who controls it could otherwise add a reader. The
 * result is never empty.
 *
 * @throws ExitError if a key is missing, invalid or not trusted
 */
export async function resolveRecipients(
  client: ClusterClient,
  io: Io,
  options: RecipientOptions
): Promise<Recipient[]> {
  const { to, keyFile, known } = options
  const members = membersOf(options)
  const named: string[] = []
  for (const recipient of to.filter((each) => !members.includes(each))) {
    if (LOOKS_LIKE_KEY.test(recipient)) named.push(parsePublicKey(recipient))
    else named.push(...(await keysOfUser(client, io, recipient)))
  }
  if (named.length === 0) named.push(...keysWith(known, ROLES.named))
  const roles = new Map(named.map((key) => [key, ROLES.named]))
  for (const user of await confirmedUsers(io, options, named.length > 0)) {
    const role = ROLES.user + user
    for (const key of await keysOfUser(client, io, user, {
      isRequired: to.includes(user),
      known: keysWith(known, role)
    }))
      roles.set(key, role)
  }
  const own = await (roles.size === 0 ? readKeys : optionalKeys)(io, keyFile)
  for (const key of own?.publicKeys ?? []) roles.set(key, ROLES.writer)
  if (own === undefined)
    io.stderr.write('warning: you have no key file, so only the recipients can decrypt this content\n')
  return [...roles].sort(([a], [b]) => compareText(a, b)).map(([key, role]) => ({ key, role }))
}

/** The other users who can read the alias. */
function membersOf(options: RecipientOptions): string[] {
  const { readers = [], writers = [] } = options.alias?.described ?? {}
  const owner = typedOwnerOf(options)
  return [...readers, ...writers, ...(owner === undefined ? [] : [owner])].filter(
    (user) => user !== options.caller?.name
  )
}

function typedOwnerOf({ alias }: RecipientOptions): string | undefined {
  return ownerOf(alias?.local.name ?? '', undefined) || undefined
}

function keysWith(recipients: readonly Recipient[], wanted: string): string[] {
  return recipients.filter(({ role }) => role === wanted).map(({ key }) => key)
}

/**
 * Naming a member confirms them. A confirmation ends with the share, so that the peer cannot revive it.
 *
 * @param hasNamed - true if the owner may have handed over a key instead of publishing it
 */
async function confirmedUsers(io: Io, options: RecipientOptions, hasNamed: boolean): Promise<string[]> {
  const { alias, to, known, isDryRun } = options
  if (alias === undefined) return []
  const members = membersOf(options)
  const owner = typedOwnerOf(options)
  const { shared, canceled } = await alias.local.read()
  const isKnown = (user: string): boolean => keysWith(known, ROLES.user + user).length > 0 && !canceled.includes(user)
  // The user has typed the name of the owner, but the peer must not supply its key.
  const isOwnerTrusted = owner !== undefined && (await trustedKeys(io, owner)) !== undefined
  const confirmed = members.filter(
    (user) => to.includes(user) || shared.includes(user) || isKnown(user) || (user === owner && isOwnerTrusted)
  )
  for (const user of members.filter((each) => !confirmed.includes(each))) {
    const name = escapeControls(user)
    if (user === owner && !hasNamed)
      throw new ExitError(`error : this machine does not know the key of ${name}, who owns the alias`, 1, {
        hints: [
          `Get it from ${name}, and run "ipfs-cluster-ctl key trust ${name} KEY". To accept the key that the peer reports, add "--to ${name}" once.`
        ]
      })
    io.stderr.write(
      `warning: the alias is shared with ${name}, who cannot decrypt this version. To confirm them once, add "--to ${name}".\n`
    )
  }
  if (!isDryRun)
    await alias.local.update(() => ({
      shared: confirmed,
      canceled: canceled.filter((user) => !confirmed.includes(user))
    }))
  return confirmed
}

/**
 * Replaces the trusted public keys of a user.
 *
 * @throws ExitError if a key is invalid, or the keys cannot be saved
 */
export async function trustKeys(io: Io, user: string, keys: readonly string[]): Promise<void> {
  if (user === FORMAT_KEY) throw new ExitError(`error : ${user} is not a user name`)
  const value = keys.map(parsePublicKey).join(' ')
  await withUserFile(io, TRUSTED_KEYS, async (path) => (await openDefaults(path)).set(user, value))
}

async function trustedKeys(io: Io, user: string): Promise<string[] | undefined> {
  if (userFile(io, TRUSTED_KEYS) === undefined) return undefined
  return new Map(Object.entries(await withUserFile(io, TRUSTED_KEYS, readDefaults))).get(user)?.split(' ')
}

/**
 * Trusts keys on first use only, because an administrator or a peer can replace the published keys.
 *
 * @param options - on a new machine, the `known` keys of an earlier version take the place of that use
 */
async function keysOfUser(
  client: ClusterClient,
  io: Io,
  user: string,
  { isRequired = true, known = [] as string[] } = {}
): Promise<readonly string[]> {
  const published = await publishedKeys(client, user).catch((error: unknown) => {
    if (isRequired || !(error instanceof ExitError || error instanceof ApiError)) throw error
    io.stderr.write(`warning: not encrypting for ${user}: ${escapeControls(error.message.replace(/^error : /, ''))}\n`)
    return []
  })
  if (published.length === 0) return []
  const trusted = (await trustedKeys(io, user)) ?? (known.length > 0 ? known : undefined)
  if (trusted === undefined) {
    await trustKeys(io, user, published)
    for (const key of published) io.stderr.write(`trusting the public key of ${user} on first use: ${key}\n`)
    return published
  }
  const untrusted = published.filter((key) => !trusted.includes(key))
  if (untrusted.length === 0) return published
  throw new ExitError(`error : the public keys of ${user} have changed. Not trusted: ${untrusted.join(', ')}`, 1, {
    hints: [`Get the keys directly from ${user}, then run "ipfs-cluster-ctl key trust ${user} KEY...".`]
  })
}

async function publishedKeys(client: ClusterClient, user: string): Promise<readonly string[]> {
  if (user === '') throw new ExitError('error : --to is empty. Specify a user name or a public key.')
  await requireExtended(client, 'store public keys')
  const keys = await client.access.publicKeys(user)
  if (keys.length > 0 && keys.every(isPublicKey)) return keys
  throw new ExitError(`error : ${user} has published ${keys.length === 0 ? 'no' : 'an invalid'} public key`, 1, {
    hints: [`Ask ${user} to run "ipfs-cluster-ctl key publish", or pass a public key to --to.`]
  })
}

function parsePublicKey(text: string): string {
  if (isPublicKey(text)) return text
  // Any other text may contain a private key.
  const problem = /^age1\w*$/.test(text) ? `${text} is not a valid public key` : 'unsupported type of key'
  throw new ExitError(`error : ${problem}`, 1, {
    hints: ['Use the age public key that "ipfs-cluster-ctl key show" prints, not an SSH key or a private key.']
  })
}

async function withUserFile<T>(io: Io, name: string, use: (path: string) => Promise<T>): Promise<T> {
  const path = userFile(io, name)
  if (path === undefined) throw new ExitError('error : cannot locate the trusted keys. Set HOME or XDG_CONFIG_HOME.')
  return use(path).catch((error: unknown) => {
    throw error instanceof ExitError ? error : ExitError.during('', explainSystemError(error, 'open', path))
  })
}
