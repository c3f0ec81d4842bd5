import type { ServerResponse } from 'node:http'
import type { Dispatcher } from 'undici'
import type { HeaderList } from '../reply/reply.ts'
import { hasHeader, relayedHeaders } from './forwarded-headers.ts'
import type { RawHeaders } from './forwarded-headers.ts'

/** Statuses of responses without a body. */
const BODILESS: ReadonlySet<number> = new Set([204, 304])

/** Client that gets a response of the node. */
export interface RelayTarget {
  readonly response: ServerResponse
  /** Aborts when the client disconnects. */
  readonly signal: AbortSignal
  /** Method of the request. */
  readonly method: string
  /** False for HTTP/1.0. */
  readonly supportsChunks: boolean
  /** Applies the CORS settings of the proxy to the headers of the response. */
  readonly withCors: (headers: HeaderList) => HeaderList
}

/** Relays a response of the node as it arrives, no faster than the client reads it. */
export class Relay implements Dispatcher.DispatchHandler {
  readonly #target: RelayTarget
  readonly #ended = Promise.withResolvers<void>()
  #controller: Dispatcher.DispatchController | undefined
  #isChunked = false
  #bytes = 0

  constructor(target: RelayTarget) {
    this.#target = target
    target.response.on('drain', this.#onDrain)
    target.signal.addEventListener('abort', this.#onAbort)
  }

  /** Bytes of the body relayed so far. */
  get bytes(): number {
    return this.#bytes
  }

  /** Resolves when the whole response is relayed. @throws the error of the request to the node */
  get ended(): Promise<void> {
    return this.#ended.promise
  }

  onRequestStart(controller: Dispatcher.DispatchController): void {
    this.#controller = controller
    if (this.#target.signal.aborted) this.#onAbort()
  }

  onResponseStart(
    controller: Dispatcher.DispatchController,
    status: number,
    _headers: unknown,
    statusText?: string
  ): void {
    // Informational responses such as 103 are for the proxy alone.
    if (status < 200) return
    const { response, method, supportsChunks, withCors } = this.#target
    const raw = rawList(controller.rawHeaders)
    const hasBody = method !== 'HEAD' && !BODILESS.has(status)
    this.#isChunked = hasBody && supportsChunks && !hasHeader(raw, 'content-length')
    response.writeHead(status, statusText ?? '', [...withCors(relayedHeaders(raw, this.#isChunked))])
    // A stream may send no data for a long time, but the client needs the headers to see that the stream is open.
    response.flushHeaders()
  }

  onResponseData(controller: Dispatcher.DispatchController, chunk: Buffer): void {
    this.#bytes += chunk.length
    if (!this.#target.response.write(chunk)) controller.pause()
  }

  onResponseEnd(controller: Dispatcher.DispatchController): void {
    const trailers = rawList(controller.rawTrailers)
    const { response } = this.#target
    if (this.#isChunked) {
      const pairs: [string, string][] = []
      for (let i = 0; i + 1 < trailers.length; i += 2) pairs.push([trailers[i] ?? '', trailers[i + 1] ?? ''])
      // All trailers are added in one call, because a second call would replace the trailers of the first.
      if (pairs.length > 0) response.addTrailers(pairs)
    }
    response.end()
    this.#release()
    this.#ended.resolve()
  }

  onResponseError(_controller: Dispatcher.DispatchController, error: Error): void {
    this.#release()
    this.#ended.reject(error)
  }

  #release(): void {
    this.#target.response.off('drain', this.#onDrain)
    this.#target.signal.removeEventListener('abort', this.#onAbort)
  }

  readonly #onDrain = (): void => this.#controller?.resume()

  readonly #onAbort = (): void => this.#controller?.abort(this.#target.signal.reason as Error)
}

/** Decodes raw headers as Latin-1, so that node:http writes the same bytes. */
function rawList(raw: Dispatcher.DispatchController['rawHeaders']): RawHeaders {
  if (!Array.isArray(raw)) return []
  return raw.map((text) => (typeof text === 'string' ? text : text.toString('latin1')))
}
