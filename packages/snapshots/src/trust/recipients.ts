import { compareText } from '@ipfs-cluster/api'
import type { Recipient } from '../format/pages.ts'
import type { RecipientState, TrustRecord } from './record.ts'

/** Matches unsupported and private keys too, which must not be sent to the peer as user names. */
const KEY_SYNTAX = /^age1|AGE-(SECRET-KEY|PLUGIN)-|\s/i

/** The values of `Recipient.role`. The role of a user is `user:` followed by the name. */
const ROLES = { writer: 'writer', named: 'named', user: 'user:' }

const SHARED: readonly unknown[] = ['member', 'reader', 'writer']
const ACTIVE: readonly unknown[] = ['named', ...SHARED]

/** The states that a later `to` replaces. */
const REPLACEABLE: readonly unknown[] = ['named', 'member']

export interface RecipientInputs {
  readonly typed: {
    /** The public keys of the key file. */
    readonly ownKeys: readonly string[]
    /** Valid public keys, and users. The keys replace the keys of an earlier `to`, and the users replace its users. */
    readonly to: readonly string[]
    /** Public keys and users that are no longer recipients. */
    readonly drop: readonly string[]
    /** The user in `OWNER:NAME`. */
    readonly owner: string | undefined
  }
  readonly recorded: {
    readonly typed: TrustRecord['typed']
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
    readonly members: readonly string[] | undefined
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
  readonly notices: readonly RecipientNotice[]
}

/** `name` is a public key or a user. `to` is the complete list that the user must pass to add `name`. */
export type RecipientNotice =
  | { readonly type: 'dropped' | 'share-ended' | 'no-keys' | 'not-a-recipient' | 'added-again'; readonly name: string }
  | { readonly type: 'unconfirmed'; readonly name: string; readonly to: readonly string[] }

export type RecipientRefusal =
  | { readonly refusal: 'no-recipient' }
  | { readonly refusal: 'contradiction' | 'share-ended' | 'unknown-owner' | 'no-keys'; readonly name: string }
  | { readonly refusal: 'changed-keys' | 'canceled-key'; readonly name: string; readonly keys: readonly string[] }
  /** `to` is the complete value that keeps all of `names`. */
  | { readonly refusal: 'not-typed'; readonly names: readonly string[]; readonly to: readonly string[] }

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
  return [...new Set([...typed.to, ...known, typed.owner ?? []].flat())].filter((name) => !isKey(name))
}

/** Decides who can decrypt a new version. Each recipient is a key of the user, or was typed on this machine. */
export function chooseRecipients(inputs: RecipientInputs): RecipientChoice | RecipientRefusal {
  const { typed, recorded, authenticated } = inputs
  const conflict = findConflict(inputs)
  if (conflict !== undefined) return conflict
  const notices: RecipientNotice[] = []
  const states = statesAfter(inputs, notices)
  const active = [...states.keys()].filter((name) => ACTIVE.includes(states.get(name)))
  const namedKeys = active.filter(isKey)
  const users = withOwner(
    active.filter((name) => !isKey(name)),
    states,
    inputs
  )
  if ('refusal' in users) return users

  const roles = new Map<string, string>()
  const firstUses = new Map<string, readonly string[]>()
  for (const user of users) {
    const found = keysOfUser(user, states, inputs)
    if ('refusal' in found) return found
    if (found.keys.length === 0) notices.push({ type: 'no-keys', name: user })
    if (found.isFirstUse) firstUses.set(user, found.keys)
    for (const key of found.keys) roles.set(key, ROLES.user + user)
  }
  for (const key of namedKeys) roles.set(key, ROLES.named)
  for (const key of typed.ownKeys) roles.set(key, ROLES.writer)
  if (roles.size === 0) return { refusal: 'no-recipient' }

  const missing = authenticated.filter(({ key }) => !roles.has(key))
  const refusal = findCanceledKey(namedKeys, states, inputs) ?? findNotTyped(missing, states, inputs)
  if (refusal !== undefined) return refusal
  const explained = new Set(notices.map(({ name }) => name))
  for (const name of new Set(missing.map(nameOf))) if (!explained.has(name)) notices.push({ type: 'dropped', name })
  notices.push(...additionNotices(namedKeys, users, states, inputs))
  const before = new Map(recorded.typed)
  return {
    recipients: Array.from(roles, ([key, role]) => ({ key, role })).sort((a, b) => compareText(a.key, b.key)),
    changes: [...states].filter(([name, state]) => before.get(name) !== state),
    firstUses,
    notices
  }
}

/** Refuses contradictory input, and a user whose share has ended: a job with fixed flags must not undo that. */
function findConflict({ typed, recorded, reported }: RecipientInputs): RecipientRefusal | undefined {
  const contradicted = typed.drop.find((name) => typed.to.includes(name) || typed.ownKeys.includes(name))
  if (contradicted !== undefined) return { refusal: 'contradiction', name: contradicted }
  const states = new Map(recorded.typed)
  const hasEnded = (name: string): boolean =>
    states.get(name) === 'canceled' || (SHARED.includes(states.get(name)) && reported.members?.includes(name) === false)
  const ended = typed.to.find(hasEnded)
  return ended === undefined ? undefined : { refusal: 'share-ended', name: ended }
}

