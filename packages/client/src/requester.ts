import { ERROR_CODE_HEADER, FRAMED_STREAM_TYPE, parseJSON, stringify, TOKEN_PREFIX } from '@ipfs-cluster/api'
import type { ClosingRecord, JsonValue } from '@ipfs-cluster/api'
import type { Decoder } from './decoders.ts'
import { ApiError, StallError, TransportError } from './errors.ts'
import { flatten } from './stream/batches.ts'
import { decodeNdjson, describe } from './stream/ndjson.ts'
import type { Transport, TransportRequest, TransportResponse } from './transport/interface.ts'
import { unframe } from './stream/unframe.ts'

/** Options for all requests of a client. */
export interface RequesterInit {
  readonly auth?: BasicAuth | BearerAuth
  /**
   * Time limit of one request, including its response, in milliseconds. With 0, there is no limit while the peer is
   * alive. @default 0
   */
  readonly timeout?: number
  /** Longest document of a stream, in UTF-16 units. A longer one is an error. @default 16 Mi */
  readonly maxDocument?: number
  /**
   * Longest response that is a single document, in bytes. Garbage collection lists every removed key. @default 256 MiB
   */
  readonly maxAnswer?: number
  /** Called before each request, for logging. */
  readonly onRequest?: (method: string, url: string) => void
  /**
   * Called with the start of the outage, in RFC 3339, for each response of a peer whose cluster has no leader: its data
   * may be outdated.
   */
  readonly onOutage?: (since: string) => void
}

export interface BasicAuth {
  readonly username: string
  readonly password: string
}

export interface BearerAuth {
  readonly token: string
}

/** Options of one request. */
export interface RequestOptions {
  readonly signal?: AbortSignal
  /** The response is an endless stream: the timeout of the client does not apply. */
  readonly isEndless?: boolean
  /** The request changes nothing, although it is a POST with `content`: a failover can repeat it. */
  readonly isRead?: boolean
  /** Each document of the stream can be as long as a whole response. */
  readonly hasLargeDocuments?: boolean
  /**
   * Called when the head of a successful response has arrived, which may be long before its first byte. `header` looks
   * up a response header by its lowercase name.
   */
  readonly onAnswer?: (header: (name: string) => string | undefined) => void
  /** Additional headers; names in lower case. */
  readonly headers?: Readonly<Record<string, string>>
  /** Body that is sent as JSON. */
  readonly content?: JsonValue
  /** Body that is streamed. */
  readonly body?: {
    readonly type: string
    readonly bytes: AsyncIterable<Uint8Array>
    /** The content of `bytes`, with some parts as Blobs; see {@link TransportRequest}. */
    readonly parts?: AsyncIterable<Uint8Array | Blob>
  }
}

const DEFAULT_MAX_ANSWER = 256 * 1024 * 1024
const CODE_HEADER = ERROR_CODE_HEADER.toLowerCase()
const encoder = new TextEncoder()

/** Sends requests and decodes responses by the rules common to all routes (docs/dev/spec/rest.md#2-common-rules). */
export class Requester {
  readonly #transport: Transport
  readonly #init: RequesterInit
  readonly #headers: Readonly<Record<string, string>>

  constructor(transport: Transport, init: RequesterInit) {
    this.#transport = transport
    this.#init = init
    this.#headers = init.auth === undefined ? {} : { authorization: authorization(init.auth) }
  }

  /** True if the credentials are a user token. False for passwords and their JWTs, which belong to administrators. */
  get hasUserToken(): boolean {
    const { auth } = this.#init
    return auth !== undefined && ('token' in auth ? auth.token : auth.password).startsWith(TOKEN_PREFIX)
  }

  /**
   * Requests a single document.
   *
   * @param answer - decodes the response. It receives null if the response is empty
   */
  async document<T>(
    method: TransportRequest['method'],
    path: string,
    answer: Decoder<T>,
    options: RequestOptions = {}
  ): Promise<T> {
    const response = await this.#send(method, path, options)
    const text = await this.#readAll(response)
    if (response.status >= 400) throw errorOf(response, text)
    if (response.status === 202 || response.status === 204) return answer.fromJSON(null)
    return readAnswer(response.status, text, answer)
  }

