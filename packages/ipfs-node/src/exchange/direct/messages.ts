import { frame, frameHeader } from '@ipfs-cluster/p2p'
import { ProtobufWriter, WireType } from '@ipfs-cluster/p2p/protobuf'
import { CID } from 'multiformats/cid'
import { reader } from 'protons-runtime'

/** Status of a response. Unknown ones, from newer nodes, are treated as {@link Status.BUSY}. */
export const Status = { BLOCK: 1, NOT_FOUND: 2, BUSY: 3 } as const

export interface Response {
  status: number
  /** View of the message. */
  block: Uint8Array
}

const EMPTY = new Uint8Array(0)

const WANTS_CIDS = 1
const RESPONSE_STATUS = 1
const RESPONSE_BLOCK = 2

/** Encodes a length-prefixed request for blocks. */
export function encodeWants(cids: readonly CID[]): Uint8Array {
  const message = new ProtobufWriter()
  for (const { bytes } of cids) message.bytes(WANTS_CIDS, bytes)
  return frame(message.finish())
}

/** @throws Error if the message is malformed */
export function decodeWants(message: Uint8Array): CID[] {
  const cids: CID[] = []
  for (const { field, bytes } of fieldsOf(message)) if (field === WANTS_CIDS) cids.push(CID.decode(bytes.slice()))
  return cids
}

/** Encodes the header of a length-prefixed block response. The block is sent separately, so that it is not copied. */
export function encodeBlockHeader(blockSize: number): Uint8Array {
  const fields = new ProtobufWriter()
    .uint64(RESPONSE_STATUS, Status.BLOCK)
    .bytesHeader(RESPONSE_BLOCK, blockSize)
    .finish()
  return Buffer.concat([frameHeader(fields.length + blockSize), fields])
}

/** Encodes a length-prefixed response without a block. */
export function encodeStatus(status: number): Uint8Array {
  return frame(new ProtobufWriter().uint64(RESPONSE_STATUS, status).finish())
}

/** @throws Error if the message is malformed */
export function decodeResponse(message: Uint8Array): Response {
  const response: Response = { status: Status.BUSY, block: EMPTY }
  for (const { field, value, bytes } of fieldsOf(message)) {
    if (field === RESPONSE_STATUS) response.status = value
    else if (field === RESPONSE_BLOCK) response.block = bytes
  }
  return response
}

/** Decodes the fields of a message: a varint sets `value`, and a length-delimited field sets `bytes` to a view. */
function* fieldsOf(message: Uint8Array): Generator<{ field: number; value: number; bytes: Uint8Array }> {
  const input = reader(message)
  while (input.pos < input.len) {
    const tag = input.uint32()
    const field = tag >>> 3
    const wireType = tag & 7
    if (wireType === WireType.VARINT) yield { field, value: input.uint32(), bytes: EMPTY }
    else if (wireType === WireType.BYTES) yield { field, value: 0, bytes: input.bytes() }
    else input.skipType(wireType)
  }
}
