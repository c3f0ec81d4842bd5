import { createServer } from 'node:net'
import { multiaddrValue, parseMultiaddr } from '@ipfs-cluster/api'
import type { Multiaddr as AddressText } from '@ipfs-cluster/api'
import { multiaddr } from '@multiformats/multiaddr'
import type { Multiaddr } from '@multiformats/multiaddr'
import { listenFailure } from './listen-addresses.ts'

/** Components of libp2p that this service uses. */
export interface ListeningComponents {
  transportManager: { listen(addresses: Multiaddr[]): Promise<void> }
}

/** Listens on addresses one by one: given several, libp2p does not report which of them failed. */
export interface Listening {
  /** @throws ClusterError `ERR_LISTEN` */
  listen(address: AddressText): Promise<void>
}

export function listening(): (components: ListeningComponents) => Listening {
  return ({ transportManager }) => ({
    async listen(address) {
      try {
        await checkAvailable(address)
        await transportManager.listen([multiaddr(address)])
      } catch (err) {
        throw listenFailure(err, address)
      }
    }
  })
}

/** libp2p keeps a listener that has failed, so availability is checked first. */
async function checkAvailable(address: AddressText): Promise<void> {
  const parts = parseMultiaddr(address)
  const server = createServer()
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject)
    server.listen({ host: parts[0]?.value, port: Number(multiaddrValue(parts, 'tcp')) }, resolve)
  })
  await new Promise((resolve) => server.close(resolve))
}