  /** Requests a stream of documents. Throws the error of a failed stream after its last document. */
  stream<T>(
    method: TransportRequest['method'],
    path: string,
    answer: Decoder<T>,
    options: RequestOptions = {}
  ): AsyncGenerator<T, void, void> {
    return flatten(this.#batches(method, path, answer, options))
  }

  async *#batches<T>(
    method: TransportRequest['method'],
    path: string,
    answer: Decoder<T>,
    options: RequestOptions
  ): AsyncGenerator<T[], void, void> {
    const response = await this.#send(method, path, framed(options))
    const { maxAnswer = DEFAULT_MAX_ANSWER, maxDocument } = this.#init
    yield* this.#documents(response, answer, options.hasLargeDocuments === true ? maxAnswer : maxDocument)
  }

  async *#documents<T>(
    response: TransportResponse,
    answer: Decoder<T>,
    limit = this.#init.maxDocument
  ): AsyncGenerator<T[], void, void> {
    if (response.status >= 400) throw errorOf(response, await this.#readAll(response))
    if (response.status !== 200 && response.status !== 204) {
      await this.#readAll(response)
      throw new ApiError(response.status, 'expected streaming response with code 200/204')
    }
    yield* decodeNdjson(streamBody(response), answer, limit)
  }

  /** Requests a stream of documents and collects it, together with a response header. */
  async page<T>(
    path: string,
    header: string,
    answer: Decoder<T>,
    options: RequestOptions = {}
  ): Promise<{ items: T[]; header: string | undefined }> {
    const response = await this.#send('GET', path, framed(options))
    const batches = await Array.fromAsync(this.#documents(response, answer))
    return { items: batches.flat(), header: response.header(header) }
  }

  /** Requests a stream of bytes. Throws the error of a failed stream after its last byte. */
  async *bytes(path: string, options: RequestOptions = {}): AsyncGenerator<Uint8Array, void, void> {
    const response = await this.#send('GET', path, framed(options))
    if (response.status >= 400) throw errorOf(response, await this.#readAll(response))
    yield* streamBody(response)
  }

  async #send(method: TransportRequest['method'], path: string, options: RequestOptions): Promise<TransportResponse> {
    const response = await this.#request(method, path, options)
    if (response.status < 400) options.onAnswer?.((name) => response.header(name))
    const since = response.header('x-no-leader-since')
    if (since !== undefined) this.#init.onOutage?.(since)
    return response
  }

  #request(method: TransportRequest['method'], path: string, options: RequestOptions): Promise<TransportResponse> {
    const { content, body, isRead } = options
    this.#init.onRequest?.(method, this.#transport.origin + path)
    const { timeout } = this.#init
    const base = { method, path, ...signalOf(options.signal, options.isEndless === true ? undefined : timeout) }
    if (body !== undefined) {
      return this.#transport.request({
        ...base,
        headers: { ...this.#headers, ...options.headers, 'content-type': body.type },
        body: guarded(body.bytes),
        ...(body.parts && { parts: guarded(body.parts) })
      })
    }
    if (content === undefined) {
      return this.#transport.request({ ...base, headers: { ...this.#headers, ...options.headers } })
    }
    const headers = { ...this.#headers, ...options.headers, 'content-type': 'application/json' }
    return this.#transport.request({ ...base, headers, body: repeatable(encoder.encode(stringify(content))), isRead })
  }

  async #readAll(response: TransportResponse): Promise<string> {
    const limit = this.#init.maxAnswer ?? DEFAULT_MAX_ANSWER
    const decoder = new TextDecoder()
    let text = ''
    let size = 0
    try {
      for await (const chunk of response.body) {
        size += chunk.length
        if (size > limit) throw new ApiError(response.status, `the response is longer than ${limit} bytes`)
        text += decoder.decode(chunk, { stream: true })
      }
    } catch (error) {
      if (error instanceof StallError) throw error
      // Like the Go release, report the status of a truncated response.
      if (error instanceof TransportError) throw new ApiError(response.status, error.message, { cause: error })
      throw error
    }
    return text + decoder.decode()
  }
}

