import { networkInterfaces } from 'node:os'
import { multiaddrValue, parseMultiaddr } from '@ipfs-cluster/api'
import type { Multiaddr } from '@ipfs-cluster/api'
import { resolveHost } from '@ipfs-cluster/core/network'

/**
 * True if an address leads to this machine and to a port of this peer. DNS names that cannot be resolved count as other
 * machines.
 *
 * @param listen - listen addresses of this peer
 */
export async function isOwnAddress(address: Multiaddr, listen: readonly Multiaddr[]): Promise<boolean> {
  const ports = new Set(listen.map(portOf))
  if (!ports.has(portOf(address))) return false
  const hosts = new Set(Object.values(networkInterfaces()).flatMap((found = []) => found.map((each) => each.address)))
  const resolved = await resolveHost(address).catch(() => [])
  return resolved.some((each) => {
    const [, , host = ''] = each.split('/')
    // Debian resolves the host name to 127.0.1.1, so all of 127.0.0.0/8 counts as this machine.
    return hosts.has(host) || host.startsWith('127.')
  })
}

function portOf(address: Multiaddr): string | undefined {
  return multiaddrValue(parseMultiaddr(address), 'tcp')
}
