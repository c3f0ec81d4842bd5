import type { Pin, Time } from '@ipfs-cluster/api'
import type { Change } from '@ipfs-cluster/merkle-crdt'
import { decodePin, encodePin, pinKeyToCid } from '../../state/codec/index.ts'
import { isExpired } from '../../state/index.ts'
import { haveSameLabels, haveSamePlacement, isRevision, revisionOf, withRevision } from './revision.ts'
import type { Revision } from './revision.ts'

/** A change of the pinset, requested on this peer. */
export type LocalChange = DeferrableChange | Swap

/** Replaces a pin if the key still has the value `before`; otherwise calls `onChanged`. */
export interface Swap {
  readonly type: 'swap'
  readonly key: string
  readonly value: Uint8Array
  /** Undefined: the key has no pin that can be decoded. */
  readonly before: Uint8Array | undefined
  /** See `SwapOptions.isRequest`. */
  readonly isRequest?: boolean
  /** See `SwapOptions.isTransition`. */
  readonly isTransition?: boolean
  onChanged(): void
}

/** A change that can be acknowledged before it is applied. */
export type DeferrableChange =
  /**
   * `replaces` makes it a reallocation of that value, added only if the key still has the same pin. `isRepin`: see
   * `PutOptions.isRepin`.
   */
  | {
      readonly type: 'add'
      readonly key: string
      readonly value: Uint8Array
      readonly replaces?: Uint8Array
      readonly isRepin?: boolean
    }
  /** `expiredBy` removes the pin only if it is expired at that time. */
  | { readonly type: 'remove'; readonly key: string; readonly expiredBy?: Time }

export function isDeferrable(change: LocalChange): change is DeferrableChange {
  return change.type !== 'swap'
}

/** The change of the replicated set. Its condition, if it has one, is checked when it is committed. */
export function setChange(change: LocalChange): Change {
  if (change.type === 'swap') return swap(change)
  const { key } = change
  if (change.type === 'remove') {
    const { expiredBy } = change
    if (expiredBy === undefined) return { type: 'delete', key }
    const isDue = (pin: Pin): boolean => isExpired(pin, expiredBy)
    return {
      type: 'conditional',
      key,
      size: 0,
      resolve: (current) => (satisfies(current, isDue) ? { type: 'delete', key } : undefined)
    }
  }
  const { value, replaces } = change
  if (replaces !== undefined) return reallocation(key, value, replaces)
  return change.isRepin === true ? repin(key, value) : { type: 'put', key, value }
}

function swap(change: Swap): Change {
  const { key, value } = change
  return {
    type: 'conditional',
    key,
    size: value.length,
    resolve: (current, isCommitted) => {
      if (!isUnchanged(change, current)) {
        change.onChanged()
        return undefined
      }
      if (change.before === undefined || current === undefined) return { type: 'put', key, value }
      const next = change.isTransition === true ? revisionAfterTransition : revisionAfter
      const revision = { ...next(current, value), isRequest: change.isRequest === true }
      return { type: 'put', key, value: revise(current, isCommitted, value, revision) }
    }
  }
}

/** A pin that keeps its placement revises the current one, so that it does not undo a concurrent move. */
function repin(key: string, value: Uint8Array): Change {
  return {
    type: 'conditional',
    key,
    size: value.length,
    resolve: (current, isCommitted) => {
      if (!satisfies(current, (pin) => haveSamePlacement(pin, decodePin(value)))) return { type: 'put', key, value }
      const revision = { ...revisionAfter(current, value), isRequest: true }
      return { type: 'put', key, value: revise(current, isCommitted, value, revision) }
    }
  }
}

/** The revision after a change by a user. Both values must be pins. */
function revisionAfter(current: Uint8Array, value: Uint8Array): Revision {
  const [before, after] = [decodePin(current), decodePin(value)]
  const revision = revisionOf(current)
  return {
    ...revision,
    ...(!haveSamePlacement(before, after) && { forms: revision.forms + 1, moves: 0 }),
    ...(!haveSameLabels(before, after) && { edits: revision.edits + 1 })
  }
}

/** A transition counts as a conversion or a move, and never as an edit. */
function revisionAfterTransition(current: Uint8Array, value: Uint8Array): Revision {
  const revision = revisionOf(current)
  const [before, after] = [decodePin(current), decodePin(value)]
  if (String(before.reference) !== String(after.reference)) return { ...revision, forms: revision.forms + 1, moves: 0 }
  // New replication factors must outrank a concurrent repair: a lost repair is repeated, but nothing would restore them.
  const hasNewFactors =
    before.replicationFactorMin !== after.replicationFactorMin ||
    before.replicationFactorMax !== after.replicationFactorMax
  return { ...revision, moves: revision.moves + (hasNewFactors ? 2 : 1) }
}

/** A value that is replaced within its commit gets no element of its own, so the new one takes over its request. */
function revise(current: Uint8Array, isCommitted: boolean, value: Uint8Array, revision: Revision): Uint8Array {
  if (isCommitted) return withRevision(value, revision)
  if (!isRevision(current)) return value
  return withRevision(value, { ...revision, isRequest: revision.isRequest || revisionOf(current).isRequest })
}

function reallocation(key: string, value: Uint8Array, replaces: Uint8Array): Change {
  // A Go peer may have encoded the same pin differently.
  const isSame = (pin: Pin): boolean => Buffer.compare(encodePin(pin), replaces) === 0
  return {
    type: 'conditional',
    key,
    size: value.length,
    resolve: (current, isCommitted) => {
      if (!satisfies(current, isSame)) return undefined
      const before = revisionOf(current)
      const revision = { ...before, moves: before.moves + 1, isRequest: false }
      return { type: 'put', key, value: revise(current, isCommitted, value, revision) }
    }
  }
}

function isUnchanged({ key, before }: Swap, current: Uint8Array | undefined): boolean {
  if (before === undefined) return !satisfies(current, () => true)
  const cid = pinKeyToCid(key)
  // A Go peer may have encoded the same pin differently, and a revision has an additional field.
  return satisfies(current, (pin) => Buffer.compare(encodePin({ ...pin, cid }), before) === 0)
}

/** False for an absent pin, and for one that cannot be decoded: it must not fail the whole commit. */
function satisfies(value: Uint8Array | undefined, condition: (pin: Pin) => boolean): value is Uint8Array {
  if (value === undefined) return false
  try {
    return condition(decodePin(value))
  } catch {
    return false
  }
}
