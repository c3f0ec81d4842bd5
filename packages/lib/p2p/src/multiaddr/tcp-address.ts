import { lookup } from 'node:dns/promises'
import { parseMultiaddr } from '@ipfs-cluster/api'
import type { Multiaddr } from '@ipfs-cluster/api'

const FAMILIES: Readonly<Record<string, 0 | 4 | 6>> = { ip4: 4, dns4: 4, ip6: 6, dns6: 6, dns: 0 }

/** Host and port of a multiaddress. */
export interface TcpAddress {
  /** A name or an IP address, with `%zone` for `/ip6zone`. */
  readonly host: string
  readonly port: number
  /** IP version; 0 for any. */
  readonly family: 0 | 4 | 6
  /** Protocols after the port, such as `tls/ws`; empty if there are none. */
  readonly suffix: string
}

/**
 * Parses a multiaddress that begins with a host and a TCP port.
 *
 * @returns undefined for any other address
 * @throws ClusterError `ERR_BAD_MULTIADDR` if the address is malformed
 */
export function tcpAddress(address: Multiaddr): TcpAddress | undefined {
  const parts = parseMultiaddr(address)
  const zone = parts[0]?.protocol === 'ip6zone' ? `%${parts[0].value}` : ''
  const [host, port, ...rest] = zone === '' ? parts : parts.slice(1)
  const family = FAMILIES[host?.protocol ?? '']
  if (host === undefined || family === undefined || port?.protocol !== 'tcp') return undefined
  return {
    host: host.value + zone,
    port: Number(port.value),
    family,
    suffix: rest.map(({ protocol }) => protocol).join('/')
  }
}

/** Like {@link tcpAddress}, but allows only `/http` after the port: `/https` must not yield a server without TLS. */
export function httpAddress(address: Multiaddr): TcpAddress | undefined {
  const tcp = tcpAddress(address)
  return tcp?.suffix === '' || tcp?.suffix === 'http' ? tcp : undefined
}

/**
 * Options for `server.listen` that bind like Go: a name resolves within its IP version, preferring IPv4, and an IPv6
 * address leaves the IPv4 port free.
 *
 * @throws the system error if the name does not resolve
 */
export async function bindOptions({
  host,
  port,
  family
}: TcpAddress): Promise<{ host: string; port: number; ipv6Only: boolean }> {
  const { address } = await lookup(host, { family, order: 'ipv4first' })
  return { host: address, port, ipv6Only: family === 6 }
}
