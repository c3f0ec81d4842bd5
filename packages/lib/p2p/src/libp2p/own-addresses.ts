import type { IdentifyResult, Libp2pEvents, Listener, TypedEventTarget } from '@libp2p/interface'
import { isNetworkAddress } from '@libp2p/utils'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Components of libp2p that this service uses. */
export interface OwnAddressesComponents {
  addressManager: {
    addObservedAddr(address: Multiaddr): void
    confirmObservedAddr(address: Multiaddr, options?: { type?: 'transport' | 'observed'; ttl?: number }): void
  }
  transportManager: { getAddrs(): Multiaddr[] }
  events: TypedEventTarget<Libp2pEvents>
}

/** Addresses of a host. */
export interface OwnAddresses {
  /** The addresses on which the host listens, regardless of which are announced. */
  listening(): Multiaddr[]
}

/**
 * Confirms addresses of this peer without probing: its listen addresses, and the addresses at which another peer has
 * reached it. libp2p confirms public addresses only after unrelated peers have dialled them, which do not exist in a
 * private network. Go peers trust one observation too (docs/dev/spec/wire.md#13-transports-security-muxer).
 */
export function ownAddresses(): (components: OwnAddressesComponents) => OwnAddresses {
  return ({ addressManager, transportManager, events }) => {
    events.addEventListener('transport:listening', ({ detail: listener }: CustomEvent<Listener>) => {
      for (const address of listener.getAddrs()) {
        addressManager.confirmObservedAddr(address, { type: 'transport', ttl: Infinity })
      }
    })
    events.addEventListener('peer:identify', ({ detail }: CustomEvent<IdentifyResult>) => {
      const { observedAddr, connection } = detail
      // The source port of an outbound connection is temporary, so only inbound connections count.
      if (observedAddr === undefined || connection.direction !== 'inbound' || !connection.direct) return
      // libp2p throws on an address without a host, which the other side may send.
      if (!isNetworkAddress(observedAddr)) return
      addressManager.addObservedAddr(observedAddr)
      addressManager.confirmObservedAddr(observedAddr)
    })
    return { listening: () => transportManager.getAddrs() }
  }
}
