/**
 * @packageDocumentation
 *
 * Dispatchers of undici that follow the proxy variables. Its `EnvHttpProxyAgent` has other rules than Go: it sends
 * loopback requests to the proxy, and uses `HTTP_PROXY` for HTTPS.
 */
import { Agent, Pool, ProxyAgent, setGlobalDispatcher } from 'undici'
import type { Dispatcher } from 'undici'
import { proxyFor } from './proxy.ts'
import type { HttpProxy } from './proxy.ts'

/** Connections to one server. */
export type OriginPool = Pick<Pool, 'dispatch' | 'request' | 'destroy' | 'destroyed'>

/** Options of {@link openPool}. */
export interface PoolOptions extends Pick<Pool.Options, 'headersTimeout' | 'bodyTimeout' | 'allowH2'> {
  /** `timeout` is in milliseconds. A Unix socket is never reached through a proxy. */
  connect: { timeout: number; socketPath?: string; family?: 4 | 6 }
}

/**
 * Creates a pool for a server, which connects directly or through the proxy that the environment names for it.
 *
 * @throws ProxyError if the proxy variable is invalid
 */
export function openPool(origin: string, options: PoolOptions): { pool: OriginPool; proxy?: HttpProxy } {
  const { connect, ...rest } = options
  const proxy = connect.socketPath === undefined ? proxyFor(origin) : undefined
  if (proxy === undefined) return { pool: new Pool(origin, options) }
  const agent = new ProxyAgent({
    ...optionsOf(proxy),
    connectTimeout: connect.timeout,
    factory: (server, own) => new Pool(server, { ...own, ...rest })
  })
  const withOrigin = agent.compose((dispatch) => (request, handler) => dispatch({ ...request, origin }, handler))
  // A composed dispatcher has all members of the agent, which its type omits.
  return { pool: withOrigin as ProxyAgent & OriginPool, proxy }
}

/** Replaces the global dispatcher. See `useProxyEnvironment`. */
export function setGlobalProxy(): void {
  const agents = new Map<string, ProxyAgent>()
  const throughProxy: Dispatcher.DispatcherComposeInterceptor = (direct) => (request, handler) => {
    const proxy = proxyFor(request.origin ?? '')
    if (proxy === undefined) return direct(request, handler)
    // Proxies do not forward the upgrade to a WebSocket, so it needs a tunnel even without TLS.
    const proxyTunnel = Boolean(request.upgrade)
    const key = `${proxy.variable} ${proxyTunnel}`
    const agent = agents.get(key) ?? new ProxyAgent({ ...optionsOf(proxy), proxyTunnel })
    agents.set(key, agent)
    return agent.dispatch(request, handler)
  }
  setGlobalDispatcher(new Agent().compose(throughProxy))
}

function optionsOf({ url, authorization }: HttpProxy): ProxyAgent.Options {
  return { uri: url.origin, ...(authorization !== undefined && { token: authorization }) }
}
