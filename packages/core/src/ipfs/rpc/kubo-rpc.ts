import type { Readable } from 'node:stream'
import { authorizationOf, ClusterError } from '@ipfs-cluster/api'
import { CALLER_HEADER, currentCaller, messageOf, traced } from '@ipfs-cluster/runtime'
import type { AbortOptions, Tracer } from '@ipfs-cluster/runtime'
import { openPool } from '@ipfs-cluster/runtime/dispatcher'
import type { OriginPool } from '@ipfs-cluster/runtime/dispatcher'
import type { Dispatcher } from 'undici'
import { CallTimeout } from './call-timeout.ts'
import { limitOf } from './calls.ts'
import { READER_TIMEOUT } from '../defaults.ts'
import { behindProxy } from '../endpoint.ts'
import { JsonObjects } from '../json-objects.ts'
import { invalidResponse, KuboError, responseError, unavailableError } from '../kubo-error.ts'
import { ResponseCollector } from './response-collector.ts'
import type { CallPath, Timeouts } from './calls.ts'
import type { Endpoint } from '../endpoint.ts'
import type { CollectedResponse, ResponseLimits, Trailers } from './response-collector.ts'

const API = '/api/v0/'

/** Milliseconds for opening a connection. */
const CONNECT_TIMEOUT = 10_000

/** Trailer with the error of a command that failed after the response had begun. */
const STREAM_ERROR = 'x-stream-error'

/** Size limits for the responses that are read as a whole: blocks, configurations and lists of connected peers. */
export const RESPONSE_LIMITS: ResponseLimits = { success: 32 << 20, error: 64 << 10 }

export interface CallOptions extends AbortOptions {
  /** The result of `startTimeout` for the same command, which the caller disposes of. @default a new one */
  timeout?: CallTimeout
}

/** A request body that is created no faster than the node reads it, and only until the node has responded. */
export interface Upload {
  contentType: string
  body: AsyncIterable<Uint8Array | readonly Uint8Array[]>
}

export interface StreamOptions extends CallOptions {
  upload?: Upload
}

export interface KuboRpcInit {
  endpoint: Endpoint
  /** `auth_secret`. @default none */
  authSecret?: string
  timeouts: Timeouts
  /** Milliseconds for which a reader can pause a response that blocks pins. @default {@link READER_TIMEOUT} */
  readerTimeout?: number
  /** If absent, calls are not traced. */
  tracer?: Tracer | undefined
}

/**
 * Client of a node's RPC API. A `path` is the part of the URL after `/api/v0/`, including the query. Its command
 * determines the time limit of the call (`calls.ts`).
 *
 * Every call throws ClusterError `ERR_IPFS_UNAVAILABLE` if the node cannot be reached or disconnects, `ERR_IPFS` if it
 * returns an error or an invalid response, `ERR_IPFS_AUTH` if it denies access, `ERR_IPFS_TIMEOUT` on timeout, and the
 * reason of the caller's signal if that aborts.
 */
export class KuboRpc {
  readonly endpoint: Endpoint
  readonly timeouts: Timeouts
  readonly #readerTimeout: number
  readonly #pool: OriginPool
  /** Timeouts of the calls that another client is sending. */
  readonly #delegated = new Set<CallTimeout>()
  readonly #tracer: Tracer | undefined
  readonly #credentials: Readonly<Record<string, string>>

  constructor({ endpoint, authSecret = '', timeouts, readerTimeout = READER_TIMEOUT, tracer }: KuboRpcInit) {
    const authorization = authorizationOf(authSecret)
    if (authSecret !== '' && authorization === undefined) {
      throw new ClusterError('ERR_IPFS_AUTH', 'invalid auth_secret: use bearer:TOKEN or basic:USER:PASSWORD')
    }
    this.#credentials = authorization === undefined ? {} : { authorization }
    this.#tracer = tracer
    this.timeouts = timeouts
    this.#readerTimeout = readerTimeout
    const { pool, proxy } = openPool(endpoint.origin, {
      // The timeouts of the pool are disabled, because each call has a `CallTimeout`.
      headersTimeout: 0,
      bodyTimeout: 0,
      connect: {
        timeout: CONNECT_TIMEOUT,
        ...(endpoint.socketPath === undefined ? {} : { socketPath: endpoint.socketPath }),
        ...(endpoint.family === undefined ? {} : { family: endpoint.family })
      }
    })
    this.#pool = pool
    this.endpoint = proxy === undefined ? endpoint : behindProxy(endpoint, proxy)
  }

  /** Starts the timeout of a call that the caller wants to restart or abort. */
  startTimeout(path: CallPath, { signal }: AbortOptions): CallTimeout {
    const { kind, setting } = limitOf(path)
    const milliseconds = this.timeouts[setting]
    return new CallTimeout(kind, milliseconds, signal, () => {
      const limit = kind === 'progress' ? `${setting}: time without progress` : setting
      const message = `Post "${this.endpoint.apiUrl}/${path}": no response within ${milliseconds / 1000}s (${limit})`
      return new ClusterError('ERR_IPFS_TIMEOUT', message)
    })
  }

