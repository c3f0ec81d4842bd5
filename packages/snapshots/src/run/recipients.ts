/** Collects the inputs of `chooseRecipients`, and applies its result. Import this module dynamically. */
import type { Alias, WhoAmI } from '@ipfs-cluster/api'
import { ApiError } from '@ipfs-cluster/client'
import { refusal, RESTORE_KEY, SnapshotError } from '../errors.ts'
import { isPublicKey } from '../format/cipher.ts'
import type { Recipient } from '../format/pages.ts'
import { inheritedStates } from '../legacy/records.ts'
import { chooseRecipients, isKey, usersToLookUp } from '../trust/recipients.ts'
import { ROLES, splitAliasName, withStates } from '../trust/record.ts'
import type { TrustRecord } from '../trust/record.ts'
import { liveVersions, requireExtended } from './alias.ts'
import type { ExcludedKeys } from './excluded-keys.ts'
import type { RecordStore } from './record-store.ts'
import type { AliasRecord } from './records.ts'
import type { Session } from './session.ts'

export interface RecipientsInit {
  /** The values that {@link parseRecipients} has returned. */
  readonly to: readonly string[]
  readonly drop: readonly string[]
  /** Undefined for an upload without an alias. */
  readonly local: AliasRecord | undefined
  /** The alias as the peer reports it. Undefined before the first version. */
  readonly described: Alias | undefined
  /** The trust record, including the newest version that a key of the user has written. */
  readonly record: TrustRecord
  readonly caller: WhoAmI | undefined
  readonly excluded: ExcludedKeys
}

export interface ResolvedRecipients {
  readonly recipients: readonly Recipient[]
  /**
   * Records the recipients that the user typed. Call it before the upload, so that a dropped recipient stays dropped if
   * the upload fails.
   */
  readonly save: () => Promise<void>
}

/** Checks the syntax of users and public keys. @throws SnapshotError if one is empty or is an invalid key */
export function parseRecipients(names: readonly string[] = []): string[] {
  if (names.includes(''))
    throw new SnapshotError('ERR_FAILED', 'a recipient is empty. Specify a user name or a public key.')
  return names.map((name) => (isKey(name) ? parsePublicKey(name) : name))
}

/**
 * Replaces the trusted public keys of a user. They apply to all hosts, so that trust on first use happens only once.
 *
 * @throws SnapshotError if a key is invalid; and the errors of the store
 */
export async function trustKeys(store: RecordStore, user: string, keys: readonly string[]): Promise<void> {
  const value = keys.map(parsePublicKey).join(' ')
  await store.update('trusted-keys', () => ({ [user]: value }))
}

/** @throws SnapshotError for a refusal */
export async function resolveRecipients(session: Session, init: RecipientsInit): Promise<ResolvedRecipients> {
  const { local, described, record, to, drop, caller } = init
  const keyFile = await session.keys()
  const typed = { ownKeys: keyFile?.publicKeys ?? [], to, drop, alias: local?.name ?? '' }
  checkOwner(init)
  if (keyFile === undefined && omitsKeyFile(init)) throw noKey(init)
  const users = usersToLookUp(typed, record.typed)
  const formerWriters = described?.formerWriters?.map(({ name }) => name) ?? []
  const userKeys = await trustedKeys(session.store, [...users, ...formerWriters])
  // A former writer may have been removed, and then gets the refusal of an ended share.
  const required = to.filter((name) => !formerWriters.includes(name))
  const inherited = inheritedStates(record, userKeys)
  const choice = chooseRecipients({
    typed,
    recorded: { ...withStates(record, inherited), userKeys },
    authenticated: record.recipients,
    reported: { caller: caller?.name, shares: described, userKeys: await publishedKeys(session, users, required) }
  })
  if (choice.recipients.length === 0) throw noKey(init)
  const chosen = choice.recipients.map(({ key }) => key)
  init.excluded.checkRecipients(chosen, to)
  for (const [user, keys] of choice.firstUses) {
    await trustKeys(session.store, user, keys)
    for (const key of keys) session.notify(`trusting the public key of ${user} on first use: ${key}`)
  }
  for (const { text, remedy } of choice.warnings) session.warn(text, remedy)
  if (keyFile === undefined) session.warn('you have no key file, so only the recipients can decrypt this content')
  const save = async (): Promise<void> =>
    local?.update((current) => ({
      ...withStates(current, [...inherited, ...choice.changes]),
      inherited: undefined,
      isEncrypted: true
    }))
  return { recipients: choice.recipients, save }
}

/** True if the last version needs the recorded key file, and the user has named no recipient to take its place. */
function omitsKeyFile({ record: { keyFile, recipients, typed }, to, drop }: RecipientsInit): boolean {
  const isTyped = (key: string): boolean => typed.some(([name]) => name === key)
  const hasWriter = recipients.some(({ key, role }) => role === ROLES.writer && !isTyped(key))
  return keyFile !== undefined && hasWriter && to.length + drop.length === 0
}

function noKey({ described, record }: RecipientsInit): SnapshotError {
  const hasVersions = described?.encrypt === true && liveVersions(described).length > 0
  const select = { text: 'If you have a key', add: { keyFile: record.keyFile ?? '' } }
  const create = { text: 'To create a key', command: ['key', 'add'] }
  return refusal('ERR_NO_KEY', 'you have no key file', ...(hasVersions ? [select, RESTORE_KEY] : [create, select]))
}

/**
 * Refuses a record that belongs to another user. Two users who share a local account can own aliases of the same name,
 * which share one record. Neither user may inherit the recipients of the other.
 */
function checkOwner({ local, record: { owner, typed }, caller }: RecipientsInit): void {
  if (local === undefined || !owner || typed.length === 0 || splitAliasName(local.name).owner !== undefined) return
  if (caller?.role !== 'user' || caller.name === owner) return
  throw refusal('ERR_OTHER_OWNER', `this machine knows ${local.name} as an alias of ${owner}`, {
    text: 'To name your own alias',
    add: { alias: `${caller.name}:${local.name}` }
  })
}

async function trustedKeys(store: RecordStore, users: readonly string[]): Promise<Map<string, readonly string[]>> {
  const saved = users.length === 0 ? [] : Object.entries(await store.read('trusted-keys'))
  return new Map(saved.filter(([user]) => users.includes(user)).map(([user, keys]) => [user, String(keys).split(' ')]))
}

/** @param required - the users for whom an error of the peer ends the operation */
async function publishedKeys(
  { client, signal }: Session,
  users: readonly string[],
  required: readonly string[]
): Promise<Map<string, readonly string[]>> {
  if (users.length > 0) await requireExtended(client, 'store public keys', signal)
  const published = new Map<string, readonly string[]>()
  for (const user of users) {
    const keys = await client.access.publicKeys(user, { signal }).catch((error: unknown) => {
      if (required.includes(user) || !(error instanceof ApiError)) throw error
      return []
    })
    published.set(user, keys.every(isPublicKey) ? keys.map(parsePublicKey) : [])
  }
  return published
}

/** Validates an age public key, and returns it in lowercase, as an index stores it. */
function parsePublicKey(text: string): string {
  if (isPublicKey(text)) return text.toLowerCase()
  // Text that does not start with `age1` may contain a private key, so the error does not repeat it.
  const problem = /^age1\w*$/.test(text) ? `${text} is not a valid public key` : 'unsupported type of key'
  const advice = 'Use the age public key that "ipfs-cluster-ctl key show" prints, not an SSH key or a private key.'
  throw new SnapshotError('ERR_FAILED', problem, { advice })
}
