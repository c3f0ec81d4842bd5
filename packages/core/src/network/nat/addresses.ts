import { getNetConfig, isNetworkAddress, isPrivate } from '@libp2p/utils'
import type { Multiaddr } from '@multiformats/multiaddr'
import { isRelayed } from '../addresses/listen-addresses.ts'

/** The IP address at the start of a multiaddress if it is a public one; undefined for a DNS name. */
export function publicIp(address: Multiaddr | undefined): string | undefined {
  if (address === undefined || !isNetworkAddress(address) || isPrivate(address)) return undefined
  const { type, host } = getNetConfig(address)
  return type === 'ip4' || type === 'ip6' ? host : undefined
}

/**
 * Removes relay addresses that no other peer can use. A relay lists its loopback and LAN addresses too, and if one of
 * them equals an address of this peer, libp2p applies the NAT mapping of this peer to it.
 *
 * @param addresses - all addresses of this peer
 */
export function withoutUnusableRelays(addresses: readonly Multiaddr[]): Multiaddr[] {
  const socketOf = (address: Multiaddr): string => address.toString().replace(/\/p2p\/.*/, '')
  const own = new Set(addresses.filter((address) => !isRelayed(address.toString())).map(socketOf))
  return addresses.filter(
    (address) => !isRelayed(address.toString()) || (!isPrivate(address) && !own.has(socketOf(address)))
  )
}
