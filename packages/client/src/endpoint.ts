import { ClusterError, multiaddrValue, parseMultiaddr } from '@ipfs-cluster/api'

/** Address of an HTTP API. */
export interface Endpoint {
  readonly scheme: 'http' | 'https'
  /** Name or IP address, without brackets; `restapi` for a Unix socket. */
  readonly host: string
  /** TCP port, if the address specifies one. @default 80 or 443, depending on the scheme */
  readonly port?: number
  /** Absolute path of a Unix socket, used in place of host and port. */
  readonly unixPath?: string
  /** The only address family that a DNS name may resolve to. */
  readonly family?: 4 | 6
  /** IP addresses of the name in order of preference, for the socket transport. @default looked up for each connection */
  readonly addresses?: readonly string[]
  /** True if `host` is a DNS name. */
  readonly isName: boolean
}

/** Options of {@link parseEndpoint}. */
export interface EndpointOptions {
  /** Use TLS even if the address has no `/https` or `/tls`. @default false */
  readonly tls?: boolean
}

const NAME_FAMILY = { dns: undefined, dns4: 4, dns6: 6 } as const

/** True for a libp2p address, which contains a peer ID or a `/dnsaddr` name. */
export function isPeerAddress(address: string): boolean {
  return parseMultiaddr(address).some(({ protocol }) => ['p2p', 'ipfs', 'dnsaddr'].includes(protocol))
}

/**
 * Parses the multiaddress of an HTTP API: `/ip4/127.0.0.1/tcp/9094`, `/dns4/example.org/tcp/443/https`,
 * `/unix/run/api.sock`.
 *
 * @throws ClusterError `ERR_BAD_MULTIADDR` if the text is not an HTTP multiaddress
 */
export function parseEndpoint(address: string, options: EndpointOptions = {}): Endpoint {
  const parts = parseMultiaddr(address)
  const secure = options.tls === true || parts.some(({ protocol }) => ['https', 'tls', 'wss'].includes(protocol))
  const scheme = secure ? 'https' : 'http'
  const [first] = parts
  if (first === undefined) throw unreachableBy(address)
  if (first.protocol === 'unix') return { scheme, host: 'restapi', unixPath: first.value, isName: false }
  if (multiaddrValue(parts, 'udp') !== undefined)
    throw new ClusterError('ERR_BAD_MULTIADDR', `${address} is not an HTTP API address: use /tcp instead of /udp`)
  const port = multiaddrValue(parts, 'tcp')
  const at = port === undefined ? {} : { port: Number(port) }
  if (first.protocol === 'ip4' || first.protocol === 'ip6') return { scheme, host: first.value, ...at, isName: false }
  if (!(first.protocol in NAME_FAMILY)) throw unreachableBy(address)
  const family = NAME_FAMILY[first.protocol as keyof typeof NAME_FAMILY]
  return { scheme, host: first.value, ...at, isName: true, ...(family === undefined ? {} : { family }) }
}

/** The endpoint of an `http:` or `https:` URL. */
export function endpointOf({ protocol, hostname, port }: URL): Endpoint {
  const host = hostname.replace(/^\[|\]$/g, '')
  return {
    scheme: protocol === 'https:' ? 'https' : 'http',
    host,
    ...(port !== '' && { port: Number(port) }),
    isName: !host.includes(':') && !/^[\d.]+$/.test(host)
  }
}

/** The multiaddress of an endpoint with host and port. */
export function multiaddrOf(endpoint: Endpoint): string {
  const { scheme, host, isName } = endpoint
  const ipProtocol = host.includes(':') ? 'ip6' : 'ip4'
  const protocol = isName ? 'dns' : ipProtocol
  return `/${protocol}/${host}/tcp/${portOrDefault(endpoint)}${scheme === 'https' ? '/https' : ''}`
}

/** Host and port, for the Host header and for messages. */
export function authority(endpoint: Endpoint): string {
  const host = endpoint.host.includes(':') ? `[${endpoint.host}]` : endpoint.host
  return endpoint.port === undefined ? host : `${host}:${endpoint.port}`
}

/** Scheme and authority, in the form of the Go release's messages. */
export function originOf(endpoint: Endpoint): string {
  return `${endpoint.scheme}${endpoint.unixPath === undefined ? '' : '+unix'}://${authority(endpoint)}`
}

/** The port of an endpoint, or the default port of its scheme. */
export function portOrDefault(endpoint: Endpoint): number {
  return endpoint.port ?? (endpoint.scheme === 'https' ? 443 : 80)
}

function unreachableBy(address: string): ClusterError {
  return new ClusterError(
    'ERR_BAD_MULTIADDR',
    `${address} is not an HTTP API address: use /ip4, /ip6, /dns, /dns4, /dns6 or /unix`
  )
}
