/**
 * @packageDocumentation
 *
 * The transport for long-lived programs on Node, with a pool of connections.
 *
 * @example
 * const transport = undiciTransport({ endpoint: parseEndpoint('/ip4/127.0.0.1/tcp/9094') })
 */
import { Readable } from 'node:stream'
import * as nodeTls from 'node:tls'
import { USER_AGENT } from '@ipfs-cluster/api'
import { connector } from '@ipfs-cluster/runtime/dispatcher'
import { Agent, request as send } from 'undici'
import type { Dispatcher } from 'undici'
import { authority, originOf } from '../endpoint.ts'
import type { Endpoint } from '../endpoint.ts'
import { bodyFailed, requestFailed } from './failure.ts'
import { isRead, REQUEST_TIMEOUT } from './interface.ts'
import type { Transport, TransportRequest, TransportResponse } from './interface.ts'
import { followRedirects } from './redirect.ts'
import { withStallTimeout } from './stall.ts'
import { verification } from './socket/connect.ts'
import type { TlsTrust } from './socket/connect.ts'
import { SocketTransport } from './socket/transport.ts'

/** Options of {@link undiciTransport}. */
export interface UndiciTransportInit {
  readonly endpoint: Endpoint
  readonly tls?: TlsTrust
  /** Maximum number of open connections. Further requests wait for a free one. @default 16 */
  readonly connections?: number
}

const DEFAULT_CONNECTIONS = 16

/** Milliseconds for a connection. A failover waits this long for a peer that is down. */
const CONNECT_TIMEOUT = 10_000

/** A pool of connections to one endpoint: see {@link undiciTransport}. */
class UndiciTransport implements Transport {
  readonly origin: string
  readonly #endpoint: Endpoint
  readonly #url: string
  readonly #agent: Agent
  readonly #direct: Transport

  /** @param direct - sends each request on a new connection */
  constructor(init: UndiciTransportInit, direct: Transport) {
    const { endpoint, tls = {}, connections = DEFAULT_CONNECTIONS } = init
    this.#endpoint = endpoint
    this.#direct = direct
    this.origin = originOf(endpoint)
    this.#url = `${endpoint.scheme}://${authority(endpoint)}`
    const verified = endpoint.scheme === 'https' ? verification(nodeTls, tls) : {}
    const socketPath = endpoint.unixPath === undefined ? {} : { socketPath: endpoint.unixPath }
    const family = endpoint.family === undefined ? {} : { family: endpoint.family }
    // A live peer has no time limit: recovering a large pinset may take long.
    this.#agent = new Agent({
      connections,
      bodyTimeout: 0,
      headersTimeout: 0,
      connect: connector({ timeout: CONNECT_TIMEOUT, ...verified, ...socketPath, ...family })
    })
  }

  async request(request: TransportRequest): Promise<TransportResponse> {
    const answer = await this.#send(request)
    const canRepeat = request.body === undefined || isRead(request)
    if (answer.statusCode !== REQUEST_TIMEOUT || !canRepeat) return toResponse(answer, request.signal)
    answer.body.on('error', () => {}).destroy()
    return this.#direct.request(request)
  }

  async #send(request: TransportRequest): Promise<Dispatcher.ResponseData> {
    const { method, path, headers, body, signal } = request
    try {
      request.onSend?.()
      return await send(this.#url + path, {
        dispatcher: this.#agent,
        method,
        headers: { 'user-agent': USER_AGENT, ...headers },
        body: body === undefined ? null : Readable.from(body, { objectMode: false }),
        ...(signal === undefined ? {} : { signal })
      })
    } catch (error) {
      throw requestFailed(error, this.origin, this.#endpoint, request)
    }
  }

  async close(): Promise<void> {
    await this.#agent.close()
  }
}

export function undiciTransport(init: UndiciTransportInit): Transport {
  const { endpoint, tls = {} } = init
  const direct = (to: Endpoint): Transport => new SocketTransport({ endpoint: to, tls })
  // Probes bypass the pool, which slow requests can fill.
  const transport = withStallTimeout(new UndiciTransport(init, direct(endpoint)), direct(endpoint))
  return followRedirects(transport, endpoint, (other) => withStallTimeout(direct(other)))
}

function toResponse(answer: Dispatcher.ResponseData, signal: AbortSignal | undefined): TransportResponse {
  return {
    status: answer.statusCode,
    header: (name) => linesOf(answer.headers[name])?.join(', '),
    body: readBody(answer.body, signal),
    trailer: (name) => linesOf(answer.trailers[name]) ?? []
  }
}

async function* readBody(
  body: AsyncIterable<unknown>,
  signal: AbortSignal | undefined
): AsyncGenerator<Uint8Array, void, void> {
  try {
    for await (const chunk of body) yield chunk as Uint8Array
  } catch (error) {
    throw bodyFailed(error, signal)
  }
}

function linesOf(value: string | string[] | undefined): string[] | undefined {
  return typeof value === 'string' ? [value] : value
}