/**
 * Requests a framed stream, which ends with a closing record. Go peers ignore the header, and browsers send it without
 * a CORS preflight.
 */
function framed(options: RequestOptions): RequestOptions {
  return { ...options, headers: { accept: `${FRAMED_STREAM_TYPE}, */*`, ...options.headers } }
}

/** @throws ApiError for an error in the closing record or the trailer, after all content */
async function* streamBody(response: TransportResponse): AsyncGenerator<Uint8Array, void, void> {
  const isFramed = response.header('content-type')?.startsWith(FRAMED_STREAM_TYPE) === true
  const { errors, code } = yield* isFramed ? unframe(response.body) : untilTrailers(response)
  if (errors.length > 0) throw new ApiError(code === 'ERR_TOO_LARGE' ? 413 : 500, errors.join('; '), { code })
}

async function* untilTrailers(response: TransportResponse): AsyncGenerator<Uint8Array, ClosingRecord, void> {
  yield* response.body
  const [code] = response.trailer(CODE_HEADER)
  return { errors: response.trailer('x-stream-error').filter((line) => line !== ''), ...(code && { code }) }
}

/** Decodes a document. Errors have the status of the response, as in the Go release. */
function readAnswer<T>(status: number, text: string, answer: Decoder<T>): T {
  let value
  try {
    value = parseJSON(text)
  } catch (cause) {
    throw new ApiError(status, describe(text), { cause })
  }
  try {
    return answer.fromJSON(value)
  } catch (cause) {
    throw new ApiError(status, cause instanceof Error ? cause.message : String(cause), { cause })
  }
}

/**
 * Converts an error response to an ApiError. A body that is not an error document, such as from a proxy, becomes the
 * message.
 */
function errorOf(response: TransportResponse, text: string): ApiError {
  const { status } = response
  try {
    const { code, message } = parseJSON(text) as { code?: unknown; message?: unknown }
    return new ApiError(typeof code === 'number' ? code : status, typeof message === 'string' ? message : text, {
      code: response.header(CODE_HEADER)
    })
  } catch {
    const title = /<title>([^<]{1,200})<\/title>/i.exec(text)?.[1]?.trim()
    if (title === undefined) return new ApiError(status, text)
    return new ApiError(status, `${title} (received an HTML page instead of an API response)`, {
      advice: 'Check the address. If the peer is behind a reverse proxy, check the log and the limits of the proxy.'
    })
  }
}

function signalOf(signal: AbortSignal | undefined, timeout: number | undefined): { signal?: AbortSignal } {
  if (timeout === undefined || timeout <= 0) return signal === undefined ? {} : { signal }
  const timer = AbortSignal.timeout(timeout)
  return { signal: signal === undefined ? timer : AbortSignal.any([signal, timer]) }
}

function authorization(auth: BasicAuth | BearerAuth): string {
  // A peer without credentials, or its local socket, would serve the request as that of an administrator.
  if ('token' in auth && auth.token.trim() === '')
    throw new RangeError('the token is empty. Pass a token, or omit auth')
  if ('token' in auth) return `Bearer ${auth.token}`
  const bytes = encoder.encode(`${auth.username}:${auth.password}`)
  return `Basic ${btoa(String.fromCharCode(...bytes))}`
}

/** Marks errors of the body's source, so that they are not mistaken for errors of the connection. */
async function* guarded<T>(body: AsyncIterable<T>): AsyncGenerator<T, void, void> {
  try {
    yield* body
  } catch (cause) {
    throw new TransportError('ERR_UNREADABLE', cause instanceof Error ? cause.message : String(cause), { cause })
  }
}

function repeatable(bytes: Uint8Array): AsyncIterable<Uint8Array> {
  return {
    async *[Symbol.asyncIterator]() {
      yield bytes
    }
  }
}
