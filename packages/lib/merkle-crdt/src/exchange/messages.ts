import { ClusterError } from '@ipfs-cluster/api'
import { CID } from 'multiformats/cid'
import { MaxLengthError } from 'protons-runtime'
import * as proto from '../../proto/deltas.js'
import { MAX_CIDS } from '../defaults.ts'
import type { BaseChunk, BaseRequest, HistoryReport, RangeRequest } from '../sync/interface.ts'
import { TARGET_RESPONSE_SIZE } from './defaults.ts'

/** A request of the protocol that the README describes; `unknown` stands for one of a newer version. */
export type Request =
  | { kind: 'heads' }
  | ({ kind: 'range' } & RangeRequest)
  | { kind: 'subscribe' }
  | { kind: 'history'; blocks: readonly CID[] }
  | ({ kind: 'base' } & BaseRequest)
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
export interface Response extends Partial<BaseChunk> {
  readonly history?: HistoryReport
  readonly heads: readonly CID[]
  /** Views of the decoded message. */
  readonly blocks: readonly Uint8Array[]
  /** Set in the last message. A number that is not in {@link EndStatus} is a failure. */
  readonly end?: number
}

/** A responder ends a message at its target size, and each block takes at least one byte. */
const MAX_BLOCKS = TARGET_RESPONSE_SIZE

export function encodeRequest(request: Exclude<Request, { kind: 'unknown' }>): Uint8Array {
  if (request.kind === 'base') return proto.Request.encode({ base: request })
  if (request.kind === 'history') return proto.Request.encode({ history: { blocks: request.blocks.map(bytesOf) } })
  if (request.kind !== 'range') return proto.Request.encode({ [request.kind]: {} })
  return proto.Request.encode({ range: { wanted: request.wanted.map(bytesOf), known: request.known.map(bytesOf) } })
}

/** @throws ClusterError `ERR_BAD_ENCODING` for a malformed message, or the error of `CID.decode()` for a bad CID */
export function decodeRequest(bytes: Uint8Array): Request {
  const limits = { range: { wanted: MAX_CIDS, known: MAX_CIDS }, history: { blocks: MAX_CIDS } }
  const { heads, range, subscribe, history, base } = decoded(() => proto.Request.decode(bytes, { limits }))
  if (range !== undefined) return { kind: 'range', wanted: range.wanted.map(copyCid), known: range.known.map(copyCid) }
  if (history !== undefined) return { kind: 'history', blocks: history.blocks.map(copyCid) }
  if (base !== undefined) return { kind: 'base', manifest: new Uint8Array(base.manifest), after: base.after }
  if (heads !== undefined) return { kind: 'heads' }
  return { kind: subscribe === undefined ? 'unknown' : 'subscribe' }
}

export function encodeResponse({
  heads = [],
  blocks = [],
  end = 0,
  history,
  manifest,
  rows = []
}: Partial<Response>): Uint8Array {
  return proto.Response.encode({
    heads: heads.map(bytesOf),
    blocks: [...blocks],
    end,
    rows: [...rows],
    ...(manifest && { manifest }),
    ...(history && { history: { ...history, folded: history.folded.map(bytesOf) } })
  })
}

/** @throws ClusterError `ERR_BAD_ENCODING` for a malformed message, or the error of `CID.decode()` for a bad CID */
export function decodeResponse(bytes: Uint8Array): Response {
  const limits = { heads: MAX_CIDS, blocks: MAX_BLOCKS, rows: MAX_BLOCKS, history: { folded: MAX_CIDS } }
  const { heads, blocks, end, history, manifest, rows } = decoded(() => proto.Response.decode(bytes, { limits }))
  return {
    heads: heads.map(copyCid),
    blocks,
    ...(end !== 0 && { end }),
    ...(manifest && { manifest }),
    ...(rows.length > 0 && { rows }),
    ...(history && { history: { ...history, folded: history.folded.map(copyCid) } })
  }
}

function decoded<T>(decode: () => T): T {
  try {
    return decode()
  } catch (cause) {
    const reason =
      cause instanceof MaxLengthError ? `more than ${MAX_CIDS} CIDs or ${MAX_BLOCKS} blocks` : 'invalid protobuf'
    throw new ClusterError('ERR_BAD_ENCODING', `a message with ${reason}`, { cause })
  }
}

function bytesOf({ bytes }: CID): Uint8Array {
  return bytes
}

/** Copies and decodes a CID, so that a retained CID does not keep the message in memory. */
function copyCid(bytes: Uint8Array): CID {
  return CID.decode(new Uint8Array(bytes))
}
