/**
 * @packageDocumentation
 *
 * Agents for libraries that use `node:http`. They race the addresses of a host or of its proxy.
 */
import { once } from 'node:events'
import { Agent as HttpAgent, request } from 'node:http'
import type { IncomingMessage, RequestOptions } from 'node:http'
import { Agent as HttpsAgent } from 'node:https'
import type { AgentOptions } from 'node:https'
import { isIPv6 } from 'node:net'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { USER_AGENT } from '@ipfs-cluster/api'
import { withDeadline } from '../concurrency/signals.ts'
import { isTimeout } from '../dead-peer-detection.ts'
import { CONNECT_TIMEOUT, dial } from './dial.ts'
import type { HttpProxy } from './proxy.ts'

type Callback = (error: Error | null, connection: Duplex) => void

/**
 * Creates an agent for `http:` or `https:`.
 *
 * @param proxy - receives all requests; see `proxyFor`
 */
export function nodeAgent(protocol: string, proxy: HttpProxy | undefined, options: AgentOptions): HttpAgent {
  return protocol === 'https:' ? new SecureAgent(proxy, options) : new PlainAgent(proxy, options)
}

class PlainAgent extends HttpAgent {
  readonly #proxy: HttpProxy | undefined

  constructor(proxy: HttpProxy | undefined, options: AgentOptions) {
    // With `proxyEnv`, Node writes each request in the form for a proxy. Its own rules for NO_PROXY differ from ours.
    super({ ...options, ...(proxy && { proxyEnv: { HTTP_PROXY: proxy.url.href } }) })
    this.#proxy = proxy
  }

  override createConnection(options: RequestOptions, callback: Callback): undefined {
    connectFor(callback, (signal) => dial(addressOf(this.#proxy, options), signal))
  }
}

class SecureAgent extends HttpsAgent {
  readonly #proxy: HttpProxy | undefined

  constructor(proxy: HttpProxy | undefined, options: AgentOptions) {
    super(options)
    this.#proxy = proxy
  }

  override createConnection(options: RequestOptions, callback: Callback): undefined {
    connectFor(callback, async (signal) => {
      const socket = await dial(addressOf(this.#proxy, options), signal)
      try {
        if (this.#proxy !== undefined) await openTunnel(socket, this.#proxy, options, signal)
        // Without a proxy of its own, the base class returns the TLS socket at once.
        return super.createConnection({ ...options, socket } as RequestOptions) as Duplex
      } catch (error) {
        socket.destroy()
        throw error
      }
    })
  }
}

function connectFor(callback: Callback, connect: (signal: AbortSignal) => Promise<Duplex>): void {
  // The type of the callback wrongly requires a connection beside an error.
  const fail = callback as (error: Error) => void
  withDeadline(CONNECT_TIMEOUT, undefined, connect).then(
    (connection) => callback(null, connection),
    (error: Error) =>
      fail(isTimeout(error) ? Object.assign(new Error('connection timed out'), { code: 'ETIMEDOUT' }) : error)
  )
}

function addressOf(proxy: HttpProxy | undefined, { host, port }: RequestOptions): { host: string; port: number } {
  if (proxy === undefined) return { host: host ?? 'localhost', port: Number(port) }
  return { host: proxy.url.hostname.replace(/^\[|\]$/g, ''), port: Number(proxy.url.port || 80) }
}

async function openTunnel(socket: Socket, proxy: HttpProxy, to: RequestOptions, signal: AbortSignal): Promise<void> {
  const host = to.host ?? ''
  const path = `${isIPv6(host) ? `[${host}]` : host}:${to.port ?? 443}`
  const headers = {
    host: path,
    connection: 'keep-alive',
    'user-agent': USER_AGENT,
    ...(proxy.authorization !== undefined && { 'proxy-authorization': proxy.authorization })
  }
  const sent = request({ method: 'CONNECT', path, headers, signal, createConnection: () => socket }).end()
  const [{ statusCode = 0 }] = (await once(sent, 'connect')) as [IncomingMessage]
  if (statusCode === 200) return
  const message = `the proxy ${proxy.url.host} responded with ${statusCode}`
  throw Object.assign(new Error(message), { code: 'ERR_PROXY_TUNNEL' })
}
