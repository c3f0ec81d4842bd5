import { createServer } from 'node:net'
import type { ListenOptions } from 'node:net'
import type { Multiaddr as AddressText } from '@ipfs-cluster/api'
import { bindOptions, tcpAddress } from '@ipfs-cluster/p2p/multiaddr'
import { multiaddr } from '@multiformats/multiaddr'
import type { Multiaddr } from '@multiformats/multiaddr'
import { listenFailure } from './addresses/listen-addresses.ts'

/** Components of libp2p that this service uses. */
export interface ListeningComponents {
  transportManager: { listen(addresses: Multiaddr[]): Promise<void> }
}

/** Listens on addresses one by one: given several, libp2p does not report which of them failed. */
export interface Listening {
  /** @throws ClusterError `ERR_LISTEN` if the address cannot be bound */
  listen(address: AddressText): Promise<void>
}

export function listening(): (components: ListeningComponents) => Listening {
  return ({ transportManager }) => ({
    async listen(address) {
      try {
        const tcp = tcpAddress(address)
        if (tcp === undefined) throw new Error('it has no TCP port')
        const options = await bindOptions(tcp)
        await checkAvailable(options)
        // libp2p would resolve a name without regard to its IP version, so it gets the resolved address.
        const ip = `/${options.host.includes(':') ? 'ip6' : 'ip4'}/${options.host}`
        await transportManager.listen([
          multiaddr(address.replace(/^\/dns[46]?\/[^/]+/, ip).replace(/\/p2p\/[^/]+$/, ''))
        ])
      } catch (err) {
        throw listenFailure(err, address)
      }
    }
  })
}

/** libp2p keeps a listener that has failed, so availability is checked first. */
async function checkAvailable(options: ListenOptions): Promise<void> {
  const server = createServer()
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject)
    server.listen(options, resolve)
  })
  await new Promise((resolve) => server.close(resolve))
}
