import { ClusterError } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { msgpack } from '../../state/codec/index.ts'

const { absentable, decodeMsgpack, encodeMsgpack, everyKey, field, struct, uint } = msgpack

/** A change of the pinset as a log command. An unpin contains the removed pin. */
export interface LogOp {
  readonly type: 'pin' | 'unpin'
  readonly pin: Pin
}

const TYPES = { pin: 1, unpin: 2 } as const

interface OpFields {
  reset: Pin | undefined
  pin: Pin
  type: number
}

const pinCodec = struct<Pin>(everyKey(msgpack.pinMsgpackFields))
const fields = { pin: field('c', pinCodec), type: field('p', uint) }
const codec = struct<{ pin: Pin | undefined; type: number }>({ ...fields, pin: field('c', absentable(pinCodec)) })

/**
 * A Go peer decodes each command into the object of the previous one: omitted members keep their value, and metadata is
 * merged. The pin is therefore sent twice, first as nil, which clears that object (docs/dev/spec/wire.md#66-commands).
 */
const clearingCodec = struct<OpFields>({ reset: field('c', absentable(pinCodec)), ...fields })

export function encodeLogOp({ type, pin }: LogOp): Uint8Array {
  return encodeMsgpack(clearingCodec, { reset: undefined, pin, type: TYPES[type] })
}

/**
 * Decodes a command, independently of earlier ones.
 *
 * @returns undefined for an unknown type
 * @throws ClusterError `ERR_BAD_ENCODING` if the command is malformed or has no pin
 */
export function decodeLogOp(bytes: Uint8Array): LogOp | undefined {
  const { pin, type } = decodeMsgpack(codec, bytes)
  if (pin === undefined) throw new ClusterError('ERR_BAD_ENCODING', 'the command has no pin')
  if (type === TYPES.pin) return { type: 'pin', pin }
  return type === TYPES.unpin ? { type: 'unpin', pin } : undefined
}
