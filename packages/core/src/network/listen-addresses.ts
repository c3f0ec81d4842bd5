import { ClusterError, parseMultiaddr } from '@ipfs-cluster/api'
import type { Multiaddr } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/utils'

/** True if this peer can listen on the address or dial it: TCP, or WebSocket over TCP. */
export function isServable(address: Multiaddr): boolean {
  const protocols = parseMultiaddr(address).map(({ protocol }) => protocol)
  return protocols[1] === 'tcp' && protocols.slice(2).every((protocol) => protocol === 'ws' || protocol === 'p2p')
}

/** True if the address leads through a relay. */
export function isRelayed(address: Multiaddr): boolean {
  return address.includes('/p2p-circuit')
}

/** The error for an address that cannot be listened on. */
export function listenFailure(cause: unknown, address: Multiaddr): unknown {
  const reason = LISTEN_CAUSES.find(([pattern]) => pattern.test(messageOf(cause)))?.[1]
  if (reason === undefined) return cause
  return new ClusterError('ERR_LISTEN', `cannot listen on ${address}: ${reason}`, { cause })
}

const LISTEN_CAUSES: readonly [RegExp, string][] = [
  [/EADDRINUSE/, 'bind: address already in use'],
  [/EADDRNOTAVAIL/, 'bind: cannot assign requested address'],
  [/EAFNOSUPPORT/, 'socket: address family not supported by protocol'],
  [/EACCES/, 'bind: permission denied']
]
