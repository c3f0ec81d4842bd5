import { compareText } from '@ipfs-cluster/api'
import type { Alias } from '@ipfs-cluster/api'
import { refusal, SnapshotError } from '../errors.ts'
import type { Remedy } from '../errors.ts'
import type { Recipient } from '../format/pages.ts'
import { ROLES, splitAliasName } from './record.ts'
import type { RecipientState, TrustRecord } from './record.ts'

/** Matches unsupported and private keys too, which must not be sent to the peer as user names. */
const KEY_SYNTAX = /^age1|AGE-(SECRET-KEY|PLUGIN)-|\s/i

const SHARED: readonly unknown[] = ['member', 'reader']
const ACTIVE: readonly unknown[] = ['named', ...SHARED]

/** The states that a later `to` replaces. */
const REPLACEABLE: readonly unknown[] = ['named', 'member']

const NOT_FOR = 'this version is not encrypted for'

export interface RecipientInputs {
  readonly typed: {
    /** The public keys of the key file. */
    readonly ownKeys: readonly string[]
    /** Valid public keys, and users. The keys replace the keys of an earlier `to`, and the users replace its users. */
    readonly to: readonly string[]
    /** Public keys and users that are no longer recipients. */
    readonly drop: readonly string[]
    /** `NAME` or `OWNER:NAME`. Empty for an upload without an alias. */
    readonly alias: string
  }
  readonly recorded: Pick<TrustRecord, 'typed' | 'omitted'> & {
    /** The trusted public keys of the {@link usersToLookUp}. */
    readonly userKeys: ReadonlyMap<string, readonly string[]>
  }
  /**
   * The recipients of the newest version that a key of the user has written. This list adds no recipient, and only
   * causes refusals.
   */
  readonly authenticated: readonly Recipient[]
  /**
   * The peer's data. It can drop a user, and supply the first keys of a typed user. Apart from that, it only causes
   * refusals and notices.
   */
  readonly reported: {
    readonly caller: string | undefined
    /** The users that the alias is shared with. Undefined if the alias does not exist. */
    readonly shares:
      | ({ readonly readers: readonly string[]; readonly writers: readonly string[] } & Pick<Alias, 'formerWriters'>)
      | undefined
    /** The valid public keys that the {@link usersToLookUp} have published. */
    readonly userKeys: ReadonlyMap<string, readonly string[]>
  }
}

export interface RecipientChoice {
  /** Sorted by key, and not empty. */
  readonly recipients: readonly Recipient[]
  /** The states to record before anything is encrypted. */
  readonly changes: readonly (readonly [name: string, state: RecipientState])[]
  /** The keys to trust from now on, by user. */
  readonly firstUses: ReadonlyMap<string, readonly string[]>
  readonly warnings: readonly Warning[]
}

interface Warning {
  /** The public key or the user that the warning is about. */
  readonly name: string
  readonly text: string
  readonly remedy?: Remedy
}

type States = Map<string, RecipientState>

/**
 * True if an argument stands for a key, and false for a user. Only the syntax decides, so the peer has no influence.
 */
export function isKey(argument: string): boolean {
  return KEY_SYNTAX.test(argument)
}

/** The users whose keys {@link chooseRecipients} can need. */
export function usersToLookUp(typed: RecipientInputs['typed'], recorded: TrustRecord['typed']): string[] {
  const known = recorded.filter(([, state]) => state !== 'dropped').map(([name]) => name)
  return [...new Set([...typed.to, ...known, ownerIn(typed) ?? []].flat())].filter((name) => !isKey(name))
}

/**
 * Decides who can decrypt a new version. Each recipient is a key of the user, or was typed on this machine.
 *
 * @throws SnapshotError for a refusal
 */
