import type { Socket } from 'node:net'
import { authority, originOf } from '../../endpoint.ts'
import type { Endpoint } from '../../endpoint.ts'
import { requestFailed } from '../failure.ts'
import { isRead, REQUEST_TIMEOUT } from '../interface.ts'
import type { Transport, TransportRequest, TransportResponse } from '../interface.ts'
import { exchange } from './exchange.ts'
import { connect, secure } from './connect.ts'
import type { TlsTrust } from './connect.ts'
import type { IdlePool } from './idle-pool.ts'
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

/** Sends each request on a connection of its own, or a read on an idle one. See {@link socketTransport}. */
export class SocketTransport implements Transport {
  readonly origin: string
  readonly connectsFirst = true
  readonly #endpoint: Endpoint
  readonly #trust: TlsTrust
  readonly #proxy: ProxyServer | undefined
  readonly #pool: IdlePool | undefined

  /** @param pool - keeps the connections of reads for this transport alone. Without it, no connection is reused */
  constructor(init: SocketTransportInit, pool?: IdlePool) {
    this.#pool = pool
    this.#endpoint = init.endpoint
    this.#trust = init.tls ?? {}
    this.#proxy = init.proxy?.(init.endpoint)
    // As in the Go release, messages name the address, which tells the peers behind one name apart.
    this.origin = originOf({ ...init.endpoint, host: init.endpoint.addresses?.[0] ?? init.endpoint.host })
  }

  async request(request: TransportRequest): Promise<TransportResponse> {
    const proxy = this.#proxy
    // If a reused connection fails, it is unknown whether the server has received the request. Only a read can then be
    // repeated, so a change always gets a new connection.
    const pool = isRead(request) ? this.#pool : undefined
    const isPlainProxy = proxy !== undefined && this.#endpoint.scheme === 'http'
    const sent = isPlainProxy ? viaProxy(request, this.#endpoint, proxy) : request
    const sendOn = (connection: Socket): Promise<TransportResponse> => {
      const sentAt = Date.now()
      return exchange(connection, sent, authority(this.#endpoint), pool && (() => pool.release(connection, sentAt)))
    }
    try {
      request.signal?.throwIfAborted()
      const idle = pool?.take()
      const response = idle && (await sendOn(idle).catch(() => undefined))
      if (response !== undefined) {
        if (response.status !== REQUEST_TIMEOUT) return response
        idle?.destroy()
      }
      // The body stays unread until the connection is open, so that a failover can still send it to another peer.
      return await sendOn(await this.#open(request.signal))
    } catch (error) {
      // Connection errors concern the proxy, TLS errors the server.
      const dialled = { ...(proxy?.endpoint ?? this.#endpoint), scheme: this.#endpoint.scheme }
      throw requestFailed(error, this.origin, dialled, request)
    }
  }

  async close(): Promise<void> {
    this.#pool?.clear()
  }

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
