import type { ClientRequest, IncomingMessage, RequestOptions } from 'node:http'
import type { Duplex } from 'node:stream'
import { USER_AGENT } from '@ipfs-cluster/api'
import { TransportError, TruncatedError } from '../../errors.ts'
import { bodyFailed, isTimeout } from '../failure.ts'
import type { TransportRequest, TransportResponse } from '../interface.ts'

/** Maximum total size of the headers or the trailers, in bytes. Trailers may contain a long error message per peer. */
const MAX_HEADER_SIZE = 1024 * 1024

/** Maximum number of bytes of a malformed response that an error quotes. */
const MAX_QUOTED = 200

/**
 * Limits for discarding the rest of a response to keep its connection. A reader of blocks stops after the last one that
 * it expects, just before the end of the response.
 */
const DRAIN = { bytes: 64 * 1024, milliseconds: 250 }

/**
 * Sends one request on an open connection.
 *
 * @param host - value of the Host header
 * @param onIdle - takes over the connection if the response was read to its end, and the server keeps the connection
 * open. In every other case, the connection is closed
 */
export async function exchange(
  connection: Duplex,
  request: TransportRequest,
  host: string,
  onIdle?: () => void
): Promise<TransportResponse> {
  const { method, path, body, signal } = request
  const framing = { ...(body && { 'transfer-encoding': 'chunked' }), connection: onIdle ? 'keep-alive' : 'close' }
  const headers = { host, 'user-agent': USER_AGENT, ...request.headers, ...framing }
  request.onSend?.()
  const exchanged = new Exchange(connection, signal, onIdle)
  const response = await exchanged.send({ method, path, headers }, body)
  return {
    status: response.statusCode ?? 0,
    header: (name) => response.headersDistinct[name]?.map(toUtf8).join(', '),
    body: exchanged.read(response),
    trailer: (name) => (response.complete ? (response.trailersDistinct[name]?.map(toUtf8) ?? []) : [])
  }
}

/** One request of `node:http`. The first failure of the connection, the upload or the signal ends it. */
export class Exchange {
  readonly #connection: Duplex
  readonly #signal: AbortSignal | undefined
  readonly #head = Promise.withResolvers<IncomingMessage>()
  readonly #keepsAlive: boolean
  /** The rest of the response, while the reader has not asked for the next chunk. */
  #unread: AsyncGenerator<Uint8Array, void, void> | undefined
  #response: IncomingMessage | undefined
  #failure: { cause: unknown } | undefined
  #isReleased = false