export function chooseRecipients(inputs: RecipientInputs): RecipientChoice {
  const { typed, recorded, authenticated } = inputs
  checkTyped(inputs)
  const warnings: Warning[] = []
  const states = statesAfter(inputs, warnings)
  const active = [...states.keys()].filter((name) => ACTIVE.includes(states.get(name)))
  const namedKeys = active.filter(isKey)
  const users = [...active.filter((name) => !isKey(name)), ...impliedOwner(states, inputs)]

  const roles = new Map<string, string>()
  const firstUses = new Map<string, readonly string[]>()
  for (const user of users) {
    const keys = keysOfUser(user, states, inputs)
    if (keys.length === 0)
      warnings.push({ name: user, text: `${NOT_FOR} ${user}, who has published no valid public key` })
    else if (!recorded.userKeys.has(user)) firstUses.set(user, keys)
    for (const key of keys) roles.set(key, ROLES.user + user)
  }
  for (const key of namedKeys) roles.set(key, ROLES.named)
  for (const key of typed.ownKeys) roles.set(key, ROLES.writer)
  const recipients = Array.from(roles, ([key, role]) => ({ key, role })).sort((a, b) => compareText(a.key, b.key))

  const missing = authenticated.filter(({ key }) => !roles.has(key))
  checkCanceledKeys(namedKeys, states, inputs)
  checkChanges(recipients, missing, states, inputs)
  for (const name of new Set(missing.map(nameOf)).difference(new Set(warnings.map(({ name }) => name))))
    warnings.push({ name, text: `this version is no longer encrypted for ${name}` })
  warnings.push(...unconfirmedReaders(users, states, inputs))
  const before = new Map(recorded.typed)
  const changes = [...states].filter(([name, state]) => before.get(name) !== state || typed.to.includes(name))
  return { recipients, changes, firstUses, warnings }
}

/** Refuses contradictory input, and a user whose share has ended: a job with fixed flags must not undo that. */
function checkTyped(inputs: RecipientInputs): void {
  const { typed, recorded } = inputs
  const contradicted = typed.drop.find((name) => typed.to.includes(name) || typed.ownKeys.includes(name))
  if (contradicted !== undefined)
    throw new SnapshotError(
      'ERR_FAILED',
      `cannot drop ${contradicted}: you have also named it as a recipient, or it is in your key file`
    )
  const hasEnded = ([name, state]: TrustRecord['typed'][number]): boolean =>
    state === 'canceled' || (SHARED.includes(state) && isMember(name, inputs) === false)
  for (const name of [...recorded.typed.filter(hasEnded).map(([user]) => user), ...canceledWriters(inputs).keys()])
    if (typed.to.includes(name)) throw shareEnded(name, typed.alias, { omit: { recipients: [name] } })
}

function statesAfter(inputs: RecipientInputs, warnings: Warning[]): States {
  const { typed, recorded, authenticated } = inputs
  const owner = ownerIn(typed)
  const states: States = new Map(recorded.typed)
  for (const [name, state] of states) {
    const isReplaced =
      name !== owner && REPLACEABLE.includes(state) && typed.to.some((each) => isKey(each) === isKey(name))
    if (isReplaced && !typed.to.includes(name)) states.set(name, 'dropped')
  }
  for (const name of typed.drop) {
    const isKnown =
      states.has(name) || name === owner || authenticated.some((each) => [each.key, nameOf(each)].includes(name))
    if (!isKnown)
      warnings.push({ name, text: `dropping ${name} has no effect, because the last version has no such recipient` })
    states.set(name, 'dropped')
  }
  for (const name of typed.to) if (!ACTIVE.includes(states.get(name))) states.set(name, 'named')
  for (const [name, state] of states) {
    const isShared = isMember(name, inputs) === true
    if (state === 'named' && isShared && !isKey(name) && name !== owner) states.set(name, 'member')
    const isCanceled = state === 'named' && name !== owner && canceledWriters(inputs).has(name)
    if (!isCanceled && (!SHARED.includes(state) || isShared)) continue
    states.set(name, typed.to.includes(name) ? 'named' : 'dropped')
    if (!typed.to.includes(name))
      warnings.push({ name, text: `${NOT_FOR} ${name}, because the peer reports no share with them` })
  }
  return states
}

