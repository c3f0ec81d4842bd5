/** Reads the local records of earlier releases (docs/dev/spec/encryption.md#records). Pure. */
import type { Recipient } from '../format/pages.ts'
import { ROLES, splitAliasName } from '../trust/record.ts'
import type { RecipientState, TrustRecord } from '../trust/record.ts'

type Typed = TrustRecord['typed'][number]

/** The fields of all releases. Each has kept the fields that it did not use, so a record can mix them. */
interface StoredRecord extends Partial<Omit<TrustRecord, 'typed'>> {
  readonly typed?: readonly (readonly [string, RecipientState | 'writer'])[]
  /** The users for whom the machine encrypts, and those whose share it has canceled. `typed` has replaced both. */
  readonly shared?: readonly string[]
  readonly canceled?: readonly string[]
}

/**
 * Converts an entry of `aliases.json`. The caller validates the result, so a damaged entry stays invalid.
 *
 * @param alias - the name of the alias, as the user has typed it
 */
export function upgradeRecord(entry: unknown, alias: string): unknown {
  const stored = entry as StoredRecord
  const { shared = [], canceled = [], typed = [], recipients, history, omitted } = stored
  const isFirstFormat = stored.shared !== undefined && stored.canceled !== undefined
  const isOlder = omitted === undefined && stored.retired === undefined && (isFirstFormat || stored.typed !== undefined)
  const isList = [shared, canceled, typed, recipients].every(Array.isArray) && typed.every(Array.isArray)
  if (!isOlder || !isList) return entry
  // A release that records a history has ignored `shared`, so those users have stopped being recipients.
  const isContinued = isFirstFormat && history === undefined
  const { owner } = splitAliasName(alias)
  const states = new Map<string, RecipientState>([
    ...(isContinued ? shared : []).map((user): Typed => [user, user === owner ? 'named' : 'reader']),
    ...canceled.map((user): Typed => [user, 'canceled']),
    // A writer with a key of their own stays a recipient.
    ...typed.map(([name, state]): Typed => [name, state === 'writer' ? 'reader' : state])
  ])
  const inherited = isContinued ? namedKeys(recipients ?? []) : []
  return {
    acceptsOtherKeys: false,
    ...stored,
    typed: [...states],
    omitted: [],
    retired: [],
    ...(inherited.length > 0 && { inherited })
  }
}

/**
 * Returns the states of the keys that a job of format 1 would have kept as recipients.
 *
 * @param userKeys - the trusted keys of the typed users. Format 1 has listed those as bare keys, which must not outlast
 *   the user as a recipient.
 */
export function inheritedStates(record: TrustRecord, userKeys: ReadonlyMap<string, readonly string[]>): Typed[] {
  const decided = new Set([...record.typed.map(([name]) => name), ...[...userKeys.values()].flat()])
  const kept = namedKeys(record.recipients).filter((key) => record.inherited?.includes(key) && !decided.has(key))
  return kept.map((key) => [key, 'named'])
}

/** Converts an entry of `seen-versions.json`, which was only the ID of the version. */
export function upgradeSeen<T>(entry: T | string): T | { version: string; isDownload: boolean } {
  return typeof entry === 'string' ? { version: entry, isDownload: false } : entry
}

/** A mark that an earlier release has stored in the entry of a working copy. */
interface EarlierUnfinished {
  readonly target: string
  readonly alias: string
  readonly version: string | undefined
}

/**
 * Takes the unfinished restores out of the working copies in `seen-versions.json`, whose keys are `HOST ALIAS`.
 *
 * @returns those, and the entries that had any, without them
 */
export function splitUnfinished(entries: Readonly<Record<string, unknown>>): {
  unfinished: EarlierUnfinished[]
  upgraded: Record<string, object>
} {
  const unfinished: EarlierUnfinished[] = []
  const upgraded: Record<string, object> = {}
  for (const [key, value] of Object.entries(entries)) {
    const copies = (value ?? {}) as Record<string, { unfinished?: { version?: string } } | undefined>
    for (const [target, entry] of Object.entries(copies)) {
      if (!entry?.unfinished) continue
      unfinished.push({ target, alias: key.slice(key.lastIndexOf(' ') + 1), version: entry.unfinished.version })
      upgraded[key] = { ...(upgraded[key] ?? copies), [target]: { ...entry, unfinished: undefined } }
    }
  }
  return { unfinished, upgraded }
}

/** True for a working copy whose record can prove neither its content nor that it is the same directory. */
export function isEarlierSeen({ root, identity }: { root?: unknown; identity?: unknown }): boolean {
  return root === undefined && identity === undefined
}

/** Returns the users for whom `recipients.json` has confirmed an alias. */
export function confirmedUsers(entries: Readonly<Record<string, unknown>>, alias: string): string[] {
  const users = entries[alias]
  return typeof users === 'string' ? users.split(' ') : []
}

function namedKeys(recipients: readonly Recipient[]): string[] {
  return recipients.filter((each) => each?.role === ROLES.named).map(({ key }) => key)
}
