import { MAX_COUNTER } from '../format/pages.ts'
import type { Index, Recipient } from '../format/pages.ts'

/**
 * The effect of typed input on a public key or a user.
 *
 * - `named`: the key or the user is a recipient.
 * - `member`: the user is a recipient, and the alias was shared with them at the time. The end of that share drops
 *   them.
 * - `reader`: like `member`, but this machine has shared the alias.
 * - `canceled`: this machine has canceled the share. Only sharing the alias again makes the user a recipient.
 * - `dropped`: the key or the user is no longer a recipient, whatever a version lists.
 */
export const RECIPIENT_STATES = ['named', 'member', 'reader', 'canceled', 'dropped'] as const
export type RecipientState = (typeof RECIPIENT_STATES)[number]

/** The values of `Recipient.role`. The role of a user is `user:` followed by the name. */
export const ROLES = { writer: 'writer', named: 'named', user: 'user:' }

/** A public key whose private key a former writer has. */
export interface Exclusion {
  readonly user: string
  readonly key: string
  /** True if this machine has ended the write access, and false if the peer has reported it. */
  readonly isTyped: boolean
}

/** The data that a machine saves about one alias. */
export interface TrustRecord {
  readonly isEncrypted: boolean
  /** The highest counter of an index that this machine has written or authenticated; 0 for none. */
  readonly counter: number
  /** The history of the index with that counter. Without an index, the history that this machine is about to write. */
  readonly history?: string | undefined
  /** The owner in the index with that counter. Several users can share one account of a machine, and one alias name. */
  readonly owner?: string | undefined
  /** The recipients of the index with that counter. */
  readonly recipients: readonly Recipient[]
  /** The public keys and the users that were typed on this machine. */
  readonly typed: readonly (readonly [name: string, state: RecipientState])[]
  /** The typed names that the version with that counter lacks, unless they were typed after it was recorded. */
  readonly omitted: readonly string[]
  /** The public keys that have written an earlier version, but not the one with that counter. */
  readonly retired: readonly string[]
  /** The users to whom this machine has given write access. */
  readonly writers?: readonly string[] | undefined
  /** The keys for which nothing is encrypted any more. */
  readonly excluded?: readonly Exclusion[] | undefined
  /** The keys that a record of format 1 has kept as recipients without typed input, until the next upload types them. */
  readonly inherited?: readonly string[] | undefined
  /** The bytes of plaintext of recent versions, by their CIDs. */
  readonly sizes?: Readonly<Record<string, number>> | undefined
  /** The path of the key file that has last written or authenticated a version. */
  readonly keyFile?: string | undefined
  /** True if the user reads the alias of another user, and has permanently accepted the versions of other keys. */
  readonly acceptsOtherKeys: boolean
}

export const NO_RECORD: TrustRecord = {
  isEncrypted: false,
  counter: 0,
  recipients: [],
  typed: [],
  omitted: [],
  retired: [],
  acceptsOtherKeys: false
}

/** Splits `NAME` or `OWNER:NAME`. */
export function splitAliasName(alias: string): { owner: string | undefined; name: string } {
  const colon = alias.lastIndexOf(':')
  return { owner: colon < 0 ? undefined : alias.slice(0, colon), name: alias.slice(colon + 1) }
}

/** True if two names can mean one alias, as `NAME` and `OWNER:NAME` do. */
export function isSameAlias(a: string | undefined, b: string | undefined): boolean {
  return a !== undefined && b !== undefined && splitAliasName(a).name === splitAliasName(b).name
}

/**
 * Records an index that this machine has written or authenticated, unless the recorded index is newer or from another
 * history.
 *
 * @param origin - `written` if this machine has chosen the recipients, so that no other writer has dropped one
 */
export function withIndex(
  record: TrustRecord,
  index: Pick<Index, 'history' | 'counter' | 'recipients'> & Partial<Pick<Index, 'owner'>>,
  origin: 'written' | 'read'
): TrustRecord {
  const { history, counter, owner, recipients } = index
  const isHigher = counter > record.counter || counter === MAX_COUNTER
  const isNewer = record.counter === 0 || (!isOtherHistory(record, index) && isHigher)
  // A record of format 1 has a counter without a history.
  if (!isNewer)
    return {
      ...record,
      isEncrypted: true,
      history: record.history ?? (counter === record.counter ? history : undefined)
    }
  const isOmitted = (name: string): boolean =>
    !recipients.some(({ key, role }) => key === name || role === ROLES.user + name)
  const candidates = origin === 'read' ? record.typed.map(([name]) => name) : record.omitted
  const omitted = candidates.filter(isOmitted)
  const current = writerKeys(recipients)
  const retired = [...writerKeys(record.recipients).union(new Set(record.retired)).difference(current)]
  return {
    ...record,
    isEncrypted: true,
    history,
    counter,
    owner,
    recipients,
    omitted,
    retired,
    acceptsOtherKeys: false
  }
}

/** Returns the keys that have written a version. */
export function writerKeys(recipients: readonly Recipient[]): Set<string> {
  return new Set(recipients.filter(({ role }) => role === ROLES.writer).map(({ key }) => key))
}

/** Records typed input. */
export function withStates(record: TrustRecord, changes: readonly (readonly [string, RecipientState])[]): TrustRecord {
  const omitted = record.omitted.filter((name) => changes.every(([changed]) => changed !== name))
  return { ...record, typed: [...new Map([...record.typed, ...changes])], omitted }
}

/** True if this machine has written or authenticated a version whose history differs from the history of an index. */
export function isOtherHistory(record: TrustRecord, { history }: Pick<Index, 'history'>): boolean {
  return record.counter > 0 && record.history !== undefined && record.history !== history
}