  constructor(connection: Duplex, signal: AbortSignal | undefined, onIdle?: () => void) {
    this.#connection = connection
    this.#signal = signal
    this.#keepsAlive = onIdle !== undefined
    const fail = (error: Error): void => this.#fail(error)
    const closed = (): void => {
      this.ignoreSignal()
      this.#head.reject(new TruncatedError())
    }
    signal?.addEventListener('abort', this.#abort)
    connection.on('error', fail).once('close', closed)
    if (onIdle === undefined) return
    // node:http emits this event when both the request and the response have ended, and it has detached its parser.
    connection.once('free', () => {
      if (connection.destroyed) return
      this.#isReleased = true
      this.ignoreSignal()
      connection.off('error', fail).off('close', closed)
      onIdle()
    })
  }

  /** Stops the signal from closing the connection, which other requests may use from now on. */
  ignoreSignal(): void {
    this.#signal?.removeEventListener('abort', this.#abort)
  }

  /** Resolves with the head of the response. The upload continues, because a server may respond before its end. */
  send(options: RequestOptions, body?: AsyncIterable<Uint8Array>): Promise<IncomingMessage> {
    this.#send(options, body).catch((error: unknown) => this.#fail(error))
    return this.#head.promise
  }

  /** Yields all content that has arrived, even if the response then turns out to be truncated. */
  read(response: IncomingMessage): AsyncGenerator<Uint8Array, void, void> {
    const chunks = this.#read(response)
    return this.#keepsAlive ? this.#readOrDrain(chunks) : chunks
  }

  readonly #abort = (): void => {
    const reason: unknown = this.#signal?.reason
    if (this.#unread === undefined || isTimeout(reason)) this.#fail(reason)
    else void this.#drain()
  }

  async *#readOrDrain(chunks: AsyncGenerator<Uint8Array, void, void>): AsyncGenerator<Uint8Array, void, void> {
    try {
      for (let next = await chunks.next(); next.done !== true; next = await chunks.next()) {
        this.#unread = chunks
        yield next.value
        if (this.#unread !== chunks) throw this.#signal?.reason
        this.#unread = undefined
      }
    } finally {
      void this.#drain()
    }
  }

  /** Discards the rest of an abandoned response if it is short, and otherwise closes the connection. */
  async #drain(): Promise<void> {
    const chunks = this.#unread
    if (chunks === undefined) return
    this.#unread = undefined
    this.ignoreSignal()
    const timer = setTimeout(() => this.#fail(new TruncatedError()), DRAIN.milliseconds)
    let size = 0
    try {
      for await (const { length } of chunks) {
        size += length
        if (size > DRAIN.bytes) break
      }
    } catch {
      // The connection is closed, and the reader has left.
    } finally {
      clearTimeout(timer)
    }
  }

  async *#read(response: IncomingMessage): AsyncGenerator<Uint8Array, void, void> {
    try {
      yield* response as AsyncIterable<Uint8Array>
    } catch (cause) {
      this.#failure ??= { cause }
      // The iterator of a destroyed stream skips its buffer, so the buffered chunks are read directly.
      let rest: unknown = response.read()
      while (rest !== null) {
        yield rest as Uint8Array
        rest = response.read()
      }
    } finally {
      if (!this.#isReleased) this.#connection.destroy()
    }
    // Without a length or chunks, node:http treats a failed connection as the end of the content.
    if (this.#failure !== undefined) throw bodyFailed(this.#failure.cause, this.#signal)
  }

  async #send(options: RequestOptions, body: AsyncIterable<Uint8Array> | undefined): Promise<void> {
    // An `import` would evaluate all getters of the module, one of which loads undici (70 ms).
    const http = process.getBuiltinModule('node:http')
    this.#signal?.throwIfAborted()
    const request = http.request({
      ...options,
      maxHeaderSize: MAX_HEADER_SIZE,
      createConnection: () => this.#connection
    })
    request.on('error', (error) => this.#fail(explain(error, this.#response !== undefined)))
    request.once(options.method === 'CONNECT' ? 'connect' : 'response', (response: IncomingMessage) => {
      this.#response = response
      this.#head.resolve(response)
    })
    if (body === undefined) request.end()
    else await upload(body, request)
  }

  /** Destroys the connection, not the request, which would discard the unread part of the response. */
  #fail(cause: unknown): void {
    if (this.#response?.complete !== true) this.#failure ??= { cause }
    this.#head.reject(cause)
    if (!this.#isReleased) this.#connection.destroy()
  }
}

/** Sends a body no faster than the connection. Unlike `pipeline`, leaves the response readable if that fails. */
async function upload(body: AsyncIterable<Uint8Array>, request: ClientRequest): Promise<void> {
  let resume: (() => void) | undefined
  for (const event of ['drain', 'close']) request.on(event, () => resume?.())
  request.flushHeaders()
  for await (const chunk of body) {
    if (!request.destroyed && !request.write(chunk)) await new Promise<void>((resolve) => (resume = resolve))
    if (request.destroyed) return
  }
  request.end()
}

/** Converts an error of `node:http` about the response to the message of the Go release. */
function explain(cause: NodeJS.ErrnoException & { rawPacket?: Buffer }, hasHead: boolean): Error {
  if (cause.code === 'ECONNRESET' && cause.syscall === undefined) return new TruncatedError()
  if (cause.code?.startsWith('HPE_') !== true) return cause
  const [line = ''] = cause.rawPacket?.toString('utf8', 0, MAX_QUOTED).split(/\r?\n/) ?? []
  const isHttp = hasHead || cause.code === 'HPE_HEADER_OVERFLOW' || /^HTTP\/1\.[01] \d{3}\b/.test(line)
  const reason = isHttp ? cause.message : `malformed HTTP response ${JSON.stringify(line)}`
  return new TransportError('ERR_BAD_RESPONSE', `net/http: HTTP/1.x transport connection broken: ${reason}`, { cause })
}

/** Peers send UTF-8 in headers and trailers, while `node:http` reads one character for each byte. */
function toUtf8(value: string): string {
  return Buffer.from(value, 'latin1').toString()
}