/** Returns the owner of an import. Their name was typed, but the peer must not supply their first key. */
function impliedOwner(states: States, { typed, recorded, authenticated, reported }: RecipientInputs): string[] {
  const owner = ownerIn(typed)
  if (owner === undefined || owner === reported.caller || states.has(owner)) return []
  // A key file that has written a version without naming the owner is one that the owner shares.
  if (authenticated.length > 0 && !authenticated.map(nameOf).includes(owner)) return []
  if (recorded.userKeys.has(owner)) return [owner]
  // The owner may have handed over a key instead of publishing it, so any named key avoids the refusal.
  if (states.entries().some(([name, state]) => isKey(name) && state === 'named')) return []
  throw refusal(
    'ERR_USER_KEY',
    `this machine does not know the key of ${owner}, who owns the alias`,
    { text: 'To accept the key that the peer reports', add: { recipients: completeList([owner], states) } },
    { text: `If you have the key from ${owner}`, command: ['key', 'trust', owner, 'KEY'] }
  )
}

/** Trusts published keys on first use only, because an administrator or a peer can replace them. */
function keysOfUser(
  user: string,
  states: States,
  { typed, recorded, authenticated, reported }: RecipientInputs
): readonly string[] {
  const published = reported.userKeys.get(user) ?? []
  if (published.length === 0 && typed.to.includes(user))
    throw refusal('ERR_USER_KEY', `${user} has published no valid public key`, {
      text: `Ask ${user} to run "ipfs-cluster-ctl key publish", or name their public key instead.`
    })
  const saved = recorded.userKeys.get(user)
  const earlier = authenticated.filter(({ role }) => role === ROLES.user + user).map(({ key }) => key)
  const isTrusted = (key: string): boolean =>
    saved?.includes(key) ?? (states.get(key) !== 'dropped' && (earlier.length === 0 || earlier.includes(key)))
  const untrusted = published.filter((key) => !isTrusted(key))
  if (untrusted.length === 0) return published
  throw refusal(
    'ERR_USER_KEY',
    `the public keys of ${user} have changed. Not trusted: ${untrusted.join(', ')}`,
    { text: `Once you have the keys directly from ${user}`, command: ['key', 'trust', user, 'KEY...'] },
    typed.alias !== '' &&
      !typed.to.includes(user) && { text: 'To go on without them', add: { droppedRecipients: [user] } }
  )
}

/** The peer could claim any key for a canceled user, so such a key causes a refusal instead of being dropped. */
function checkCanceledKeys(namedKeys: readonly string[], states: States, inputs: RecipientInputs): void {
  const { typed, recorded, reported } = inputs
  const writers = canceledWriters(inputs)
  for (const name of [...states.keys().filter((each) => states.get(each) === 'canceled'), ...writers.keys()]) {
    const ofUser = [...(recorded.userKeys.get(name) ?? reported.userKeys.get(name) ?? []), ...(writers.get(name) ?? [])]
    const keys = namedKeys.filter((key) => ofUser.includes(key) && !typed.ownKeys.includes(key))
    const omit = { recipients: keys.filter((key) => typed.to.includes(key)) }
    if (keys.length > 0) throw shareEnded(name, typed.alias, { omit, add: { droppedRecipients: keys } })
  }
}

/**
 * Refuses each difference from the last version that the user has not typed on this machine.
 *
 * @param missing - the authenticated recipients that the new version would lack
 */
