/** An HTTP request. */
export interface TransportRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  /** Path and query, escaped, with a leading slash. */
  readonly path: string
  /** Request headers, with lowercase names. */
  readonly headers: Readonly<Record<string, string>>
  /** The request body, if any. It is read no faster than the connection sends it. */
  readonly body?: AsyncIterable<Uint8Array>
  /**
   * The content of `body`, with browser files as Blobs instead of copies. Transports that cannot stream use it in place
   * of `body`.
   */
  readonly parts?: AsyncIterable<Uint8Array | Blob>
  /** Aborts the request, or the reading of its response. */
  readonly signal?: AbortSignal
  /**
   * True if the request changes nothing, despite its method, so that a failover can repeat it. Its body must then be
   * iterable more than once.
   *
   * @default true only for GET
   */
  readonly isRead?: boolean
  /** Called before the first byte can reach the server. Until then, the request has certainly had no effect. */
  readonly onSend?: () => void
}

/** True if a request changes nothing. */
export function isRead(request: TransportRequest): boolean {
  return request.isRead ?? request.method === 'GET'
}

/**
 * Some servers and proxies send this status when they close an idle connection. They have not processed a request that
 * was on its way then, so it can be repeated on a new connection (RFC 9110, section 15.5.9).
 */
export const REQUEST_TIMEOUT = 408

/** An HTTP response. Occupies its connection until the iteration of `body` has ended. */
export interface TransportResponse {
  readonly status: number
  /** Value of a header, by its name in lower case; several lines are joined by `, `. */
  header(name: string): string | undefined
  /** The response body, which can be iterated once. Throws TransportError if the response is truncated. */
  readonly body: AsyncIterable<Uint8Array>
  /**
   * Lines of a trailer, by its name in lower case. Available once `body` has been read to its end. Always empty with
   * `fetch`, which hides trailers.
   */
  trailer(name: string): string[]
}

/**
 * Sends requests to one server. Throws TransportError if there is no response; a response with an error status is
 * returned.
 */
export interface Transport {
  /** Scheme and authority for messages, e.g. `http://127.0.0.1:9094`. */
  readonly origin: string
  /**
   * True if the transport connects, then calls `onSend`, and sends nothing if the signal has aborted by then. A failover
   * can race the connections of such transports without sending a request twice. @default false
   */
  readonly connectsFirst?: boolean | undefined
  request(request: TransportRequest): Promise<TransportResponse>
  /** Closes idle connections. */
  close(): Promise<void>
}
