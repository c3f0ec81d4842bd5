import type { Socket } from 'node:net'
import { authority, originOf } from '../../endpoint.ts'
import type { Endpoint } from '../../endpoint.ts'
import { requestFailed } from '../failure.ts'
import type { Transport, TransportRequest, TransportResponse } from '../interface.ts'
import { exchange } from './exchange.ts'
import { connect, secure } from './connect.ts'
import type { TlsTrust } from './connect.ts'
import { openTunnel, viaProxy } from './proxy.ts'
import type { ProxyServer } from './proxy.ts'

/** Options of {@link socketTransport}. */
export interface SocketTransportInit {
  readonly endpoint: Endpoint
  readonly tls?: TlsTrust
  /** Chooses the proxy for the endpoint, and for each target of a redirect. @default direct connections */
  readonly proxy?: (endpoint: Endpoint) => ProxyServer | undefined
  /**
   * Set to false if the server is not a cluster peer, to disable liveness probes and the stall timeout. @default true
   */
  readonly isPeer?: boolean
}

/** Opens one connection per request. See {@link socketTransport}. */
export class SocketTransport implements Transport {
  readonly origin: string
  readonly #endpoint: Endpoint
  readonly #trust: TlsTrust
  readonly #proxy: ProxyServer | undefined

  constructor(init: SocketTransportInit) {
    this.#endpoint = init.endpoint
    this.#trust = init.tls ?? {}
    this.#proxy = init.proxy?.(init.endpoint)
    this.origin = originOf(init.endpoint)
  }

  async request(request: TransportRequest): Promise<TransportResponse> {
    const proxy = this.#proxy
    try {
      // The body stays unread until the connection is open, so that a failover can still send it to another peer.
      const connection = await this.#open(request.signal)
      const isPlainProxy = proxy !== undefined && this.#endpoint.scheme === 'http'
      const sent = isPlainProxy ? viaProxy(request, this.#endpoint, proxy) : request
      return await exchange(connection, sent, authority(this.#endpoint))
    } catch (error) {
      // Connection errors concern the proxy, TLS errors the server.
      const dialled = { ...(proxy?.endpoint ?? this.#endpoint), scheme: this.#endpoint.scheme }
      throw requestFailed(error, this.origin, dialled, request)
    }
  }

  /** Does nothing: no connection outlives its request. */
  async close(): Promise<void> {}

  async #open(signal: AbortSignal | undefined): Promise<Socket> {
    const proxy = this.#proxy
    if (proxy === undefined) return connect(this.#endpoint, this.#trust, signal)
    if (this.#endpoint.scheme === 'http') return connect(proxy.endpoint, this.#trust, signal)
    const outer = await connect(proxy.endpoint, this.#trust, signal)
    try {
      await openTunnel(outer, this.#endpoint, proxy, signal)
      return await secure(outer, this.#endpoint, this.#trust, signal)
    } catch (error) {
      outer.destroy()
      throw error
    }
  }
}
