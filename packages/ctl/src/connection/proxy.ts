import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { authority, endpointOf } from '@ipfs-cluster/client'
import type { Endpoint, Transport } from '@ipfs-cluster/client'
import { socketTransport } from '@ipfs-cluster/client/socket'
import type { ProxyServer, SocketTransportInit } from '@ipfs-cluster/client/socket'
import { proxyFor } from '@ipfs-cluster/runtime/proxy'

type Env = Io['env']

/**
 * Proxy for a server, from `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY`.
 *
 * @throws ExitError for an unsupported proxy
 */
export function proxyServerFor(endpoint: Endpoint, env: Env): ProxyServer | undefined {
  const url = URL.parse(`${endpoint.scheme}://${authority(endpoint)}`)
  // A link-local address with a zone has no URL, and no proxy could reach it.
  if (endpoint.unixPath !== undefined || url === null) return undefined
  // An exception can name the address of a host instead of its name.
  const { addresses: [address] = [], ...unresolved } = endpoint
  if (address !== undefined && proxyServerFor({ ...unresolved, host: address }, env) === undefined) return undefined
  try {
    const proxy = proxyFor(url, env)
    return proxy && { endpoint: endpointOf(proxy.url), authorization: proxy.authorization }
  } catch (error) {
    throw ExitError.during('creating API client', error)
  }
}

/**
 * Opens a transport that follows the proxy variables, also after a redirect.
 *
 * @throws ExitError for an unsupported proxy
 */
export function openTransport(
  endpoint: Endpoint,
  env: Env,
  init: Pick<SocketTransportInit, 'tls' | 'isPeer'>
): Transport {
  return socketTransport({ ...init, endpoint, proxy: (target) => proxyServerFor(target, env) })
}
