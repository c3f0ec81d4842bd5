/**
 * @packageDocumentation
 *
 * The libp2p host of a peer: private network, peer discovery, connections and pubsub, compatible with peers of the Go
 * release v1.1.6.
 *
 * @example
 * const net = network({ secret, listenMultiaddress: ['/ip4/0.0.0.0/tcp/9096'] })({ privateKey, logger })
 * await startAll([net])
 * net.pubsub.topic('monitor.metrics').subscribe(({ from, data }) => console.log(from, data.length))
 * const peer = await net.connect('/ip4/10.0.0.2/tcp/9096/p2p/12D3KooW...')
 * const stream = await net.open(peer, '/ipfscluster/1.0/rpc')
 */
import type { HostNetwork, NetworkComponents, NetworkInit, ProtocolHost, ProtocolHostInit } from './interface.ts'
import { Libp2pNetwork } from './network.ts'

export type { ByteStream } from '@ipfs-cluster/p2p'
export type * from './interface.ts'
export { resolveHost } from './addresses/address-discovery.ts'
export { messageId } from './message-id.ts'
export { formatPeerstore, parsePeerstore, splitPeer } from './addresses/peerstore-file.ts'
export type { KnownPeer } from './addresses/peerstore-file.ts'
export type { Pubsub, PubsubMessage, Topic, TopicOptions } from './pubsub/interface.ts'

/** Creates the network of a peer. */
export function network(init: NetworkInit = {}): (components: NetworkComponents) => HostNetwork {
  return (components) => new Libp2pNetwork(components, init)
}

/** Creates a libp2p host in addition to the network of the peer. Loads libp2p on demand. */
export async function protocolHost(init: ProtocolHostInit): Promise<ProtocolHost> {
  const { Libp2pProtocolHost } = await import('./protocol-host.ts')
  return new Libp2pProtocolHost(init)
}
export { trustsAll } from './trust.ts'