  /** Returns the whole body. */
  async bytes(path: CallPath, options: CallOptions = {}): Promise<Buffer> {
    const { status, body } = await this.response(path, options)
    if (status !== 200) throw responseError(path, status, body)
    return body
  }

  /**
   * Returns the status and the body of any response, including an error response.
   *
   * @param onData - receives the body of a response with status 200 in place of the caller. Its errors end the call
   */
  async response(
    path: CallPath,
    options: CallOptions = {},
    onData?: (chunk: Buffer) => void
  ): Promise<Pick<CollectedResponse, 'status' | 'body'>> {
    return this.#traced(path, () => this.#collect(path, options, onData))
  }

  async #collect(
    path: CallPath,
    options: CallOptions,
    onData: ((chunk: Buffer) => void) | undefined
  ): Promise<CollectedResponse> {
    const timeout = this.#timeoutOf(path, options)
    // The caller's own timeout can have ended already, and would then emit no event.
    timeout.signal.throwIfAborted()
    const collector = new ResponseCollector({ limits: RESPONSE_LIMITS, onData })
    this.#pool.dispatch({ method: 'POST', path: API + path, headers: this.#headers() }, collector)
    const onAbort = (): void => collector.cancel(timeout.signal.reason as Error)
    timeout.signal.addEventListener('abort', onAbort, { once: true })
    try {
      const response = await collector.response
      timeout.signal.throwIfAborted()
      if (response.isTruncated) throw invalidResponse(path, `more than ${RESPONSE_LIMITS.success} bytes`)
      checkStreamError(path, response.status, response.trailers)
      return response
    } catch (err) {
      throw this.#toClusterError(path, err, timeout)
    } finally {
      timeout.signal.removeEventListener('abort', onAbort)
      if (timeout !== options.timeout) timeout.dispose()
    }
  }

  /** Parses the body as one JSON document. */
  async json<T>(path: CallPath, options: CallOptions = {}): Promise<T> {
    const text = (await this.bytes(path, options)).toString('utf8')
    return parse<T>(path, text)
  }

  /** Calls a function for each JSON object of a short response. Cheaper than `objects`. */
  async forEachObject<T>(path: CallPath, onObject: (object: T) => void, options: CallOptions = {}): Promise<void> {
    const objects = new JsonObjects()
    const { status, body } = await this.response(path, options, (chunk) => {
      for (const object of parseObjects<T>(path, objects, chunk)) onObject(object)
    })
    if (status !== 200) throw responseError(path, status, body)
    endObjects(path, objects)
  }

  /** Yields the JSON objects of a response as they arrive. Leaving the loop ends the call. */
  async *objects<T>(path: CallPath, options: StreamOptions = {}): AsyncGenerator<T, void, undefined> {
    const objects = new JsonObjects()
    for await (const chunk of this.stream(path, options)) yield* parseObjects<T>(path, objects, chunk)
    endObjects(path, objects)
  }

  /** Yields the body as it arrives. */
  async *stream(path: CallPath, options: StreamOptions = {}): AsyncGenerator<Uint8Array, void, undefined> {
    const timeout = this.#timeoutOf(path, options)
    try {
      const response = await this.#traced(path, () => this.#post(path, options, timeout))
      yield* this.#chunks(path, response, timeout)
      checkStreamError(path, 200, response.trailers)
    } finally {
      if (timeout !== options.timeout) timeout.dispose()
    }
  }

  /** Returns the status of a call without a request body, and ignores the response body. */
  async status(path: CallPath, options: AbortOptions = {}): Promise<number> {
    return (await this.response(path, options, () => {})).status
  }

  /** Lets another HTTP client send a call, with the same credentials, timeout, tracing and errors as other calls. */
  async delegate<T>(
    path: CallPath,
    options: CallOptions,
    send: (headers: Record<string, string>, timeout: CallTimeout) => Promise<T>
  ): Promise<T> {
    if (this.#pool.destroyed) throw closedError()
    const timeout = this.#timeoutOf(path, options)
    this.#delegated.add(timeout)
    try {
      return await this.#traced(path, () => send(this.#headers(), timeout))
    } catch (err) {
      throw this.#toClusterError(path, err, timeout)
    } finally {
      this.#delegated.delete(timeout)
      if (timeout !== options.timeout) timeout.dispose()
    }
  }

  async close(): Promise<void> {
    for (const timeout of this.#delegated) timeout.abort(closedError())
    await this.#pool.destroy()
  }

  #timeoutOf(path: CallPath, { signal, timeout }: CallOptions): CallTimeout {
    return timeout ?? this.startTimeout(path, { signal })
  }

  async *#chunks(path: CallPath, { body }: Dispatcher.ResponseData, timeout: CallTimeout): AsyncGenerator<Uint8Array> {
    let isReaderBusy = false
    const onReaderTimeout = (): void => {
      if (isReaderBusy) timeout.abort(slowReaderError(path, this.#readerTimeout))
    }
    const readerTimer = limitOf(path).blocksPins ? setTimeout(onReaderTimeout, this.#readerTimeout).unref() : undefined
    try {
      for await (const chunk of body) {
        timeout.pause()
        isReaderBusy = true
        readerTimer?.refresh()
        yield chunk
        isReaderBusy = false
        timeout.resume()
      }
    } catch (err) {
      throw this.#toClusterError(path, err, timeout)
    } finally {
      clearTimeout(readerTimer)
    }
  }

  async #post(path: CallPath, options: StreamOptions, timeout: CallTimeout): Promise<Dispatcher.ResponseData> {
    const response = await this.#request(path, options, timeout)
    const { statusCode } = response
    if (statusCode === 200) return response
    // If the body of an error cannot be read, the status is reported without it.
    const body = await readErrorBody(response.body).catch(() => Buffer.alloc(0))
    timeout.signal.throwIfAborted()
    throw responseError(path, statusCode, body)
  }

  async #request(path: CallPath, { upload }: StreamOptions, timeout: CallTimeout): Promise<Dispatcher.ResponseData> {
    const headers = { ...this.#headers(), 'content-type': upload?.contentType }
    // undici documents async iterables as bodies, but its types lack them.
    const body = (upload === undefined ? null : piecesOf(upload)) as Readable | null
    try {
      return await this.#pool.request({ method: 'POST', path: API + path, headers, body, signal: timeout.signal })
    } catch (err) {
      throw this.#toClusterError(path, err, timeout)
    }
  }

  /** Runs a call as a span, which ends with the response or, if that is streamed, with its headers. */
  #traced<T>(path: CallPath, call: () => Promise<T>): Promise<T> {
    if (this.#tracer?.active === undefined) return call()
    const [command = ''] = path.split('?', 1)
    const attributes = { 'http.request.method': 'POST', 'url.full': `${this.endpoint.apiUrl}/${path}` }
    return traced(this.#tracer, `POST ${API}${command}`, { kind: 'client', attributes }, call)
  }

  #headers(): Record<string, string> {
    const span = this.#tracer?.active
    const caller = currentCaller()
    return {
      ...this.#credentials,
      ...(span && { traceparent: span.traceparent }),
      ...(caller && { [CALLER_HEADER]: caller })
    }
  }

  #toClusterError(path: CallPath, error: unknown, timeout: CallTimeout): unknown {
    if (timeout.signal.aborted) return timeout.signal.reason
    return error instanceof ClusterError ? error : unavailableError(path, this.endpoint, error)
  }
}

