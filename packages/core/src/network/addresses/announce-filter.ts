import { BlockList } from 'node:net'
import { multiaddrValue, parseMultiaddr } from '@ipfs-cluster/api'
import type { Multiaddr } from '@ipfs-cluster/api'

/**
 * Selects the addresses that this peer announces (docs/dev/spec/wire.md#13-transports-security-muxer).
 *
 * @param denied - whole addresses, or masks such as `/ip4/10.0.0.0/ipcidr/8`, which exclude all addresses of a network
 * @returns a predicate for addresses without their `/p2p/` part
 */
export function announceFilter(denied: readonly Multiaddr[]): (address: Multiaddr) => boolean {
  const exact = new Set<string>()
  // The families need separate lists. In a shared list, an IPv6 network such as ::/3 would also match all IPv4
  // addresses, by their mapped form.
  const networks = { ipv4: new BlockList(), ipv6: new BlockList() }
  for (const address of denied) {
    if (!addMask(networks, address)) exact.add(address)
  }
  return (address) => {
    if (exact.has(address)) return false
    const host = hostOf(address)
    return host === undefined || !networks[host.family].check(host.value, host.family)
  }
}

function addMask(networks: Record<'ipv4' | 'ipv6', BlockList>, address: Multiaddr): boolean {
  const prefix = multiaddrValue(parseMultiaddr(address), 'ipcidr')
  const host = hostOf(address)
  if (prefix === undefined || host === undefined) return false
  networks[host.family].addSubnet(host.value, Number(prefix), host.family)
  return true
}

function hostOf(address: Multiaddr): { value: string; family: 'ipv4' | 'ipv6' } | undefined {
  const [first] = parseMultiaddr(address)
  if (first?.protocol === 'ip4') return { value: first.value, family: 'ipv4' }
  return first?.protocol === 'ip6' ? { value: first.value, family: 'ipv6' } : undefined
}
