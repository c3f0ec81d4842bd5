import { parseMultiaddr } from '@ipfs-cluster/api'
import type { Multiaddr } from '@ipfs-cluster/api'
import { lazyTransport, withWebSocketErrors } from '@ipfs-cluster/p2p/libp2p'
import type { Transport } from '@libp2p/interface'
import type { WebSocketsComponents } from '@libp2p/websockets'
import { multiaddr } from '@multiformats/multiaddr'

type Factory = (components: WebSocketsComponents) => Transport

const PROTOCOLS = new Set(['tls', 'sni', 'ws', 'wss', 'p2p'])

/** True for a direct WebSocket address. */
export function isWebSocket(address: Multiaddr): boolean {
  const [, tcp, ...rest] = parseMultiaddr(address).map(({ protocol }) => protocol)
  const isSocket = rest.includes('ws') || rest.includes('wss')
  return tcp === 'tcp' && isSocket && rest.every((protocol) => PROTOCOLS.has(protocol))
}

/**
 * WebSocket transport. Few peers use it, so its library is loaded at startup only for peers that listen on it, and
 * otherwise at the first dial.
 */
export async function webSocketTransport(listen: readonly Multiaddr[]): Promise<Factory> {
  return lazyTransport({
    name: '@libp2p/websockets',
    listen: listen.map((address) => multiaddr(address)),
    matches: (address) => isWebSocket(address.toString()),
    load: async () => withWebSocketErrors((await import('@libp2p/websockets')).webSockets())
  })
}
