import type { Index } from '../format/pages.ts'
import type { Protection } from '../tree/interface.ts'
import { isOtherHistory, splitAliasName, withIndex } from './record.ts'
import type { TrustRecord } from './record.ts'

export interface VersionInputs {
  readonly typed: {
    /** `NAME` or `OWNER:NAME`. */
    readonly alias: string
    /** True if the name begins with an owner who is not the user. */
    readonly isOfOtherUser: boolean
    /** False if the user has asked for a specific version, or for all versions. */
    readonly isCurrent: boolean
    readonly requiresEncryption: boolean
    /** Accepts another key, another history or plaintext. */
    readonly allowsUnauthenticated: boolean
  }
  readonly recorded: TrustRecord
  /** The index of the version, if a key of the user has written it. */
  readonly authenticated: Index | undefined
  readonly reported: {
    /** How the version is stored. It is `ciphertext` if the reader does not decrypt it, and cannot verify it. */
    readonly type: Protection['type'] | 'ciphertext'
    readonly index?: Index | undefined
  }
}

/** Why a version may not be the one that the user has written last. */
export type Doubt =
  | 'plaintext'
  | 'age-file'
  | 'legacy'
  | 'no-index'
  | 'other-alias'
  | 'other-key'
  | 'other-history'
  | 'older'

/** For each doubt, the end of a sentence whose subject is the version. */
export const DOUBTS: Readonly<Record<Doubt, string>> = {
  plaintext: 'is plaintext, which anyone could have written',
  'age-file': 'is a single age file, which anyone could have written',
  legacy: 'is in an older format, and nothing proves that your key has written it',
  'no-index': 'has no index that you can read, so its writer is unknown',
  'other-alias': 'was written for another alias, or for none',
  'other-key': 'was written by another key, or forged',
  'other-history': 'belongs to another history than this machine has seen',
  older: 'is older than one that this machine has seen. The newer one is pending, or the alias was rolled back'
}

/**
 * True if the user can override a doubt. With any other, the peer or a teammate would choose what the key of the user
 * decrypts, and could point a shared alias at a private snapshot.
 */
export function canOverride(doubt: Doubt | undefined): boolean {
  return doubt === 'other-key' || doubt === 'other-history' || doubt === 'plaintext'
}

/** True for a doubt about content that an earlier release has stored without authenticating it. */
export function isUnauthenticatedFormat(doubt: string | undefined): boolean {
  return doubt === 'age-file' || doubt === 'legacy'
}

export interface Verdict {
  readonly isAccepted: boolean
  /**
   * True if a key of the user wrote the version for this alias, in the recorded history. Only such a version can be a
   * base.
   */
  readonly isOwn: boolean
  /** The reason for doubt, if any. Report it even if the version is accepted. */
  readonly doubt: Doubt | undefined
  /** The record to save before the version is read. */
  readonly record: TrustRecord
}

/**
 * Decides whether a version of an alias is read. It fails closed: `reported` input alone never gets a version accepted.
 */
export function acceptVersion(inputs: VersionInputs): Verdict {
  const doubt = doubtOf(inputs)
  const isAccepted = (inputs.typed.allowsUnauthenticated && canOverride(doubt)) || isTolerated(doubt, inputs)
  const isOwn = inputs.authenticated !== undefined && (doubt === undefined || doubt === 'older')
  return { isAccepted, isOwn, doubt, record: isAccepted ? recordAfter(doubt, inputs) : inputs.recorded }
}

/** Converts the protection of a tree to inputs for {@link acceptVersion}. */
export function evidenceOf(protection: Protection): Pick<VersionInputs, 'authenticated' | 'reported'> {
  const isAuthentic = protection.type === 'snapshot' && protection.isAuthentic
  return { authenticated: isAuthentic ? protection.index : undefined, reported: protection }
}

function doubtOf({ typed, recorded, authenticated, reported }: VersionInputs): Doubt | undefined {
  if (reported.type === 'plain') return typed.requiresEncryption || recorded.isEncrypted ? 'plaintext' : undefined
  if (reported.type === 'age-file' || reported.type === 'legacy') return reported.type
  if (reported.type === 'ciphertext') return 'other-key'
  const index = authenticated ?? reported.index
  if (index === undefined) return 'no-index'
  if (!isFor(index, typed.alias)) return 'other-alias'
  if (authenticated === undefined) return 'other-key'
  if (isOtherHistory(recorded, authenticated)) return 'other-history'
  return typed.isCurrent && authenticated.counter < recorded.counter ? 'older' : undefined
}

/** True if the doubt needs no override. */
function isTolerated(doubt: Doubt | undefined, { typed, recorded }: VersionInputs): boolean {
  if (doubt === 'other-key') return recorded.acceptsOtherKeys && typed.isOfOtherUser
  // An alias can keep the versions of its former history, so only the current version needs an override.
  if (doubt === 'other-history') return !typed.isCurrent
  return doubt === undefined || doubt === 'older'
}

function recordAfter(doubt: Doubt | undefined, inputs: VersionInputs): TrustRecord {
  const { typed, recorded, authenticated, reported } = inputs
  if (reported.type === 'plain') return recorded
  const record = { ...recorded, isEncrypted: true }
  if (doubt === 'other-key') {
    // The next version of this machine continues the history. That proves nothing, so the counter stays 0.
    const history = typed.isCurrent && recorded.counter === 0 ? reported.index?.history : recorded.history
    return { ...record, acceptsOtherKeys: typed.isOfOtherUser, history }
  }
  if (authenticated === undefined) return record
  if (doubt === 'other-history')
    return typed.isCurrent ? withIndex({ ...record, counter: 0 }, authenticated, 'read') : record
  // An earlier version can belong to a former history.
  return typed.isCurrent || recorded.counter > 0 ? withIndex(record, authenticated, 'read') : record
}

/** True if an index was written for an alias. Only a typed owner is compared, because any other comes from the peer. */
function isFor(index: Index, alias: string): boolean {
  const { owner = index.owner, name } = splitAliasName(alias)
  return splitAliasName(index.alias).name === name && index.owner === owner
}
