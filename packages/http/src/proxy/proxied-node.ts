import type { IncomingMessage } from 'node:http'
import { Readable } from 'node:stream'
import { authorizationOf, ClusterError } from '@ipfs-cluster/api'
import type { Multiaddr } from '@ipfs-cluster/api'
import { behindProxy, connectReason, JsonObjects, parseEndpoint } from '@ipfs-cluster/core/ipfs'
import type { Endpoint } from '@ipfs-cluster/core/ipfs'
import { withDeadline, withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { openPool } from '@ipfs-cluster/runtime/dispatcher'
import type { OriginPool } from '@ipfs-cluster/runtime/dispatcher'
import type { Dispatcher } from 'undici'
import { userTokenOf } from '../auth/auth.ts'
import type { HeaderList } from '../reply/reply.ts'
import { withoutAuthority } from '../routing/paths.ts'
import { CONNECT_TIMEOUT, HEADERS_TIMEOUT, MAX_SMALL_RESPONSE } from './defaults.ts'
import { forwardedHeaders } from './forwarded-headers.ts'
import type { ProxyCors } from './proxy-cors.ts'
import { Relay } from './relay.ts'
import type { RelayTarget } from './relay.ts'

type NodeHeaders = Dispatcher.ResponseData['headers']

/** Response of the node to a request of the proxy itself. */
export interface NodeResponse {
  readonly status: number
  readonly body: AsyncIterable<Uint8Array>
}

/** The `Authorization` header for the node, if there is one. */
export type Credentials = Readonly<Record<string, string>>

/** IPFS node behind the proxy. */
export class ProxiedNode {
  readonly #endpoint: Endpoint
  readonly #pool: OriginPool
  readonly #authSecret: () => string | undefined
  readonly #cors: ProxyCors

  /**
   * @param authSecret - returns the secret that replaces the credentials of all clients. An empty secret sends no
   *   credentials, and undefined forwards the credentials of the client
   * @throws ClusterError `ERR_BAD_MULTIADDR` if the address is neither a TCP address nor a Unix socket
   */
  constructor(address: Multiaddr, isHttps: boolean, authSecret: () => string | undefined, cors: ProxyCors) {
    this.#cors = cors
    this.#authSecret = authSecret
    const endpoint = parseEndpoint(address)
    const { origin, socketPath, family } = endpoint
    const { pool, proxy } = openPool(isHttps ? origin.replace(/^http:/, 'https:') : origin, {
      // The client decides how long to wait for a response.
      headersTimeout: 0,
      bodyTimeout: 0,
      allowH2: false,
      connect: {
        timeout: CONNECT_TIMEOUT,
        ...(socketPath === undefined ? {} : { socketPath }),
        ...(family === undefined ? {} : { family })
      }
    })
    this.#pool = pool
    this.#endpoint = proxy === undefined ? endpoint : behindProxy(endpoint, proxy)
  }

  /** Credentials for the calls that the proxy makes on behalf of a request. */
  credentialsFor(request: IncomingMessage): Credentials {
    return this.#replacedCredentials(request) ?? credentialsOf(request.headers.authorization)
  }

  /**
   * Relays a request to the node, and the response to the client. Stops reading the request body when the response is
   * complete.
   *
   * @param target - target of the request line
   * @returns bytes of the response body
   * @throws Error if the node is unreachable or disconnects. The client may have received part of the response by then
   */
  async relay(request: IncomingMessage, target: string, to: Pick<RelayTarget, 'response' | 'signal'>): Promise<number> {
    const method = request.method ?? 'GET'
    const withCors = (headers: HeaderList): HeaderList => this.#cors.apply(request, headers)
    const relay = new Relay({ ...to, method, withCors, supportsChunks: request.httpVersionMinor > 0 })
    const { ended } = relay
    const body = hasBody(request) ? readableBody(request) : undefined
    this.#pool.dispatch(this.#requestOptions(request, method, target, body), relay)
    try {
      await ended
    } finally {
      // An iterator that stays open would lock the request, whose rest still has to be read.
      void body?.return?.()
    }
    return relay.bytes
  }

  /**
   * Sends the body of a request to another target of the node. The caller must read the response body to its end, or
   * leave the loop with `break`.
   */
  async post(request: IncomingMessage, target: string, { signal }: AbortOptions): Promise<NodeResponse> {
    const requestBody = hasBody(request) ? readableBody(request) : undefined
    const { statusCode, body, trailers } = await this.#pool.request({
      ...this.#requestOptions(request, 'POST', target, requestBody),
      ...(signal && { signal })
    })
    return { status: statusCode, body: statusCode === 200 ? checked(body, trailers) : body }
  }

  /** Like {@link post}, with another body. */
  async upload(
    target: string,
    headers: Record<string, string>,
    content: AsyncIterable<Uint8Array>,
    { signal }: AbortOptions
  ): Promise<NodeResponse> {
    const { statusCode, body, trailers } = await this.#pool.request({
      method: 'POST',
      path: withoutApiAuth(target),
      headers,
      body: Readable.from(content, { objectMode: false }),
      ...(signal && { signal })
    })
    return { status: statusCode, body: statusCode === 200 ? checked(body, trailers) : body }
  }

  /** Sends OPTIONS for a command, which Kubo authorizes like the command itself but does not run. */
  async probe(path: string, credentials: Credentials): Promise<{ status: number; headers: NodeHeaders; text: string }> {
    return withDeadline(HEADERS_TIMEOUT, undefined, async (signal) => {
      const response = await this.#pool.request({ method: 'OPTIONS', path, headers: credentials, signal })
      return { status: response.statusCode, headers: response.headers, text: await readSmallText(response.body) }
    })
  }

  /** Headers of the response to a request without a body. */
  async headers(method: 'OPTIONS' | 'POST', path: string, headers: Record<string, string> = {}): Promise<NodeHeaders> {
    const signal = withTimeout(HEADERS_TIMEOUT)
    const response = await this.#pool.request({ method, path, headers, signal })
    await response.body.dump({ limit: MAX_SMALL_RESPONSE, signal })
    return response.headers
  }

  /** JSON response to a command. */
  async json<T>(path: string, headers: Credentials, { signal }: AbortOptions): Promise<T> {
    const { body } = await this.#pool.request({ method: 'POST', path, headers, ...(signal && { signal }) })
    return JSON.parse(await readSmallText(body)) as T
  }

  /** Returns the reason for a failed request, worded as in the Go release. */
  reasonOf(error: unknown): string {
    return connectReason(error, this.#endpoint)
  }

  async close(): Promise<void> {
    await this.#pool.destroy()
  }

  /**
   * Returns the credentials to send instead of the client's, because the node must never receive credentials of the
   * cluster. Returns undefined if the client's credentials are meant for the node.
   */
  #replacedCredentials(request: IncomingMessage): Credentials | undefined {
    const secret = this.#authSecret()
    if (secret !== undefined) return credentialsOf(authorizationOf(secret))
    return userTokenOf(request) === undefined ? undefined : {}
  }

  #requestOptions(
    request: IncomingMessage,
    method: string,
    target: string,
    body: AsyncIterable<Uint8Array> | undefined
  ): Dispatcher.DispatchOptions {
    const credentials = this.#replacedCredentials(request)
    return {
      method,
      path: withoutAuthority(credentials === undefined ? target : withoutApiAuth(target)),
      headers: forwardedHeaders(request, credentials, this.#cors.governs(request)),
      // undici accepts any iterable, but its types declare only some.
      ...(body && { body: body as unknown as Dispatcher.DispatchOptions['body'] })
    }
  }
}

