/**
 * @packageDocumentation
 *
 * The transport for browsers. `fetch` has two limitations: it hides trailers, so a failed stream of a Go peer
 * looks complete; and over HTTP/1.1 browsers cannot stream a request body, so uploads are first collected
 * in a Blob. Files that the user chose are not copied for that.
 *
 * @example
 * const transport = fetchTransport({ endpoint: parseEndpoint('/ip4/127.0.0.1/tcp/9094') })
 */
import { ClusterError } from '@ipfs-cluster/api'
import { authority, originOf } from '../endpoint.ts'
import type { Endpoint } from '../endpoint.ts'
import { bodyFailed, requestFailed } from './failure.ts'
import type { Transport, TransportRequest, TransportResponse } from './interface.ts'
import { withStallTimeout } from './stall.ts'

/** Options of {@link fetchTransport}. */
export interface FetchTransportInit {
  readonly endpoint: Endpoint
  /** Path under which a reverse proxy serves the API, such as `/cluster`. @default none */
  readonly basePath?: string
  /** @default `fetch` of the platform */
  readonly fetch?: typeof fetch
  /**
   * Maximum size of a request body in bytes, excluding files. The body is buffered before it is sent, so a larger one
   * is an error.
   * @default 1 GiB
   */
  readonly maxBodyBytes?: number
}

const DEFAULT_MAX_BODY_BYTES = 2 ** 30

class FetchTransport implements Transport {
  readonly origin: string
  readonly #endpoint: Endpoint
  readonly #url: string
  readonly #fetch: typeof fetch
  readonly #maxBodyBytes: number

  constructor(init: FetchTransportInit) {
    const { endpoint } = init
    if (endpoint.unixPath !== undefined) {
      throw new ClusterError('ERR_BAD_MULTIADDR', 'fetch does not support Unix sockets')
    }
    this.#endpoint = endpoint
    this.origin = originOf(endpoint)
    this.#url = `${endpoint.scheme}://${authority(endpoint)}${init.basePath ?? ''}`
    // In browsers, fetch throws if it is called as a method of another object.
    this.#fetch = init.fetch ?? ((input, options) => globalThis.fetch(input, options))
    this.#maxBodyBytes = init.maxBodyBytes ?? DEFAULT_MAX_BODY_BYTES
  }

  async request(request: TransportRequest): Promise<TransportResponse> {
    const { method, path, headers, signal } = request
    try {
      const parts = request.parts ?? request.body
      const body = parts === undefined ? null : await collect(parts, this.#maxBodyBytes)
      request.onSend?.()
      const response = await this.#fetch(this.#url + path, { method, headers, body, signal: signal ?? null })
      return {
        status: response.status,
        header: (name) => response.headers.get(name) ?? undefined,
        body: readBody(response.body, signal),
        trailer: () => []
      }
    } catch (error) {
      throw requestFailed(error, this.origin, this.#endpoint, request)
    }
  }

  async close(): Promise<void> {}
}

export function fetchTransport(init: FetchTransportInit): Transport {
  return withStallTimeout(new FetchTransport(init))
}

async function collect(body: AsyncIterable<Uint8Array | Blob>, limit: number): Promise<Blob> {
  const parts: (Uint8Array<ArrayBuffer> | Blob)[] = []
  let size = 0
  for await (const chunk of body) {
    if (chunk instanceof Blob) {
      parts.push(chunk)
      continue
    }
    size += chunk.length
    if (size > limit) throw new ClusterError('ERR_BAD_REQUEST', `the body is longer than ${limit} bytes`)
    parts.push(new Uint8Array(chunk))
  }
  return new Blob(parts)
}

async function* readBody(
  body: ReadableStream<Uint8Array> | null,
  signal: AbortSignal | undefined
): AsyncGenerator<Uint8Array, void, void> {
  if (body === null) return
  const reader = body.getReader()
  try {
    for (let part = await reader.read(); !part.done; part = await reader.read()) yield part.value
  } catch (error) {
    throw bodyFailed(error, signal)
  } finally {
    // Cancelling stops the download if the caller has stopped reading.
    await reader.cancel().catch(() => undefined)
  }
}
