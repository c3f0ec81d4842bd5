import { frame, frameHeader } from '@ipfs-cluster/p2p'
import { ProtobufReader, ProtobufWriter, WireType } from '@ipfs-cluster/p2p/protobuf'
import { CID } from 'multiformats/cid'

/** Status of a response. Unknown ones, from newer nodes, are treated as {@link Status.BUSY}. */
export const Status = { BLOCK: 1, NOT_FOUND: 2, BUSY: 3 } as const

export interface Response {
  status: number
  /** View of the message. */
  block: Uint8Array
}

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
  const reader = new ProtobufReader(message)
  while (reader.next()) {
    if (reader.field === WANTS_CIDS) cids.push(CID.decode(new Uint8Array(reader.bytes())))
    else reader.skip()
  }
  return cids
}

/** Encodes what precedes the bytes of a block in a length-prefixed response, so that the block is not copied. */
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
  const response: Response = { status: Status.BUSY, block: new Uint8Array(0) }
  const reader = new ProtobufReader(message)
  while (reader.next()) {
    if (reader.field === RESPONSE_STATUS && reader.wireType === WireType.VARINT) response.status = reader.uint32()
    else if (reader.field === RESPONSE_BLOCK) response.block = reader.bytes()
    else reader.skip()
  }
  return response
}
