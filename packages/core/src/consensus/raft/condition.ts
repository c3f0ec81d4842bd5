import type { Time } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { decodePin, encodePin } from '../../state/codec/index.ts'
import { isExpired } from '../../state/index.ts'
import type { LogOp } from './log-op.ts'

/** Condition on the stored pin when a change is applied. */
export type Condition =
  /** The pin has these bytes; undefined: it is absent or cannot be decoded. */
  { readonly type: 'is'; readonly value: Uint8Array | undefined } | { readonly type: 'expired'; readonly by: Time }

/** A change that is dropped if its condition is not met. */
export interface ConditionalChange {
  readonly op: LogOp
  readonly condition: Condition
}

/**
 * Checks the condition of a change.
 *
 * @param stored - the current pin, encoded
 * @returns `done` if the pin is as requested already: the change was made, and its response was lost
 */
export function decide({ op, condition }: ConditionalChange, stored: Uint8Array | undefined): 'make' | 'drop' | 'done' {
  const { cid } = op.pin
  if (condition.type === 'expired') {
    return stored !== undefined && isExpired(decodePin(stored, cid), condition.by) ? 'make' : 'drop'
  }
  const { value } = condition
  if (value === undefined ? stored === undefined || !isReadable(stored, cid) : isSame(stored, value)) return 'make'
  return op.type === 'pin' && isSame(stored, encodePin(op.pin)) ? 'done' : 'drop'
}

function isReadable(stored: Uint8Array, cid: CID): boolean {
  try {
    decodePin(stored, cid)
    return true
  } catch {
    return false
  }
}

function isSame(a: Uint8Array | undefined, b: Uint8Array): boolean {
  return a !== undefined && Buffer.compare(a, b) === 0
}