function statesAfter(
  { typed, recorded, authenticated, reported }: RecipientInputs,
  notices: RecipientNotice[]
): States {
  const states: States = new Map(recorded.typed)
  for (const [name, state] of states) {
    const isReplaced =
      name !== typed.owner && REPLACEABLE.includes(state) && typed.to.some((each) => isKey(each) === isKey(name))
    if (isReplaced && !typed.to.includes(name)) states.set(name, 'dropped')
  }
  for (const name of typed.drop) {
    const isKnown =
      states.has(name) || name === typed.owner || authenticated.some((each) => [each.key, nameOf(each)].includes(name))
    if (!isKnown) notices.push({ type: 'not-a-recipient', name })
    states.set(name, 'dropped')
  }
  for (const [name, state] of states) {
    if (!SHARED.includes(state) || reported.members?.includes(name) === true) continue
    states.set(name, 'dropped')
    if (!typed.to.includes(name)) notices.push({ type: 'share-ended', name })
  }
  for (const name of typed.to) if (!ACTIVE.includes(states.get(name))) states.set(name, 'named')
  for (const name of reported.members ?? [])
    if (!isKey(name) && name !== typed.owner && states.get(name) === 'named') states.set(name, 'member')
  return states
}

/** Adds the owner to the users. The owner's name was typed, but the peer must not supply the owner's first key. */
function withOwner(
  users: string[],
  states: States,
  { typed, recorded, reported }: RecipientInputs
): string[] | RecipientRefusal {
  const { owner } = typed
  if (owner === undefined || owner === reported.caller || states.has(owner)) return users
  if (recorded.userKeys.has(owner)) return [...users, owner]
  // The owner may have handed over a key instead of publishing it, so any named key avoids the refusal.
  const hasNamedKey = states.entries().some(([name, state]) => isKey(name) && state === 'named')
  return hasNamedKey ? users : { refusal: 'unknown-owner', name: owner }
}

/** Trusts published keys on first use only, because an administrator or a peer can replace them. */
function keysOfUser(
  user: string,
  states: States,
  { typed, recorded, authenticated, reported }: RecipientInputs
): { keys: readonly string[]; isFirstUse: boolean } | RecipientRefusal {
  const published = reported.userKeys.get(user) ?? []
  if (published.length === 0)
    return typed.to.includes(user) ? { refusal: 'no-keys', name: user } : { keys: [], isFirstUse: false }
  const saved = recorded.userKeys.get(user)
  const earlier = authenticated.filter(({ role }) => role === ROLES.user + user).map(({ key }) => key)
  const isTrusted = (key: string): boolean =>
    saved?.includes(key) ?? (states.get(key) !== 'dropped' && (earlier.length === 0 || earlier.includes(key)))
  const untrusted = published.filter((key) => !isTrusted(key))
  if (untrusted.length > 0) return { refusal: 'changed-keys', name: user, keys: untrusted }
  return { keys: published, isFirstUse: saved === undefined }
}

/** The peer could claim any key for a canceled user, so such a key causes a refusal instead of being dropped. */
function findCanceledKey(
  namedKeys: readonly string[],
  states: States,
  { typed, recorded, reported }: RecipientInputs
): RecipientRefusal | undefined {
  for (const [name, state] of states) {
    const ofUser = state === 'canceled' ? (recorded.userKeys.get(name) ?? reported.userKeys.get(name) ?? []) : []
    const keys = namedKeys.filter((key) => ofUser.includes(key) && !typed.ownKeys.includes(key))
    if (keys.length > 0) return { refusal: 'canceled-key', name, keys }
  }
  return undefined
}

/** @param missing - the authenticated recipients that the new version would lack */
function findNotTyped(
  missing: readonly Recipient[],
  states: States,
  inputs: RecipientInputs
): RecipientRefusal | undefined {
  const { ownKeys, owner } = inputs.typed
  // Selecting another key file, as after a theft, drops the keys of the former one.
  const isOwnWriter = ({ key, role }: Recipient): boolean => role === ROLES.writer && ownKeys.includes(key)
  const hasNewKeyFile = ownKeys.length > 0 && !inputs.authenticated.some(isOwnWriter)
  const isDecided = (recipient: Recipient): boolean =>
    states.has(recipient.key) ||
    states.has(nameOf(recipient)) ||
    nameOf(recipient) === owner ||
    (recipient.role === ROLES.writer && hasNewKeyFile)
  const names = [...new Set(missing.filter((each) => !isDecided(each)).map(nameOf))]
  return names.length === 0 ? undefined : { refusal: 'not-typed', names, to: completeList(names, states) }
}

/** Reports the keys that another machine has dropped, and the members who cannot decrypt the version. */
function additionNotices(
  namedKeys: readonly string[],
  users: readonly string[],
  states: States,
  { typed, authenticated, reported }: RecipientInputs
): RecipientNotice[] {
  const isAddedAgain = (key: string): boolean =>
    authenticated.length > 0 && !typed.to.includes(key) && authenticated.every((each) => each.key !== key)
  // A member whose name looks like a key gets no notice, because the notice would advise adding that key.
  const isUnconfirmed = (name: string): boolean => !users.includes(name) && name !== reported.caller && !isKey(name)
  return [
    ...namedKeys.filter(isAddedAgain).map((name) => ({ type: 'added-again', name }) as const),
    ...(reported.members ?? [])
      .filter(isUnconfirmed)
      .map((name) => ({ type: 'unconfirmed', name, to: completeList([name], states) }) as const)
  ]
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
