import type { CID } from 'multiformats/cid'
import { decodePin, encodePin } from '../../state/codec/index.ts'
import type { LogOp } from './log-op.ts'

/** Condition on the stored pin when a change is applied. */
export interface Condition {
  /** The expected bytes of the pin. Undefined expects a pin that is absent or cannot be decoded. */
  readonly value: Uint8Array | undefined
}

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
  const { value } = condition
  const current = stored && normalize(stored, op.pin.cid)
  const isMet = value === undefined ? current === undefined : isSame(current, value)
  if (isMet) return 'make'
  return op.type === 'pin' && isSame(current, encodePin(op.pin)) ? 'done' : 'drop'
}

/**
 * Encodes a stored pin again, because the snapshot of a Go peer can encode the same pin differently.
 *
 * @returns undefined if the pin cannot be decoded
 */
function normalize(stored: Uint8Array, cid: CID): Uint8Array | undefined {
  try {
    return encodePin(decodePin(stored, cid))
  } catch {
    return undefined
  }
}

function isSame(a: Uint8Array | undefined, b: Uint8Array): boolean {
  return a !== undefined && Buffer.compare(a, b) === 0
}