/** Yields a response body, then throws the error in its trailer, if there is one. */
async function* checked(
  body: AsyncIterable<Uint8Array>,
  trailers: Readonly<Record<string, string>>
): AsyncGenerator<Uint8Array, void, undefined> {
  yield* body
  const error = trailers['x-stream-error'] ?? ''
  if (error !== '') throw new ClusterError('ERR_IPFS', error)
}

/** Parses a stream of JSON objects. @throws SyntaxError for anything else */
export async function* parseObjects<T>(body: AsyncIterable<Uint8Array>): AsyncGenerator<T, void, undefined> {
  const objects = new JsonObjects()
  for await (const chunk of body) for (const text of objects.push(chunk)) yield JSON.parse(text) as T
  objects.end()
}

/** Reads up to {@link MAX_SMALL_RESPONSE} bytes of a response. */
export async function readSmallText(body: AsyncIterable<Uint8Array>): Promise<string> {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of body) {
    chunks.push(chunk)
    size += chunk.length
    if (size > MAX_SMALL_RESPONSE) break
  }
  return Buffer.concat(chunks).toString('utf8', 0, MAX_SMALL_RESPONSE)
}

function credentialsOf(authorization: string | undefined): Credentials {
  return authorization === undefined ? {} : { authorization }
}

/** Kubo's CLI repeats its credentials in the option `api-auth`. */
function withoutApiAuth(target: string): string {
  return target.replace(/(?<=[?&])api-auth=[^&]*&?/g, '')
}

export function hasBody({ headers }: IncomingMessage): boolean {
  return headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0
}

/** Iterates over a request body. The caller must close the iterator if the node does not read the whole body. */
function readableBody(request: IncomingMessage): AsyncIterableIterator<Uint8Array> {
  return request.iterator({ destroyOnReturn: false }) as AsyncIterableIterator<Uint8Array>
}
