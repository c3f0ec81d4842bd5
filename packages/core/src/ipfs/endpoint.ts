import { isIPv6 } from 'node:net'
import { ClusterError, parseMultiaddr } from '@ipfs-cluster/api'
import type { Multiaddr, MultiaddrPart } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { HttpProxy } from '@ipfs-cluster/runtime/proxy'

/** Address of a node's RPC API. */
export interface Endpoint {
  /** URL origin for undici. For a Unix socket, the host has no meaning. */
  origin: string
  /** Beginning of URLs in error messages; `http+unix://ipfs/api/v0` for a Unix socket, as in the Go release. */
  apiUrl: string
  /** Network and address for error messages, e.g. `tcp 127.0.0.1:5001`. */
  dial: string
  socketPath?: string
  /** IP version to which the host name is resolved; any if undefined. */
  family?: 4 | 6
}

const FAMILY: Readonly<Record<string, 4 | 6 | undefined>> = { ip4: 4, dns4: 4, ip6: 6, dns6: 6, dns: undefined }

/**
 * Parses `node_multiaddress`: an IP address or host name with a TCP port, or a Unix socket.
 *
 * @throws ClusterError `ERR_BAD_MULTIADDR` if the address has any other form
 *
 * @example
 * parseEndpoint('/dns4/ipfs/tcp/5001').origin // 'http://ipfs:5001'
 */
export function parseEndpoint(address: Multiaddr): Endpoint {
  const [host, port, ...rest] = partsOf(address)
  if (host?.protocol === 'unix') return unixEndpoint(host.value)
  const isPlain = rest.every(({ protocol }) => protocol === 'http')
  if (host === undefined || !(host.protocol in FAMILY) || port?.protocol !== 'tcp' || !isPlain) {
    const shapes = '/ip4/<address>/tcp/<port>, /dns4/<name>/tcp/<port> or /unix/<path>'
    throw new ClusterError('ERR_BAD_MULTIADDR', `error parsing ipfs_node_multiaddress: ${address} is not ${shapes}`)
  }
  const authority = `${isIPv6(host.value) ? `[${host.value}]` : host.value}:${port.value}`
  const family = FAMILY[host.protocol]
  return {
    origin: `http://${authority}`,
    apiUrl: `http://${authority}/api/v0`,
    dial: `tcp ${authority}`,
    ...(family === undefined ? {} : { family })
  }
}

/** Makes connection errors name the proxy, because that is the server that refuses a connection. */
export function behindProxy(endpoint: Endpoint, { url, variable }: HttpProxy): Endpoint {
  return { ...endpoint, dial: `tcp ${url.host} (the proxy in ${variable})` }
}

function unixEndpoint(socketPath: string): Endpoint {
  return { origin: 'http://ipfs', apiUrl: 'http+unix://ipfs/api/v0', dial: `unix ${socketPath}`, socketPath }
}

function partsOf(address: Multiaddr): MultiaddrPart[] {
  try {
    return parseMultiaddr(address)
  } catch (cause) {
    const message = `error parsing ipfs_node_multiaddress: ${messageOf(cause)}`
    throw new ClusterError('ERR_BAD_MULTIADDR', message, { cause })
  }
}
