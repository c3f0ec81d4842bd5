/**
 * @packageDocumentation
 *
 * Dispatchers of undici that race the addresses of a host, send a `User-Agent`, and follow the proxy variables. Its
 * `EnvHttpProxyAgent` has other rules than Go: it sends loopback requests to the proxy, and uses `HTTP_PROXY` for HTTPS.
 */
import { isIP } from 'node:net'
import { USER_AGENT } from '@ipfs-cluster/api'
import { Agent, buildConnector, errors, Pool, ProxyAgent, setGlobalDispatcher } from 'undici'
import type { Dispatcher } from 'undici'
import { withDeadline } from '../concurrency/signals.ts'
import { isTimeout } from '../dead-peer-detection.ts'
import { CONNECT_TIMEOUT, dial } from './dial.ts'
import { proxyFor } from './proxy.ts'
import type { HttpProxy } from './proxy.ts'

/** Connections to one server. */
export type OriginPool = Pick<Pool, 'dispatch' | 'request' | 'destroy' | 'destroyed'>

/** Options of {@link connector}, and those of `tls.connect`. */
export type ConnectOptions = buildConnector.BuildOptions & { timeout?: number; family?: 4 | 6 }

/** Options of {@link openPool}. */
export interface PoolOptions extends Pick<Pool.Options, 'headersTimeout' | 'bodyTimeout' | 'allowH2'> {
  /** `timeout` is in milliseconds. A Unix socket is never reached through a proxy. */
  connect: { timeout: number; socketPath?: string; family?: 4 | 6 }
}

/** Milliseconds of idle time before the first TCP keep-alive probe, as in undici's own connector. */
const KEEP_ALIVE_DELAY = 60_000

/** The option `connect` of undici, which races the addresses of a host name. */
export function connector(options: ConnectOptions = {}): buildConnector.connector {
  const { timeout = CONNECT_TIMEOUT, family, socketPath } = options
  const builtIn = buildConnector({ ...options, timeout })
  return (target, callback) => {
    const { hostname: host, protocol } = target
    if (socketPath != null || isIP(host) !== 0) return builtIn(target, callback)
    const port = Number(target.port) || (protocol === 'https:' ? 443 : 80)
    withDeadline(timeout, undefined, (signal) => dial({ host, port, family }, signal))
      .then((socket) => {
        socket.setKeepAlive(true, KEEP_ALIVE_DELAY)
        if (protocol === 'https:') builtIn({ ...target, httpSocket: socket }, callback)
        else callback(null, socket)
      })
      .catch((error: Error) => {
        const message = `Connect Timeout Error (attempted address: ${host}:${port}, timeout: ${timeout}ms)`
        callback(isTimeout(error) ? new errors.ConnectTimeoutError(message) : error, null)
      })
  }
}

/**
 * Creates a pool for a server, which connects directly or through the proxy that the environment names for it.
 *
 * @throws ProxyError if the proxy variable is invalid
 */
export function openPool(origin: string, options: PoolOptions): { pool: OriginPool; proxy?: HttpProxy } {
  const { connect, ...rest } = options
  const proxy = connect.socketPath === undefined ? proxyFor(origin) : undefined
  // A composed dispatcher has all members of the original one, which its type omits.
  if (proxy === undefined) {
    const pool = new Pool(origin, { ...rest, connect: connector({ ...connect, allowH2: rest.allowH2 ?? true }) })
    return { pool: pool.compose(withUserAgent) as Pool }
  }
  const withOrigin: Interceptor = (dispatch) => (request, handler) => dispatch({ ...request, origin }, handler)
  const agent = proxyAgent(proxy, { timeout: connect.timeout, pool: rest })
  return { pool: agent.compose(withOrigin, withUserAgent) as ProxyAgent & OriginPool, proxy }
}

/**
 * Replaces the dispatcher of `fetch`, `WebSocket` and undici's `request` in the whole process, which includes the
 * requests of libraries.
 */
export function installDispatcher(): void {
  const agents = new Map<string, ProxyAgent>()
  const throughProxy: Interceptor = (direct) => (request, handler) => {
    const proxy = proxyFor(request.origin ?? '')
    if (proxy === undefined) return direct(request, handler)
    // Proxies do not forward the upgrade to a WebSocket, so it needs a tunnel even without TLS.
    const proxyTunnel = Boolean(request.upgrade)
    const key = `${proxy.variable} ${proxyTunnel}`
    const agent = agents.get(key) ?? proxyAgent(proxy, { proxyTunnel })
    agents.set(key, agent)
    return agent.dispatch(request, handler)
  }
  // The agent passes `allowH2: false` only to a connector that it builds itself, and a WebSocket can require it.
  const factory = (origin: string | URL, own: Pool.Options): Pool =>
    new Pool(origin, { ...own, connect: connector({ allowH2: own.allowH2 ?? true }) })
  setGlobalDispatcher(new Agent({ factory }).compose(throughProxy, withUserAgent))
}

type Interceptor = Dispatcher.DispatcherComposeInterceptor

/** Web firewalls refuse a request without `User-Agent`. Only `fetch` and `WebSocket` have a default. */
const withUserAgent: Interceptor = (dispatch) => (request, handler) => {
  const given = request.headers ?? {}
  const isFlat = Array.isArray(given)
  const names = isFlat ? given.filter((_, index) => index % 2 === 0) : Object.keys(given)
  if (names.some((name) => name.toLowerCase() === 'user-agent')) return dispatch(request, handler)
  const headers = isFlat ? [...given, 'user-agent', USER_AGENT] : { ...given, 'user-agent': USER_AGENT }
  return dispatch({ ...request, headers }, handler)
}

function proxyAgent(
  { url, authorization }: HttpProxy,
  {
    timeout = CONNECT_TIMEOUT,
    proxyTunnel = false,
    pool
  }: { timeout?: number; proxyTunnel?: boolean; pool?: Pool.Options }
): ProxyAgent {
  const connect = connector({ timeout })
  return new ProxyAgent({
    uri: url.origin,
    ...(authorization !== undefined && { token: authorization }),
    proxyTunnel,
    connectTimeout: timeout,
    // This pool opens the tunnels.
    clientFactory: (server, own) => new Pool(server, { ...own, connect }).compose(withUserAgent),
    // A pool for the proxy sends plain requests. Any other one uses a tunnel.
    factory: (server, own) =>
      new Pool(server, { ...own, ...pool, ...(new URL(server).origin === url.origin && { connect }) })
  })
}
