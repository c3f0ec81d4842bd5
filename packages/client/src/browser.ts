/**
 * @packageDocumentation
 *
 * The client for browsers, over `fetch`. The peer must allow the page's origin (`cors_allowed_origins`).
 *
 * @example
 * const client = browserClient({ host: '/dns4/cluster.example.org/tcp/9094/https', auth: { token } })
 * for await (const info of client.statusAll()) show(info)
 */
import type { ClusterClient, ClusterClientInit } from './client.ts'
import { clusterClient } from './index.ts'
import { endpointOf, parseEndpoint } from './endpoint.ts'
import { fetchTransport } from './transport/fetch.ts'
import type { FetchTransportInit } from './transport/fetch.ts'

export { fetchTransport } from './transport/fetch.ts'

/** Options of {@link browserClient}. */
export interface BrowserClientInit extends ClusterClientInit {
  /** Multiaddress of the REST API of a peer, or its URL, which has a path behind some reverse proxies. */
  readonly host: string | URL
  /** @default `fetch` of the browser */
  readonly fetch?: typeof fetch
}

/** @throws ClusterError `ERR_BAD_MULTIADDR` if `host` is not a valid address */
export function browserClient(init: BrowserClientInit): ClusterClient {
  const { host, fetch, ...rest } = init
  return clusterClient(rest)({ transport: fetchTransport({ ...placeOf(host), ...(fetch && { fetch }) }) })
}

function placeOf(host: string | URL): Pick<FetchTransportInit, 'endpoint' | 'basePath'> {
  if (typeof host === 'string') return { endpoint: parseEndpoint(host) }
  return { endpoint: endpointOf(host), basePath: host.pathname.replace(/\/+$/, '') }
}