function slowReaderError(path: string, milliseconds: number): ClusterError {
  const [command] = path.split('?', 1)
  const problem = `${command} was canceled, because it blocks pins and its results were not read for ${milliseconds / 1000}s`
  return new ClusterError('ERR_IPFS_TIMEOUT', `${problem}. Repeat the request, and write its output to a file`)
}

function closedError(): ClusterError {
  return new ClusterError('ERR_IPFS_UNAVAILABLE', 'the IPFS connector has been stopped')
}

/** @throws ClusterError if the command failed after the response had begun */
export function checkStreamError(path: string, status: number, trailers: Trailers): void {
  const error = trailers[STREAM_ERROR]
  if (error !== undefined && error !== '') throw new KuboError(path, status, String(error))
}

async function* piecesOf({ body }: Upload): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const item of body) yield* item instanceof Uint8Array ? [item] : item
}

async function readErrorBody(source: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of source) {
    size += chunk.length
    if (size > RESPONSE_LIMITS.error) break
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}

/**
 * Parses the objects that are complete with this chunk.
 *
 * @throws ClusterError `ERR_IPFS` if the response is not valid JSON
 */
export function* parseObjects<T>(path: string, objects: JsonObjects, chunk: Uint8Array): Generator<T, void, undefined> {
  try {
    for (const text of objects.push(chunk)) yield parse<T>(path, text)
  } catch (err) {
    throw err instanceof SyntaxError ? invalidResponse(path, err.message) : err
  }
}

/** @throws ClusterError `ERR_IPFS` if the response ends within an object */
export function endObjects(path: string, objects: JsonObjects): void {
  try {
    objects.end()
  } catch (err) {
    throw invalidResponse(path, messageOf(err))
  }
}

function parse<T>(path: string, text: string): T {
  try {
    return JSON.parse(text) as T
  } catch (cause) {
    throw invalidResponse(path, text === '' ? 'an empty body' : `${messageOf(cause)}: ${text}`)
  }
}
