import { controlOf } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import type { Change } from '@ipfs-cluster/merkle-crdt'
import { decodePin, encodePin, pinKeyToCid } from '../../state/codec/index.ts'
import type { Cause } from '../interface.ts'
import { isMergeable, stampedAfter } from './retention-stamps.ts'
import { haveSameLabels, haveSamePlacement, isRevision, revisionOf, withRevision } from './revision.ts'
import type { Revision } from './revision.ts'

/** A change of the pinset, requested on this peer. */
export type LocalChange = DeferrableChange | Swap

/** Replaces or removes a pin if the key still has the value `before`; otherwise calls `onChanged`. */
export interface Swap {
  readonly type: 'swap'
  readonly key: string
  /** The new value. Undefined removes the pin. */
  readonly value: Uint8Array | undefined
  /** The expected value. Undefined expects that the key has no pin that can be decoded. */
  readonly before: Uint8Array | undefined
  /** @default 'edit' */
  readonly cause?: Cause | undefined
  /** True if the pin may have a new version although its value is the same. @default false */
  readonly isOutdated?: () => boolean
  onChanged(): void
}

/** A change that can be acknowledged before it is applied. `isRepin`: see `PutOptions.isRepin`. */
export type DeferrableChange =
  | { readonly type: 'add'; readonly key: string; readonly value: Uint8Array; readonly isRepin?: boolean }
  | { readonly type: 'remove'; readonly key: string }

export function isDeferrable(change: LocalChange): change is DeferrableChange {
  return change.type !== 'swap'
}

/** Converts a local change to a change of the replicated set. Any condition is checked at the commit. */
export function setChange(change: LocalChange): Change {
  if (change.type === 'swap') return swap(change)
  const { key } = change
  if (change.type === 'remove') return { type: 'delete', key }
  const { value } = change
  const isRepin = change.isRepin === true
  return isRepin || isMergeable(value) ? replace(key, value, isRepin) : { type: 'put', key, value }
}

function swap(change: Swap): Change {
  const { key, value } = change
  return {
    type: 'conditional',
    key,
    size: value?.length ?? 0,
    resolve: (current, isCommitted) => {
      if (!isUnchanged(change, current) || change.isOutdated?.() === true) {
        change.onChanged()
        return undefined
      }
      if (value === undefined) return { type: 'delete', key }
      if (change.before === undefined || current === undefined) return { type: 'put', key, value }
      const revision = revisionAfter(current, value, change.cause ?? 'edit')
      return { type: 'put', key, value: revise(current, isCommitted, value, revision) }
    }
  }
}

/**
 * Replaces the value of a key. A re-pin that keeps its placement becomes a revision of the current value, so that it
 * does not undo a concurrent move.
 */
function replace(key: string, value: Uint8Array, isRepin: boolean): Change {
  return {
    type: 'conditional',
    key,
    size: value.length,
    resolve: (current, isCommitted) => {
      if (!isRepin || !satisfies(current, (pin) => haveSamePlacement(pin, decodePin(value))))
        return { type: 'put', key, value: stampedAfter(value, current, isCommitted) }
      const revision = revisionAfter(current, value, 'keep')
      return { type: 'put', key, value: revise(current, isCommitted, value, revision) }
    }
  }
}

/** The revision after a change. Both values must be pins. */
function revisionAfter(current: Uint8Array, value: Uint8Array, cause: Cause): Revision {
  const before = decodePin(current)
  const after = decodePin(value)
  const former = controlOf(before).replacedBy
  const replacement = controlOf(after).replacedBy
  const revision = {
    ...revisionOf(current),
    survivesUnpin: cause === 'keep',
    isReplaced: replacement !== undefined,
    setsReplacement: String(former?.cid) !== String(replacement?.cid)
  }
  if (cause === 'placement') return revisionAfterPlacement(revision, before, after)
  return {
    ...revision,
    ...(!haveSamePlacement(before, after) && { placements: revision.placements + 1, moves: 0 }),
    ...(!haveSameLabels(before, after) && { edits: revision.edits + 1 })
  }
}

/** An automatic change counts as a conversion or a move, and never as an edit. */
function revisionAfterPlacement(revision: Revision, before: Pin, after: Pin): Revision {
  if (String(before.reference) !== String(after.reference))
    return { ...revision, placements: revision.placements + 1, moves: 0 }
  // New replication factors must outrank a concurrent repair: a lost repair is repeated, but nothing would restore
  // them.
  const hasNewFactors =
    before.replicationFactorMin !== after.replicationFactorMin ||
    before.replicationFactorMax !== after.replicationFactorMax
  return { ...revision, moves: revision.moves + (hasNewFactors ? 2 : 1) }
}

/**
 * Encodes a revision of the current value. A value that is replaced within its commit gets no element of its own, so
 * the new value inherits its flags.
 */
function revise(current: Uint8Array, isCommitted: boolean, pin: Uint8Array, revision: Revision): Uint8Array {
  const value = stampedAfter(pin, current, isCommitted)
  if (isCommitted) return withRevision(value, revision)
  if (!isRevision(current)) return value
  const { survivesUnpin, setsReplacement } = revisionOf(current)
  return withRevision(value, {
    ...revision,
    ...(survivesUnpin && { survivesUnpin }),
    ...(setsReplacement && { setsReplacement })
  })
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
