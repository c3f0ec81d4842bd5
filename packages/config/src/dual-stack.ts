import type { Multiaddr } from '@ipfs-cluster/api'

/**
 * Adds the IPv6 wildcard for each TCP port on the IPv4 wildcard. A peer skips that address on a machine without IPv6,
 * so the result does not depend on the machine.
 */
export function withIpv6(addresses: readonly Multiaddr[]): Multiaddr[] {
  const added = addresses.map((address) => address.replace(/^\/ip4\/0\.0\.0\.0\/tcp\//, '/ip6/::/tcp/'))
  return [...new Set([...addresses, ...added])]
}
