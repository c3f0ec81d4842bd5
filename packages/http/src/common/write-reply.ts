import type { IncomingMessage, ServerResponse } from 'node:http'
import { finished } from 'node:stream/promises'
import { messageOf } from '@ipfs-cluster/utils'
import { LINGER_TIMEOUT } from './defaults.ts'
import type { Exchange } from './exchange.ts'
import { ItemsLeftOutError, messagesOf } from './failure.ts'
import type { ErrorBody } from './failure.ts'
import { drained, LineWriter } from './line-writer.ts'
import type { BytesReply, DocumentReply, LinesReply, Reply } from './reply.ts'

const STREAM_ERROR = 'X-Stream-Error'
const TRAILER_HEADER = ['Trailer', STREAM_ERROR]
const JSON_TYPE = 'application/json'

/** Parts that all responses of an API have in common. */
export interface ReplyDefaults {
  /** Configured headers, names and values in turn. */
  readonly headers: readonly string[]
  readonly errorBody: ErrorBody
  corsHeaders(request: IncomingMessage): readonly string[]
  /** Headers about the state of the peer. */
  stateHeaders?(request: IncomingMessage): readonly string[]
  /** Called with each error of a stream whose status was sent already. */
  onStreamError(message: string): void
}

/**
 * Writes a response. Resolves when all of it is handed to the socket, or the client has disconnected.
 *
 * @returns bytes of the body
 */
export async function writeReply(defaults: ReplyDefaults, exchange: Exchange, reply: Reply): Promise<number> {
  const isStream = reply.kind === 'lines' || reply.kind === 'bytes'
  if (isStream && exchange.request.raw.method === 'HEAD') return writeHead(defaults, exchange, reply)
  switch (reply.kind) {
    case 'document':
      return writeDocument(defaults, exchange, reply)
    case 'empty':
      return writeHead(defaults, exchange, reply)
    case 'lines':
      return writeLines(defaults, exchange, reply)
    case 'bytes':
      return writeBytes(defaults, exchange, reply)
  }
}

function writeHead(defaults: ReplyDefaults, exchange: Exchange, reply: Reply): number {
  exchange.response.writeHead(reply.status, headOf(defaults, exchange, reply))
  exchange.response.end()
  return 0
}

function headOf(defaults: ReplyDefaults, { request: { raw } }: Exchange, reply: Reply): string[] {
  const own = reply.headers ?? []
  const cors = reply.withoutCors === true ? [] : defaults.corsHeaders(raw)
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

function withoutContentType(headers: readonly string[]): string[] {
  return headers.filter((_, i) => headers[i - (i % 2)]?.toLowerCase() !== 'content-type')
}

async function writeDocument(defaults: ReplyDefaults, exchange: Exchange, reply: DocumentReply): Promise<number> {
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

async function writeLines(defaults: ReplyDefaults, exchange: Exchange, reply: LinesReply): Promise<number> {
  const { request, response } = exchange
  const writer = new LineWriter(response, () => writeStreamHead(defaults, exchange, reply))
  if (reply.eager === true) writer.open()
  let errors: readonly string[] = reply.eager === true ? [] : ['']
  try {
    await writer.writeAll(reply.lines, request.signal)
  } catch (err) {
    errors = messagesOf(err)
    if (!isDisconnected(response)) for (const message of errors) defaults.onStreamError(message)
    const isCutShort = !(err instanceof ItemsLeftOutError)
    if (isCutShort && response.headersSent && reply.resetOnError === true) response.destroy()
    if (!response.headersSent) return writeFailure(defaults, exchange, reply, errors[0] ?? messageOf(err))
  }
  if (isDisconnected(response)) return writer.bytes
  if (response.headersSent) await finish(request.raw, response, errors)
  // A response without a body has no trailers (RFC 9110), and node:http refuses to announce them.
  else response.writeHead(204, headOf(defaults, exchange, reply)).end()
  return writer.bytes
}

/** Writes no faster than the client reads. */
async function writeBytes(defaults: ReplyDefaults, exchange: Exchange, reply: BytesReply): Promise<number> {
  const { request, response } = exchange
  const acceptsTrailers = /\btrailers\b/i.test(String(request.raw.headers.te))
  const trailer = reply.length === undefined && acceptsTrailers ? trailerHeader(request.raw) : []
  let size = 0
  response.writeHead(reply.status, [...headOf(defaults, exchange, reply), ...trailer])
  try {
    for await (const chunk of reply.bytes) {
      request.signal.throwIfAborted()
      size += chunk.length
      if (!response.write(chunk)) await drained(response, request.signal)
    }
    response.end()
  } catch (err) {
    if (isDisconnected(response)) return size
    defaults.onStreamError(messageOf(err))
    if (trailer.length > 0) await finish(request.raw, response, [messageOf(err)])
    else response.destroy()
  }
  return size
}

function writeStreamHead(defaults: ReplyDefaults, exchange: Exchange, reply: LinesReply): void {
  const head = headOf(defaults, exchange, reply)
  exchange.response.writeHead(reply.status, [...head, ...trailerHeader(exchange.request.raw)])
}

/** Nothing was sent yet, so the failure gets a status. As in the Go release it is chunked, without the trailer. */
function writeFailure(defaults: ReplyDefaults, exchange: Exchange, reply: LinesReply, message: string): number {
  const body = defaults.errorBody(500, message)
  const head = headOf(defaults, exchange, reply)
  exchange.response.writeHead(500, [...head, ...trailerHeader(exchange.request.raw)]).end(body)
  return Buffer.byteLength(body)
}

/** HTTP/1.0 has no chunks, and so no trailers. */
function trailerHeader({ httpVersionMinor }: IncomingMessage): readonly string[] {
  return httpVersionMinor === 0 ? [] : TRAILER_HEADER
}

async function finish(request: IncomingMessage, response: ServerResponse, errors: readonly string[]): Promise<void> {
  if (errors.length > 0) {
    response.addTrailers(errors.map((text): [string, string] => [STREAM_ERROR, toHeaderValue(text)]))
  }
  if (mustLinger(request, response)) await linger(request)
  response.end()
}

/** UTF-8 in a header, as the Go release sends it; node:http writes one byte for each character. */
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

/** Reads and drops the rest of a request body, for {@link LINGER_TIMEOUT} at most. */
export async function linger(request: IncomingMessage): Promise<void> {
  const signal = AbortSignal.timeout(LINGER_TIMEOUT)
  // Rejects if the client disconnects or the time is up, which is fine too.
  await finished(request.resume(), { signal, cleanup: true }).catch(() => {})
}