function checkChanges(
  chosen: readonly Recipient[],
  missing: readonly Recipient[],
  states: States,
  inputs: RecipientInputs
): void {
  const { typed, recorded, authenticated } = inputs
  // Selecting another key file, as after a theft, drops the keys of the former one.
  const isOwnWriter = ({ key, role }: Recipient): boolean => role === ROLES.writer && typed.ownKeys.includes(key)
  const hasNewKeyFile = typed.ownKeys.length > 0 && !authenticated.some(isOwnWriter)
  const isDecided = (recipient: Recipient): boolean =>
    states.has(recipient.key) ||
    states.has(nameOf(recipient)) ||
    nameOf(recipient) === ownerIn(typed) ||
    (recipient.role === ROLES.writer && hasNewKeyFile)
  const lost = [...new Set(missing.filter((each) => !isDecided(each)).map(nameOf))]
  const keep = (text: string, names: readonly string[]): Remedy => ({
    text,
    add: { recipients: completeList(names, states) }
  })
  const drop = (text: string, names: readonly string[]): Remedy => ({ text, add: { droppedRecipients: names } })
  if (lost.length > 0)
    throw refusal(
      'ERR_RECIPIENTS',
      `the last version is also encrypted for ${lost.join(', ')}, which you have not named on this machine`,
      keep('If you still trust them', lost),
      drop('To drop them', lost)
    )
  const added = chosen.filter(
    ({ key, role }) => role !== ROLES.writer && authenticated.every((each) => each.key !== key)
  )
  const revived = recorded.omitted.filter((name) => added.map(nameOf).includes(name) && !typed.to.includes(name))
  if (revived.length > 0)
    throw refusal(
      'ERR_RECIPIENTS',
      `the last version is not encrypted for ${revived.join(', ')}, which you have named on this machine`,
      drop('To drop them here too', revived),
      keep('To add them again', revived)
    )
}

/** Warns of the readers who cannot decrypt the version. Writers have the key file instead. */
function unconfirmedReaders(users: readonly string[], states: States, { reported }: RecipientInputs): Warning[] {
  // A reader whose name looks like a key gets no warning, because the remedy would add that key.
  const isUnconfirmed = (name: string): boolean => !users.includes(name) && name !== reported.caller && !isKey(name)
  return (reported.shares?.readers ?? []).filter(isUnconfirmed).map((name) => ({
    name,
    text: `the peer reports a share with ${name}, who cannot decrypt this version`,
    remedy: { text: 'If you have asked for that share', add: { recipients: completeList([name], states) } }
  }))
}

function shareEnded(user: string, alias: string, change: Omit<Remedy, 'text'>): SnapshotError {
  return refusal(
    'ERR_SHARE_ENDED',
    `the alias is no longer shared with ${user}, but you have named them or their key`,
    { text: 'To go on without them', ...change },
    { text: 'To keep them', command: ['alias', 'share', alias, user] }
  )
}

/** @returns undefined if the alias does not exist */
function isMember(name: string, { reported: { shares } }: RecipientInputs): boolean | undefined {
  return shares && [...shares.readers, ...shares.writers].includes(name)
}

/** Returns the published keys of the former writers who are no readers either. Any machine may have canceled them. */
function canceledWriters(inputs: RecipientInputs): Map<string, readonly string[]> {
  const canceled = inputs.reported.shares?.formerWriters?.filter(({ name }) => !isMember(name, inputs) && !isKey(name))
  return new Map(canceled?.map(({ name, publicKeys }) => [name, publicKeys.map((key) => key.toLowerCase())]))
}

function ownerIn({ alias }: RecipientInputs['typed']): string | undefined {
  return splitAliasName(alias).owner
}

/** The value of `to` that adds some recipients, and replaces none. */
function completeList(added: readonly string[], states: States): string[] {
  const wouldBeReplaced = (name: string): boolean =>
    REPLACEABLE.includes(states.get(name)) && added.some((each) => isKey(each) === isKey(name))
  return [...states.keys().filter(wouldBeReplaced), ...added]
}

/** Returns the user name of a recipient, or else its key. */
function nameOf({ key, role }: Recipient): string {
  const user = role.startsWith(ROLES.user) ? role.slice(ROLES.user.length) : key
  return isKey(user) ? key : user
}
