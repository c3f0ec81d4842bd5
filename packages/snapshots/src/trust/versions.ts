import type { Index } from '../format/pages.ts'
import type { Protection } from '../tree/interface.ts'
import { hasWriter, isOtherHistory, splitAliasName, withIndex } from './record.ts'
import type { TrustRecord } from './record.ts'

export interface VersionInputs {
  readonly typed: {
    /** `NAME` or `OWNER:NAME`. */
    readonly alias: string
    /** False if the user has asked for a specific version, or for all versions. */
    readonly isCurrent: boolean
    readonly requiresEncryption: boolean
    /** Accepts any version. */
    readonly allowsUnauthenticated: boolean
  }
  readonly recorded: TrustRecord
  /** The index of the version, if a key of the user has written it. */
  readonly authenticated: Index | undefined
  /** How the version is stored, and its index if that can be read. */
  readonly reported: { readonly type: Protection['type']; readonly index?: Index | undefined }
}

/** Why a version may not be the one that the user has written last. */
export type Doubt = 'plaintext' | 'age-file' | 'no-index' | 'other-alias' | 'other-key' | 'other-history' | 'older'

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
  const isAccepted = inputs.typed.allowsUnauthenticated || isTolerated(doubt, inputs)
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
  if (reported.type === 'age-file') return 'age-file'
  const index = authenticated ?? reported.index
  if (index === undefined) return 'no-index'
  if (!isFor(index, typed.alias)) return 'other-alias'
  if (authenticated === undefined) return 'other-key'
  if (isOtherHistory(recorded, authenticated)) return 'other-history'
  return typed.isCurrent && authenticated.counter < recorded.counter ? 'older' : undefined
}

/** True if the doubt needs no override. */
function isTolerated(doubt: Doubt | undefined, { typed, recorded }: VersionInputs): boolean {
  if (doubt === 'other-key') return recorded.acceptsOtherKeys
  // An alias can keep the versions of its former history, so only the current version needs an override.
  if (doubt === 'other-history') return !typed.isCurrent
  return doubt === undefined || doubt === 'older'
}

function recordAfter(doubt: Doubt | undefined, inputs: VersionInputs): TrustRecord {
  const { typed, recorded, authenticated, reported } = inputs
  if (reported.type === 'plain') return recorded
  const record = { ...recorded, isEncrypted: true }
  if (doubt === 'other-key') {
    const hasOtherWriters = splitAliasName(typed.alias).owner !== undefined || hasWriter(recorded)
    const acceptsOtherKeys = recorded.acceptsOtherKeys || hasOtherWriters
    // The next version of this machine continues the history. That proves nothing, so the counter stays 0.
    const history = typed.isCurrent && recorded.counter === 0 ? reported.index?.history : recorded.history
    return { ...record, acceptsOtherKeys, history }
  }
  if (authenticated === undefined || doubt === 'other-alias') return record
  if (doubt === 'other-history') return typed.isCurrent ? withIndex({ ...record, counter: 0 }, authenticated) : record
  // An earlier version can belong to a former history.
  return typed.isCurrent || recorded.counter > 0 ? withIndex(record, authenticated) : record
}

/** True if an index was written for an alias. Only a typed owner is compared, because any other comes from the peer. */
function isFor(index: Index, alias: string): boolean {
  const { owner = index.owner, name } = splitAliasName(alias)
  return splitAliasName(index.alias).name === name && index.owner === owner
}
