import { ClusterError } from '@ipfs-cluster/api'
import { ProtobufReader, ProtobufWriter } from '@ipfs-cluster/utils/protobuf'
import { CID } from 'multiformats/cid'
import { MAX_CIDS } from '../defaults.ts'
import type { RangeRequest } from '../sync/interface.ts'

/** A request of the protocol that the README describes; `unknown` stands for one of a newer version. */
export type Request =
  | { kind: 'heads' }
  | ({ kind: 'range' } & RangeRequest)
  | { kind: 'subscribe' }
  | { kind: 'unknown' }

/** Final status of a response. */
export const EndStatus = {
  /** Everything available was sent. */
  DONE: 1,
  /** There may be more; request the blocks that are still missing. */
  LIMIT: 2,
  /** The other peer does not support the request. */
  UNKNOWN_REQUEST: 3,
  /** Try another peer, or later. */
  BUSY: 4
} as const
export type EndStatus = (typeof EndStatus)[keyof typeof EndStatus]

/** One message of a response. Each field is optional. */
export interface Response {
  readonly heads: readonly CID[]
  /** Views of the decoded message. */
  readonly blocks: readonly Uint8Array[]
  /** Set in the last message. A number that is not in {@link EndStatus} is a failure. */
  readonly end?: number
}

const RequestField = { HEADS: 1, RANGE: 2, SUBSCRIBE: 3 } as const
const RangeField = { WANTED: 1, KNOWN: 2 } as const
const AnswerField = { HEADS: 1, BLOCKS: 2, END: 3 } as const

export function encodeRequest(request: Exclude<Request, { kind: 'unknown' }>): Uint8Array {
  const writer = new ProtobufWriter()
  if (request.kind === 'heads') return writer.message(RequestField.HEADS, () => {}).finish()
  if (request.kind === 'subscribe') return writer.message(RequestField.SUBSCRIBE, () => {}).finish()
  return writer
    .message(RequestField.RANGE, () => {
      for (const { bytes } of request.wanted) writer.alwaysBytes(RangeField.WANTED, bytes)
      for (const { bytes } of request.known) writer.alwaysBytes(RangeField.KNOWN, bytes)
    })
    .finish()
}

/** @throws ClusterError `ERR_BAD_ENCODING`, or the error of `CID.decode()` */
export function decodeRequest(bytes: Uint8Array): Request {
  let request: Request = { kind: 'unknown' }
  const reader = new ProtobufReader(bytes)
  while (reader.next()) {
    if (reader.field === RequestField.HEADS || reader.field === RequestField.SUBSCRIBE) {
      request = { kind: reader.field === RequestField.HEADS ? 'heads' : 'subscribe' }
      reader.skip()
    } else if (reader.field === RequestField.RANGE) {
      reader.message(() => (request = readRange(reader)))
    } else reader.skip()
  }
  return request
}

function readRange(reader: ProtobufReader): Request {
  const wanted: CID[] = []
  const known: CID[] = []
  while (reader.next()) {
    if (reader.field === RangeField.WANTED) wanted.push(readCid(reader, wanted))
    else if (reader.field === RangeField.KNOWN) known.push(readCid(reader, known))
    else reader.skip()
  }
  return { kind: 'range', wanted, known }
}

export function encodeResponse({ heads = [], blocks = [], end = 0 }: Partial<Response>): Uint8Array {
  const writer = new ProtobufWriter()
  for (const { bytes } of heads) writer.alwaysBytes(AnswerField.HEADS, bytes)
  for (const bytes of blocks) writer.alwaysBytes(AnswerField.BLOCKS, bytes)
  return writer.uint64(AnswerField.END, end).finish()
}

/** @throws ClusterError `ERR_BAD_ENCODING`, or the error of `CID.decode()` */
export function decodeResponse(bytes: Uint8Array): Response {
  const heads: CID[] = []
  const blocks: Uint8Array[] = []
  let end = 0
  const reader = new ProtobufReader(bytes)
  while (reader.next()) {
    if (reader.field === AnswerField.HEADS) heads.push(readCid(reader, heads))
    else if (reader.field === AnswerField.BLOCKS) blocks.push(reader.bytes())
    else if (reader.field === AnswerField.END) end = reader.uint32()
    else reader.skip()
  }
  return { heads, blocks, ...(end !== 0 && { end }) }
}

function readCid(reader: ProtobufReader, before: readonly CID[]): CID {
  if (before.length >= MAX_CIDS) throw new ClusterError('ERR_BAD_ENCODING', `a message with more than ${MAX_CIDS} CIDs`)
  return CID.decode(new Uint8Array(reader.bytes()))
}
