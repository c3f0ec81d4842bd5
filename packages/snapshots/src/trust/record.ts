import type { Index, Recipient } from '../format/pages.ts'

/**
 * The effect of typed input on a public key or a user.
 *
 * - `named`: the key or the user is a recipient.
 * - `member`: the user is a recipient, and the alias was shared with them at the time. The end of that share drops
 *   them.
 * - `reader`, `writer`: like `member`, but this machine has shared the alias.
 * - `canceled`: this machine has canceled the share. Only sharing the alias again makes the user a recipient.
 * - `dropped`: the key or the user is no longer a recipient, whatever a version lists.
 */
export const RECIPIENT_STATES = ['named', 'member', 'reader', 'writer', 'canceled', 'dropped'] as const
export type RecipientState = (typeof RECIPIENT_STATES)[number]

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
  /** True if the user has permanently accepted versions that other keys write. */
  readonly acceptsOtherKeys: boolean
}

export const NO_RECORD: TrustRecord = {
  isEncrypted: false,
  counter: 0,
  recipients: [],
  typed: [],
  acceptsOtherKeys: false
}

/** Splits `NAME` or `OWNER:NAME`. */
export function splitAliasName(alias: string): { owner: string | undefined; name: string } {
  const colon = alias.lastIndexOf(':')
  return { owner: colon < 0 ? undefined : alias.slice(0, colon), name: alias.slice(colon + 1) }
}

/**
 * Records an index that this machine has written or authenticated, unless the recorded index is newer or from another
 * history.
 */
export function withIndex(
  record: TrustRecord,
  index: Pick<Index, 'history' | 'counter' | 'recipients'> & Partial<Pick<Index, 'owner'>>
): TrustRecord {
  const { history, counter, owner, recipients } = index
  const isNewer = record.counter === 0 || (!isOtherHistory(record, index) && counter > record.counter)
  return { ...record, isEncrypted: true, ...(isNewer && { history, counter, owner, recipients }) }
}

export function withStates(record: TrustRecord, changes: Iterable<readonly [string, RecipientState]>): TrustRecord {
  const changed = { ...record, typed: [...new Map([...record.typed, ...changes])] }
  // The user accepted other keys only because of the writers, so that consent ends with the last writer.
  return hasWriter(record) && !hasWriter(changed) ? { ...changed, acceptsOtherKeys: false } : changed
}

/** True if this machine has shared the alias for writing. */
export function hasWriter({ typed }: TrustRecord): boolean {
  return typed.some(([, state]) => state === 'writer')
}

/** True if this machine has written or authenticated a version whose history differs from the history of an index. */
export function isOtherHistory(record: TrustRecord, { history }: Pick<Index, 'history'>): boolean {
  return record.counter > 0 && record.history !== undefined && record.history !== history
}
