import type { Multiaddr } from '@ipfs-cluster/api'
import { AddressListener } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import type { Libp2p } from '@libp2p/interface'
import type { Listening } from './listening.ts'

/**
 * Starts a libp2p host and listens on its addresses. The host is stopped again if that fails.
 *
 * @returns the listener, which has to be stopped before the host
 * @throws ClusterError `ERR_LISTEN` if an address cannot be bound
 */
export async function startHost(
  libp2p: Libp2p<{ listening: Listening }>,
  addresses: readonly Multiaddr[],
  log: Logger
): Promise<AddressListener> {
  const listen = (address: Multiaddr): Promise<void> => libp2p.services.listening.listen(address)
  const listener = new AddressListener({ addresses, listen, log })
  try {
    await libp2p.start()
    await listener.start()
  } catch (err) {
    await Promise.resolve(libp2p.stop()).catch(() => {})
    throw err
  }
  return listener
}
