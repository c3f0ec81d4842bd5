import type { IncomingMessage, ServerResponse } from 'node:http'
import { ERROR_CODE_HEADER, FRAMED_STREAM_TYPE } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import { LINGER_TIMEOUT } from './defaults.ts'
import { linger } from './linger.ts'
import type { ReplyTarget } from './interface.ts'
import { describeFor, errorsOf, failure, ItemsLeftOutError, levelOf, streamStatusOf } from './failure.ts'
import type { ErrorBody, Failure } from './failure.ts'
import { holdBehindProxy } from './hold-lines.ts'
import { StreamWriter } from './stream-writer.ts'
import type { BytesReply, DocumentReply, LinesReply, Reply } from './reply.ts'

const STREAM_ERROR = 'X-Stream-Error'
const TRAILER_HEADER = ['Trailer', STREAM_ERROR]
const JSON_TYPE = 'application/json'
/** A framed stream that has failed is still a complete response, which caches must not keep. */
const FRAMED_HEADERS = ['Cache-Control', 'no-store']

type StreamReply = LinesReply | BytesReply

/** Where a stream reports an error after its status. */
type Ending = 'record' | 'trailer' | 'none'

/** Parts that all responses of an API have in common. */
export interface ReplyDefaults {
  /** Configured headers, as alternating names and values. */
  readonly headers: readonly string[]
  readonly errorBody: ErrorBody
  corsHeaders(request: IncomingMessage): readonly string[]
  /** Headers about the state of the peer. */
  stateHeaders?(request: IncomingMessage): readonly string[]
  /** Called with each error of a stream, and the level to log it at. */
  onStreamError(message: string, level: 'debug' | 'error'): void
}

/**
 * Writes a response. Resolves when the whole response is handed to the socket, or the client has disconnected.
 *
 * @returns bytes of the body
 */
export async function writeReply(defaults: ReplyDefaults, exchange: ReplyTarget, reply: Reply): Promise<number> {
  // node:http closes the connection after this header too, but does not update the property that mustLinger reads.
  if (closesConnection(reply)) exchange.response.shouldKeepAlive = false
  const isStream = reply.kind === 'lines' || reply.kind === 'bytes'
  if (isStream && exchange.request.raw.method === 'HEAD') return writeHead(defaults, exchange, reply)
  switch (reply.kind) {
    case 'document':
      return writeDocument(defaults, exchange, reply)
    case 'empty':
      return writeHead(defaults, exchange, reply)
    case 'lines':
    case 'bytes':
      return writeStream(defaults, exchange, reply)
  }
}

function closesConnection({ headers = [] }: Reply): boolean {
  return headers.some((name, i) => name === 'Connection' && headers[i + 1] === 'close')
}

function writeHead(defaults: ReplyDefaults, exchange: ReplyTarget, reply: Reply): number {
  exchange.response.writeHead(reply.status, headOf(defaults, exchange, reply))
  exchange.response.end()
  return 0
}

function headOf(defaults: ReplyDefaults, { request: { raw } }: ReplyTarget, reply: Reply): string[] {
  const cors = reply.withoutCors === true ? [] : defaults.corsHeaders(raw)
  const own = [...(reply.headers ?? []), ...codeHeaders(reply, cors)]
  if (reply.bare === true) return [...cors, ...own]
  const configured = reply.ownContentType === true ? withoutContentType(defaults.headers) : defaults.headers
  return [
    ...cors,
    ...configured,
    'Content-Type',
    reply.contentType ?? JSON_TYPE,
    ...(reply.kind === 'bytes' && reply.length !== undefined ? ['Content-Length', String(reply.length)] : []),
    ...(defaults.stateHeaders?.(raw) ?? []),
    ...own
  ]
}

/**
 * Returns the header with the error code, and exposes it, because a cross-origin script can read only exposed headers.
 */
function codeHeaders({ errorCode }: Reply, cors: readonly string[]): string[] {
  if (errorCode === undefined) return []
  const exposed = cors.includes('Access-Control-Allow-Origin')
    ? ['Access-Control-Expose-Headers', ERROR_CODE_HEADER]
    : []
  return [ERROR_CODE_HEADER, errorCode, ...exposed]
}

function withoutContentType(headers: readonly string[]): string[] {
  return headers.filter((_, i) => headers[i - (i % 2)]?.toLowerCase() !== 'content-type')
}

async function writeDocument(defaults: ReplyDefaults, exchange: ReplyTarget, reply: DocumentReply): Promise<number> {
  const { request, response } = exchange
  const head = headOf(defaults, exchange, reply)
  const size = Buffer.byteLength(reply.body)
  head.push('Content-Length', String(size))
  response.writeHead(reply.status, head)
  if (mustLinger(request.raw, response)) {
    response.write(reply.body)
    await linger(request.raw)
    response.end()
  } else {
    response.end(reply.body)
  }
  return size
}

