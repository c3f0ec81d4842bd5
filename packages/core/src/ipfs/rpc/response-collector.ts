import type { Dispatcher } from 'undici'

/** Trailers by their names in lower case. */
export type Trailers = Readonly<Record<string, string | string[] | undefined>>

/** Largest response bodies in bytes. */
export interface ResponseLimits {
  /** The limit for status 200. A larger body ends the call. */
  success: number
  /** The limit for any other status. The rest of the body is ignored. */
  error: number
}

/** A response that has been received. */
export interface CollectedResponse {
  readonly status: number
  /** Empty if the status is 200 and there is an `onData`. */
  readonly body: Buffer
  readonly trailers: Trailers
  /** True if the status is 200 and the body exceeded the limit. */
  readonly isTruncated: boolean
}

export interface ResponseCollectorInit {
  limits: ResponseLimits
  /** Receives the body of a response with status 200 in place of `CollectedResponse.body`. Its errors end the call. */
  onData?: ((chunk: Buffer) => void) | undefined
}

/** Collects a short response. Unlike undici's `request`, it creates no stream, which matters for the calls of each pin. */
export class ResponseCollector implements Dispatcher.DispatchHandler {
  readonly response: Promise<CollectedResponse>
  readonly #init: ResponseCollectorInit
  readonly #settle: PromiseWithResolvers<CollectedResponse>
  #controller: Dispatcher.DispatchController | undefined
  #cancelled: Error | undefined
  #status = 0
  readonly #chunks: Buffer[] = []
  #size = 0

  constructor(init: ResponseCollectorInit) {
    this.#init = init
    this.#settle = Promise.withResolvers()
    this.response = this.#settle.promise
  }

  /** Ends the call, even while it waits for a connection. */
  cancel(reason: Error): void {
    this.#cancelled = reason
    this.#settle.reject(reason)
    this.#controller?.abort(reason)
  }

  onRequestStart(controller: Dispatcher.DispatchController): void {
    this.#controller = controller
    if (this.#cancelled !== undefined) controller.abort(this.#cancelled)
  }

  onResponseStart(_controller: unknown, status: number): void {
    this.#status = status
  }

  onResponseData(_controller: unknown, chunk: Buffer): void {
    const { limits, onData } = this.#init
    const isSuccess = this.#status === 200
    if (isSuccess && onData !== undefined) {
      onData(chunk)
      return
    }
    this.#size += chunk.length
    if (this.#size > (isSuccess ? limits.success : limits.error)) {
      this.#finish({}, isSuccess)
      throw new Error('the rest of the response is not needed')
    }
    this.#chunks.push(chunk)
  }

  onResponseEnd(_controller: unknown, trailers: Trailers): void {
    this.#finish(trailers, false)
  }

  onResponseError(_controller: unknown, error: Error): void {
    // If an error response breaks off, the part that has arrived is reported instead of the connection error.
    if (this.#status > 0 && this.#status !== 200) this.#finish({}, false)
    else this.#settle.reject(error)
  }

  #finish(trailers: Trailers, isTruncated: boolean): void {
    const [first = Buffer.alloc(0)] = this.#chunks
    const body = this.#chunks.length > 1 ? Buffer.concat(this.#chunks) : first
    this.#settle.resolve({ status: this.#status, body, trailers, isTruncated })
  }
}
