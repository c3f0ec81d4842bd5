import { isLoopback, parseMultiaddr } from '@ipfs-cluster/api'
import type { Multiaddr } from '@ipfs-cluster/api'
import { endpointOf } from '@ipfs-cluster/client'

/** Peers dial only this many origins of a pin. */
const MAX_ORIGINS = 10

/** Maximum number of origins per node. Every pin stores its origins, and a node can have dozens of addresses. */
const MAX_PER_NODE = 4

const MAX_CANDIDATES = 256
const PRIVATE_HOST = /^(10\.|192\.168\.|172\.(1[6-9]|2\d|3[01])\.|169\.254\.|f[cde][\da-f]{2}:)/

/** Selects the addresses that peers can most likely dial from an unverified list, the best one first. */
export function usableAddresses(addresses: unknown, source: URL): Multiaddr[] {
  if (!Array.isArray(addresses)) return []
  const { host } = endpointOf(source)
  const ranked = addresses
    .slice(0, MAX_CANDIDATES)
    .filter((address) => typeof address === 'string')
    .map((address) => ({ address, rank: rankOf(address, host) }))
    .filter(({ rank }) => rank < Infinity)
    .sort((a, b) => a.rank - b.rank)
    .map(({ address }) => address)
  return originsOf([...Map.groupBy(ranked, (address) => address.split('/').at(-1)).values()])
}

/** Picks the addresses of nodes round-robin, so that the origins cover as many nodes as possible. */
export function originsOf(nodes: readonly (readonly Multiaddr[])[]): Multiaddr[] {
  const turns = Array.from({ length: MAX_PER_NODE }, (_, turn) => nodes.flatMap((addresses) => addresses[turn] ?? []))
  return [...new Set(turns.flat())].slice(0, MAX_ORIGINS)
}

/** Ranks an address. Lower is better, and `Infinity` means unusable. */
function rankOf(address: string, sourceHost: string): number {
  let parts
  try {
    parts = parseMultiaddr(address)
  } catch {
    return Infinity
  }
  if (parts.at(-1)?.protocol !== 'p2p') return Infinity
  const host = parts[0]?.value ?? ''
  // Every IPFS node supports plain TCP, so those addresses are preferred.
  const transport = parts.length === 3 && parts[1]?.protocol === 'tcp' ? 0 : 2.5
  if (isLoopback(host)) return isLoopback(sourceHost) ? transport + 3 : Infinity
  if (host === sourceHost) return transport
  return transport + (PRIVATE_HOST.test(host) ? 2 : 1)
}