async function writeStream(defaults: ReplyDefaults, exchange: ReplyTarget, reply: StreamReply): Promise<number> {
  const { request, response } = exchange
  const ending = endingOf(request.raw, reply)
  const onOpen = (): void => void response.writeHead(reply.status, streamHead(defaults, exchange, reply, ending))
  const writer = new StreamWriter(response, onOpen, { isFramed: ending === 'record' })
  const isList = reply.kind === 'lines' && reply.eager !== true
  let failures: readonly Omit<Failure, 'status'>[] = []
  try {
    await writer.writeAll(
      reply.kind === 'lines' ? holdBehindProxy(request.raw, reply.lines, { memory: request.memory }) : reply.bytes,
      request.signal
    )
    if (!isList) writer.open()
  } catch (err) {
    if (isDisconnected(response)) return writer.bytes
    failures = errorsOf(err).map((each) => describeFor(request, each))
    for (const each of errorsOf(err))
      defaults.onStreamError(messageOf(each), response.headersSent ? 'error' : levelOf(err))
    if (!response.headersSent) return writeFailure(defaults, exchange, reply, err)
    if (mustReset(reply, ending, err)) reset(request.raw, response)
  }
  if (isDisconnected(response)) return writer.bytes
  const errors = failures.map(({ message }) => message)
  const code = failures[0]?.code
  // A response without a body has no trailers (RFC 9110), and node:http refuses to announce them.
  if (!response.headersSent) response.writeHead(204, headOf(defaults, exchange, reply))
  else if (ending === 'record') writer.writeClosingRecord({ errors, ...(code && { code }) })
  else addTrailers(response, isList && errors.length === 0 ? [''] : errors, code)
  await end(request.raw, response)
  return writer.bytes
}

function endingOf(request: IncomingMessage, reply: StreamReply): Ending {
  // Clients notice if they get less than the announced length, so such a stream needs no closing record.
  if (reply.kind === 'bytes' && reply.length !== undefined) return 'none'
  if (request.headers.accept?.includes(FRAMED_STREAM_TYPE) === true) return 'record'
  return reply.kind === 'lines' ? 'trailer' : 'none'
}

function streamHead(defaults: ReplyDefaults, exchange: ReplyTarget, reply: StreamReply, ending: Ending): string[] {
  if (ending === 'record') {
    const framed = { ...reply, ownContentType: true, contentType: FRAMED_STREAM_TYPE }
    return [...headOf(defaults, exchange, framed), ...FRAMED_HEADERS]
  }
  return [...headOf(defaults, exchange, reply), ...(ending === 'trailer' ? trailerHeader(exchange.request.raw) : [])]
}

function mustReset(reply: StreamReply, ending: Ending, err: unknown): boolean {
  if (ending === 'record') return false
  return reply.kind === 'bytes' || (reply.resetOnError === true && !(err instanceof ItemsLeftOutError))
}

/**
 * Resets the connection. In HTTP/1.0, which nginx uses by default, closing the connection is the regular end of a body,
 * so only a TCP reset signals a failure.
 */
function reset({ httpVersionMinor, socket }: IncomingMessage, response: ServerResponse): void {
  try {
    if (httpVersionMinor === 0) socket.resetAndDestroy()
  } catch {
    // Only plain TCP sockets support a reset.
  }
  response.destroy()
}

/**
 * Reports a stream failure as a status, because nothing was sent yet. As in the Go release, the body is chunked and the
 * trailer is not sent.
 */
async function writeFailure(
  defaults: ReplyDefaults,
  exchange: ReplyTarget,
  reply: StreamReply,
  err: unknown
): Promise<number> {
  const { request, response, route } = exchange
  const isExtension = route?.isExtension === true
  const described = describeFor(request, errorsOf(err)[0] ?? err)
  const error = failure(defaults.errorBody, { ...described, status: streamStatusOf(err, route) })
  // The headers of a byte stream are dropped, because they describe the content, and would let caches keep the error.
  const source =
    reply.kind === 'lines' && !isExtension ? { ...reply, contentType: JSON_TYPE, errorCode: error.errorCode } : error
  // A framed upload gets its error as a document. With a `Content-Length`, the response is complete while the client is
  // still uploading, whereas a final chunk could be lost when the connection is reset.
  const isFramedUpload = mustLinger(request.raw, response) && endingOf(request.raw, reply) === 'record'
  if (isFramedUpload || error.status === 401 || error.status === 403 || (!isExtension && error.status < 500)) {
    return writeDocument(defaults, exchange, { ...error, headers: source.headers })
  }
  const head = headOf(defaults, exchange, source)
  response.writeHead(error.status, [...head, ...trailerHeader(request.raw)]).write(error.body)
  await end(request.raw, response)
  return Buffer.byteLength(error.body)
}

/** Announces the trailer, except in HTTP/1.0, which supports neither chunks nor trailers. */
function trailerHeader({ httpVersionMinor }: IncomingMessage): readonly string[] {
  return httpVersionMinor === 0 ? [] : TRAILER_HEADER
}

function addTrailers(response: ServerResponse, errors: readonly string[], code: string | undefined): void {
  const trailers = errors.map((text): [string, string] => [STREAM_ERROR, toHeaderValue(text)])
  response.addTrailers(code === undefined ? trailers : [...trailers, [ERROR_CODE_HEADER, code]])
}

async function end(request: IncomingMessage, response: ServerResponse): Promise<void> {
  // The linger is brief, because the client gets the last chunk and the error in the trailer only afterward.
  if (mustLinger(request, response)) await linger(request, LINGER_TIMEOUT)
  response.end()
}

/** Encodes a header value as UTF-8, as the Go release does. node:http writes one byte for each character. */
function toHeaderValue(text: string): string {
  return Buffer.from(text.replace(/[\u0000-\u001f\u007f]+/g, ' ').trim(), 'utf8').toString('latin1')
}

function isDisconnected(response: ServerResponse): boolean {
  return response.destroyed || response.socket === null || response.socket.destroyed
}

/** True if the client may still be sending on a connection that is about to be closed. */
function mustLinger(request: IncomingMessage, response: ServerResponse): boolean {
  return !request.complete && !response.shouldKeepAlive && !request.destroyed
}
