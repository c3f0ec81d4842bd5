import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { escapeControls } from '@ipfs-cluster/api'
import type { Alias } from '@ipfs-cluster/api'
import { checkName } from '../alias/find.ts'
import { requireExtended } from '../connection/extended.ts'
import { explainSystemError } from '../system-error.ts'
import { openDefaults, readDefaults, userFile } from '../user-defaults.ts'
import { isPublicKey } from './cipher.ts'
import { hasKeyFile, readKeyFile } from './key-file.ts'

/** Matches unsupported and private keys too, which must not be sent to the peer as user names. */
const LOOKS_LIKE_KEY = /^age1|AGE-(SECRET-KEY|PLUGIN)-|\s/i

/** Public keys by user. It is shared by all hosts. Otherwise, each peer of a cluster would get its own first use. */
const TRUSTED_KEYS = 'trusted-keys.json'

/** The confirmed users of each shared alias. */
const CONFIRMED_USERS = 'recipients.json'

export interface RecipientOptions {
  /** User names and public keys. */
  readonly to: readonly string[]
  /** Value of `--key-file`. */
  readonly keyFile: string
  /** Name of the alias as the user has typed it. */
  readonly alias?: string | undefined
  /** That alias, if it exists. */
  readonly described?: Alias | undefined
  /** Name of the caller, if it is a user. */
  readonly self?: string | undefined
}

/**
 * Returns the public keys to encrypt for: the user's own, and those of the users that were named or confirmed on this
 * machine. The peer can only shorten that list, because anyone who controls it could otherwise add a reader. The result is
 * never empty.
 *
 * @throws ExitError if a key is missing, invalid or not trusted
 */
export async function resolveRecipients(
  client: ClusterClient,
  io: Io,
  options: RecipientOptions
): Promise<Set<string>> {
  const { to, keyFile, alias = '', self } = options
  const keys: string[] = []
  for (const recipient of to) {
    if (LOOKS_LIKE_KEY.test(recipient)) keys.push(parsePublicKey(recipient))
    else keys.push(...(await keysOfUser(client, io, recipient)))
  }
  const owner = /^(.+):/.exec(alias)?.[1]
  // With --to, the owner may have handed over a key instead of publishing it.
  if (owner !== undefined && owner !== self) keys.push(...(await keysOfUser(client, io, owner, to.length === 0)))
  for (const user of await confirmedUsers(io, options)) keys.push(...(await keysOfUser(client, io, user, false)))
  if (keys.length === 0 || hasKeyFile(io, keyFile)) keys.push(...(await readKeyFile(io, keyFile)).publicKeys)
  else io.stderr.write('warning: you have no key file, so only the recipients can decrypt this content\n')
  return new Set(keys)
}

/** Makes this machine encrypt the further versions of an alias for a user. */
export async function confirmRecipient(io: Io, alias: Alias, requested: string, user: string): Promise<void> {
  await changeConfirmed(io, checkName(alias, requested).name, (users) => [...users, user])
}

/** The inverse of {@link confirmRecipient}. */
export async function forgetRecipient(io: Io, alias: string, user: string): Promise<void> {
  await changeConfirmed(io, alias, (users) => users.filter((each) => each !== user))
}

/** Naming a reader or a writer confirms them. A confirmation ends with the share, so that the peer cannot revive it. */
async function confirmedUsers(io: Io, { described, to, self }: RecipientOptions): Promise<string[]> {
  if (described === undefined || userFile(io, CONFIRMED_USERS) === undefined) return []
  const members = [...described.readers, ...described.writers].filter((user) => user !== self)
  const confirmed = await changeConfirmed(io, described.name, (users) =>
    [...users, ...to].filter((user) => members.includes(user))
  )
  for (const user of members.filter((each) => !confirmed.includes(each)).map(escapeControls))
    io.stderr.write(
      `warning: the alias is shared with ${user}, who cannot decrypt this version. To confirm them once, add "--to ${user}".\n`
    )
  return confirmed
}

function changeConfirmed(io: Io, alias: string, change: (users: string[]) => string[]): Promise<string[]> {
  return withUserFile(io, CONFIRMED_USERS, async (path) => {
    const before = new Map(Object.entries(await readDefaults(path))).get(alias) ?? ''
    const users = [...new Set(change(before.split(' ').filter(Boolean)))].sort()
    if (users.join(' ') !== before) (await openDefaults(path)).set(alias, users.join(' '))
    return users
  })
}

/**
 * Replaces the trusted public keys of a user.
 *
 * @throws ExitError if a key is invalid, or the keys cannot be saved
 */
export async function trustKeys(io: Io, user: string, keys: readonly string[]): Promise<void> {
  const value = keys.map(parsePublicKey).join(' ')
  await withUserFile(io, TRUSTED_KEYS, async (path) => (await openDefaults(path)).set(user, value))
}

/** Trusts keys on first use only, because an administrator or a peer can replace the published keys. */
async function keysOfUser(client: ClusterClient, io: Io, user: string, isRequired = true): Promise<readonly string[]> {
  const published = await publishedKeys(client, user).catch((error: unknown) => {
    if (isRequired || !(error instanceof ExitError || error instanceof ApiError)) throw error
    io.stderr.write(`warning: not encrypting for ${user}: ${escapeControls(error.message.replace(/^error : /, ''))}\n`)
    return []
  })
  if (published.length === 0) return []
  const trusted = new Map(Object.entries(await withUserFile(io, TRUSTED_KEYS, readDefaults))).get(user)?.split(' ')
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
