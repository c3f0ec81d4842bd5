import { ClusterError, Time } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { decodePin, encodePin, msgpack } from '../../codec/index.ts'
import { isExpired } from '../../state/index.ts'
import type { LogOp } from './log-op.ts'
import { decodeLogOp, encodeLogOp } from './log-op.ts'

const { bytes, field, optional, struct, time } = msgpack

const NO_VALUE = new Uint8Array(0)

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

interface ChangeFields {
  command: Uint8Array
  expiredBy: Time
  /** Empty if the pin is absent or cannot be decoded. */
  value: Uint8Array
}

const fields = struct<ChangeFields>({
  command: field('Command', bytes),
  expiredBy: optional('ExpiredBy', time),
  value: field('Value', bytes)
})

/** A change sent to the leader; an extension that Go peers do not have. */
export const conditionalChangeMsgpack: msgpack.MsgpackCodec<ConditionalChange> = {
  write(writer, { op, condition }) {
    const expiredBy = condition.type === 'expired' ? condition.by : Time.ZERO
    const value = (condition.type === 'is' ? condition.value : undefined) ?? NO_VALUE
    fields.write(writer, { command: encodeLogOp(op), expiredBy, value })
  },
  read(reader) {
    const { command, expiredBy, value } = fields.read(reader)
    const op = decodeLogOp(command)
    if (op === undefined) throw reader.fail('a change of an unknown type')
    if (!expiredBy.isZero) return { op, condition: { type: 'expired', by: expiredBy } }
    return { op, condition: { type: 'is', value: value.length === 0 ? undefined : value } }
  },
  zero: () => {
    throw new ClusterError('ERR_BAD_ENCODING', 'the change is missing')
  },
  isEmpty: () => false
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
