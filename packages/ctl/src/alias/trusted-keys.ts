/**
 * The file with the public keys that this machine trusts for each user. It applies to all hosts, so that trust on first
 * use happens only once, not once per peer.
 */
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { isPublicKey } from '@ipfs-cluster/snapshots/encryption'
import { FORMAT_KEY, openDefaults, readDefaults, userFile, withUserFile } from '../user-defaults.ts'

const FILE = 'trusted-keys.json'

/**
 * Replaces the trusted public keys of a user.
 *
 * @throws ExitError if a key is invalid, or the keys cannot be saved
 */
export async function trustKeys(io: Io, user: string, keys: readonly string[]): Promise<void> {
  if (user === FORMAT_KEY) throw new ExitError(`error : ${user} is not a user name`)
  const value = keys.map(parsePublicKey).join(' ')
  const path = userFile(io, FILE)
  if (path === undefined) throw new ExitError('error : cannot locate the trusted keys. Set HOME or XDG_CONFIG_HOME.')
  await withUserFile(path, async () => (await openDefaults(path)).set(user, value))
}

/** @throws ExitError if the file is damaged, which must not look like a first use */
export async function trustedKeys(io: Io, users: readonly string[]): Promise<Map<string, readonly string[]>> {
  const path = userFile(io, FILE)
  if (path === undefined || users.length === 0) return new Map()
  const saved = Object.entries(await withUserFile(path, readDefaults))
  return new Map(saved.filter(([user]) => users.includes(user)).map(([user, keys]) => [user, keys.split(' ')]))
}

/**
 * Validates an age public key, and returns it in lowercase, as an index stores it.
 *
 * @throws ExitError unless the text is an age public key
 */
export function parsePublicKey(text: string): string {
  if (isPublicKey(text)) return text.toLowerCase()
  // Text that does not start with `age1` may contain a private key, so the error does not repeat it.
  const problem = /^age1\w*$/.test(text) ? `${text} is not a valid public key` : 'unsupported type of key'
  throw new ExitError(`error : ${problem}`, 1, {
    hints: ['Use the age public key that "ipfs-cluster-ctl key show" prints, not an SSH key or a private key.']
  })
}
