import { ClusterError } from '@ipfs-cluster/api'
import type { Multiaddr } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import { tcpAddress } from '@ipfs-cluster/p2p/multiaddr'

const SUPPORTED = 'use /tcp/PORT or /tcp/PORT/ws'

/**
 * Selects the addresses that a host can listen on, TCP and WebSocket, and logs the others.
 *
 * @throws ClusterError `ERR_LISTEN` if all addresses are unsupported
 */
export function servableAddresses(addresses: readonly Multiaddr[], log: Logger): Multiaddr[] {
  const servable = addresses.filter((address) =>
    ['', 'ws', 'p2p', 'ws/p2p'].includes(tcpAddress(address)?.suffix ?? 'none')
  )
  const skipped = addresses.filter((address) => !servable.includes(address))
  if (servable.length === 0 && skipped.length > 0) {
    throw new ClusterError('ERR_LISTEN', `cannot listen on ${skipped.join(', ')}: unsupported transport; ${SUPPORTED}`)
  }
  for (const address of skipped) {
    // The default configuration includes a draft QUIC address, which the Go release skips as well.
    log[address.endsWith('/quic') ? 'debug' : 'warn'](
      `not listening on ${address}: unsupported transport; ${SUPPORTED}`
    )
  }
  return [...new Set(servable)].filter((address) => !isCovered(address, servable))
}

/** True if a wildcard address has the same port. The Go release binds both, with `SO_REUSEPORT`. */
function isCovered(address: Multiaddr, all: readonly Multiaddr[]): boolean {
  const wildcard = address.replace(/^\/ip4\/[^/]+/, '/ip4/0.0.0.0').replace(/^\/ip6\/[^/]+/, '/ip6/::')
  return wildcard !== address && tcpAddress(address)?.port !== 0 && all.includes(wildcard)
}

/** True if the address leads through a relay. */
export function isRelayed(address: Multiaddr): boolean {
  return address.includes('/p2p-circuit')
}

/** The error for an address that cannot be listened on. */
export function listenFailure(cause: unknown, address: Multiaddr): ClusterError {
  const reason = LISTEN_CAUSES.find(([pattern]) => pattern.test(messageOf(cause)))?.[1] ?? messageOf(cause)
  return new ClusterError('ERR_LISTEN', `cannot listen on ${address}: ${reason}`, { cause })
}

const LISTEN_CAUSES: readonly [RegExp, string][] = [
  [/EADDRINUSE/, 'bind: address already in use'],
  [/EADDRNOTAVAIL/, 'bind: cannot assign requested address'],
  [/EAFNOSUPPORT/, 'socket: address family not supported by protocol'],
  [/EACCES/, 'bind: permission denied']
]
