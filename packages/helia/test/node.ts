import { identify } from '@libp2p/identify'
import { tcp } from '@libp2p/tcp'
import { createHelia } from 'helia'
import type { Blockstore } from 'interface-blockstore'
import type { Datastore } from 'interface-datastore'
import type { HeliaNode } from '../src/index.ts'

/** Starts a Helia node that uses only Bitswap on the loopback interface. */
export async function startHelia(blockstore: Blockstore, datastore: Datastore): Promise<HeliaNode> {
  const libp2p = {
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    peerDiscovery: [],
    services: { identify: identify() }
  }
  return createHelia({ blockstore, datastore, libp2p, http: { delegatedRouters: [], recursiveGateways: [] } }).start()
}
