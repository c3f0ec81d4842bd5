import { ClusterError } from '@ipfs-cluster/api'
import { toError, withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { frame, readFrames } from '@ipfs-cluster/p2p'
import type { ByteStream } from '@ipfs-cluster/p2p'
import type { CID } from 'multiformats/cid'
import { isDeltaBlockCid } from '../blocks/block-id.ts'
import { MAX_CIDS } from '../defaults.ts'
import type { BaseChunk, BaseRequest, HistoryReport, RangeRequest } from '../sync/interface.ts'
import { MAX_RESPONSE_SIZE, STALL_TIMEOUT } from './defaults.ts'
import { decodeResponse, encodeRequest, EndStatus } from './messages.ts'
import type { Request, Response } from './messages.ts'
import { StallTimer } from './stall-timer.ts'

/** Requests the heads of another peer. Returns at most {@link MAX_CIDS}, since the peer need not be trusted. */
export async function requestHeads(stream: ByteStream, options: AbortOptions = {}): Promise<CID[]> {
  const heads: CID[] = []
  // The deadline is for the whole response, which empty messages could prolong forever.
  const signal = withTimeout(STALL_TIMEOUT, options.signal)
  for await (const answer of send(stream, { kind: 'heads' }, { signal })) {
    heads.push(...answer.heads.filter(isDeltaBlockCid))
    if (heads.length >= MAX_CIDS) break
  }
  return heads.slice(0, MAX_CIDS)
}

/**
 * Requests a range. Blocks come in batches, unverified, as views that are valid until the next batch; each block comes
 * before all blocks below it. Back-pressure applies while no batch is read; leaving the loop cancels the request.
 *
 * @throws ClusterError `ERR_PEER_UNREACHABLE` if the other peer refuses, `ERR_STREAM` if the stream breaks,
 * `ERR_BAD_ENCODING` if the response is malformed
 */
export async function* requestRange(
  stream: ByteStream,
  request: RangeRequest,
  options: AbortOptions = {}
): AsyncGenerator<readonly Uint8Array[], void, undefined> {
  for await (const { blocks } of send(stream, { kind: 'range', ...request }, options)) yield blocks
}

/** Requests a report on the history of another peer. Throws like {@link requestRange}. */
export async function requestHistory(
  stream: ByteStream,
  blocks: readonly CID[],
  options: AbortOptions
): Promise<HistoryReport> {
  for await (const { history, end } of send(stream, { kind: 'history', blocks }, options)) {
    if (history !== undefined) return history
    if (end === undefined) break
  }
  throw new ClusterError('ERR_BAD_ENCODING', 'the response has no history report')
}

/** Requests the base of another peer, unverified. Throws like {@link requestRange}. */
export async function* requestBase(
  stream: ByteStream,
  request: BaseRequest,
  options: AbortOptions
): AsyncGenerator<BaseChunk> {
  for await (const { manifest, rows = [], end } of send(stream, { kind: 'base', ...request }, options)) {
    // The values are copied, because they are views of the message, and a datastore may keep them.
    if (end === undefined) yield { manifest, rows: rows.map(({ key, value }) => ({ key, value: Buffer.from(value) })) }
  }
}

/**
 * Subscribes to the blocks that the other peer makes from now on. They come as with {@link requestRange}, but the lowest
 * first, until the stream breaks or the loop is left.
 *
 * @throws ClusterError `ERR_PEER_UNREACHABLE` if the other peer refuses, `ERR_STREAM` if the stream breaks,
 * `ERR_BAD_ENCODING` if the response is malformed
 */
export async function* subscribe(
  stream: ByteStream,
  options: AbortOptions = {}
): AsyncGenerator<readonly Uint8Array[], void, undefined> {
  for await (const { blocks } of send(stream, { kind: 'subscribe' }, options)) yield blocks
}

async function* send(
  stream: ByteStream,
  request: Exclude<Request, { kind: 'unknown' }>,
  { signal }: AbortOptions
): AsyncGenerator<Response, void, undefined> {
  const onAbort = (): void => stream.abort(toError(signal?.reason))
  signal?.addEventListener('abort', onAbort, { once: true })
  try {
    signal?.throwIfAborted()
    await stream.write(frame(encodeRequest(request)))
    // Hours may pass between two new blocks, so a subscription has no stall timeout.
    yield* readResponses(stream, request.kind === 'subscribe' ? undefined : STALL_TIMEOUT)
  } finally {
    signal?.removeEventListener('abort', onAbort)
    // The abort cancels an incomplete response.
    stream.abort(new Error('the request has ended'))
  }
}

async function* readResponses(
  stream: ByteStream,
  timeout: number | undefined
): AsyncGenerator<Response, void, undefined> {
  const messages = readFrames(stream, MAX_RESPONSE_SIZE)
  for (;;) {
    // Only the other side is timed, not the caller.
    const timer = timeout === undefined ? undefined : new StallTimer(stream, timeout)
    const next = await messages.next().finally(() => timer?.stop())
    if (next.done === true) throw new ClusterError('ERR_STREAM', 'the other peer ended its response early')
    const answer = decodeResponse(next.value)
    yield answer
    if (answer.end === undefined) continue
    if (answer.end === EndStatus.DONE || answer.end === EndStatus.LIMIT) return
    throw new ClusterError('ERR_PEER_UNREACHABLE', `the other peer refused the request (status ${answer.end})`)
  }
}
