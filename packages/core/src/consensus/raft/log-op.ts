import type { Pin } from '@ipfs-cluster/api'
import { msgpack } from '../../codec/index.ts'

const { decodeMsgpack, encodeMsgpack, everyKey, field, struct, uint } = msgpack

/** A change of the pinset as a log command. An unpin contains the removed pin. */
export interface LogOp {
  readonly type: 'pin' | 'unpin'
  readonly pin: Pin
}

const TYPES = { pin: 1, unpin: 2 } as const

interface OpFields {
  pin: Pin
  type: number
}

/**
 * Encodes every member of the pin: a Go peer decodes each command into the object of the previous one, so omitted
 * members would keep their old value ([spec](../../../../../docs/spec/wire.md)).
 */
const codec = struct<OpFields>({
  pin: field('c', struct<Pin>(everyKey(msgpack.pinMsgpackFields))),
  type: field('p', uint)
})

export function encodeLogOp({ type, pin }: LogOp): Uint8Array {
  return encodeMsgpack(codec, { pin, type: TYPES[type] })
}

/**
 * Decodes a command, independently of earlier ones.
 *
 * @returns undefined for an unknown type
 * @throws ClusterError `ERR_BAD_ENCODING`
 */
export function decodeLogOp(bytes: Uint8Array): LogOp | undefined {
  const { pin, type } = decodeMsgpack(codec, bytes)
  if (type === TYPES.pin) return { type: 'pin', pin }
  return type === TYPES.unpin ? { type: 'unpin', pin } : undefined
}
