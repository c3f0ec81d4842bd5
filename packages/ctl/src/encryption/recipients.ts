import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { requireExtended } from '../connection/extended.ts'
import { explainSystemError } from '../system-error.ts'
import { openDefaults, readDefaults, userFile } from '../user-defaults.ts'
import { isPublicKey } from './cipher.ts'
import { hasKeyFile, readKeyFile } from './key-file.ts'

/** Matches unsupported and private keys too, which must not be sent to the peer as user names. */
const LOOKS_LIKE_KEY = /^age1|AGE-(SECRET-KEY|PLUGIN)-|\s/i

/**
 * Returns the public keys to encrypt for: those of the recipients, and the user's own. The result is never empty.
 *
 * @param recipients - user names and public keys
 * @param keyFile - value of `--key-file`
 * @throws ExitError if a key is missing, invalid or not trusted
 */
export async function resolveRecipients(
  client: ClusterClient,
  io: Io,
  recipients: readonly string[],
  keyFile: string
): Promise<Set<string>> {
  const keys: string[] = []
  for (const recipient of recipients) {
    if (LOOKS_LIKE_KEY.test(recipient)) keys.push(parsePublicKey(recipient))
    else keys.push(...(await keysOfUser(client, io, recipient)))
  }
  if (keys.length === 0 || hasKeyFile(io, keyFile)) keys.push(...(await readKeyFile(io, keyFile)).publicKeys)
  else io.stderr.write('warning: you have no key file, so only the recipients can decrypt this content\n')
  return new Set(keys)
}

/**
 * Replaces the trusted public keys of a user.
 *
 * @throws ExitError if a key is invalid, or the keys cannot be saved
 */
export async function trustKeys(io: Io, user: string, keys: readonly string[]): Promise<void> {
  const value = keys.map(parsePublicKey).join(' ')
  await withTrustFile(io, async (path) => (await openDefaults(path)).set(user, value))
}

/** Trusts keys on first use only, because an administrator or a peer can replace the published keys. */
async function keysOfUser(client: ClusterClient, io: Io, user: string): Promise<readonly string[]> {
  const published = await publishedKeys(client, user)
  const trusted = new Map(Object.entries(await withTrustFile(io, readDefaults))).get(user)?.split(' ')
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

/** The file is shared by all hosts. Otherwise, each peer of a cluster would get its own first use. */
async function withTrustFile<T>(io: Io, use: (path: string) => Promise<T>): Promise<T> {
  const path = userFile(io, 'trusted-keys.json')
  if (path === undefined) throw new ExitError('error : cannot locate the trusted keys. Set HOME or XDG_CONFIG_HOME.')
  return use(path).catch((error: unknown) => {
    throw error instanceof ExitError ? error : ExitError.during('', explainSystemError(error, 'open', path))
  })
}
