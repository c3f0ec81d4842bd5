import { transportSymbol } from '@libp2p/interface'
import type { Transport, Upgrader } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import { raceAddresses } from '@ipfs-cluster/runtime/dial'

const NAME_PROTOCOLS = new Set(['dns', 'dns4', 'dns6'])

/** Makes `@libp2p/tcp` race the addresses of a host name. The library leaves a name to `net.connect`. */
export function withAddressRace<Components>(
  create: (components: Components) => Transport
): (components: Components) => Transport {
  return (components) => {
    const transport = create(components)
    return {
      [transportSymbol]: true,
      [Symbol.toStringTag]: transport[Symbol.toStringTag],
      dial: (address, options) => dial(transport, address, options),
      dialFilter: (addresses) => transport.dialFilter(addresses),
      listenFilter: (addresses) => transport.listenFilter(addresses),
      createListener: (options) => transport.createListener(options)
    }
  }
}

function dial(
  transport: Transport,
  ...[address, options]: Parameters<Transport['dial']>
): ReturnType<Transport['dial']> {
  const [first, ...rest] = address.getComponents()
  if (first?.value === undefined || !NAME_PROTOCOLS.has(first.name)) return transport.dial(address, options)
  // Like the library, this resolves `/dns4` to both IP versions. The Helm chart relies on that in a cluster without IPv4.
  return raceAddresses({ host: first.value }, options.signal, async (ip, { signal, onConnect }) => {
    const upgrader: Pick<Upgrader, 'upgradeOutbound'> = {
      upgradeOutbound: (connection, upgrade) => {
        onConnect()
        // Peers save the address of a connection, and a name outlasts its IP addresses.
        connection.remoteAddr = address
        return options.upgrader.upgradeOutbound(connection, upgrade)
      }
    }
    const resolved = multiaddr(`/${ip.includes(':') ? 'ip6' : 'ip4'}/${ip}`).encapsulate(multiaddr(rest))
    return transport.dial(resolved, { ...options, signal, upgrader: upgrader as Upgrader })
  })
}
