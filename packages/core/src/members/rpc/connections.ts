import type { PeerId } from '@ipfs-cluster/api'
import { EXTENSION_PROTOCOL, persistentNetwork, rpcClient } from '@ipfs-cluster/gorpc'
import type { RpcClient, RpcClientInit, RpcNetwork } from '@ipfs-cluster/gorpc'
import type { ComponentLogger, Metrics, Tracer } from '@ipfs-cluster/runtime'
import type { PrivateKey } from '@libp2p/interface'
import { network } from '../../network/index.ts'
import type { Network, NetworkComponents, NetworkInit } from '../../network/index.ts'
import { measuredClient } from '../../network/rpc/measured-calls.ts'
import { MAX_UNTRUSTED_REPLY, MAX_UNTRUSTED_STREAM } from '../defaults.ts'
import type { ClusterNetwork } from '../member.ts'
import { offersExtensions } from './offers-extensions.ts'
import { RemoteMember } from './remote-member.ts'
import type { Extensions } from './remote-member.ts'

/** Settings for the connections to other peers. */
export interface ConnectionsInit extends NetworkInit {
  privateKey: PrivateKey
  /** Part of the pubsub topics, `consensus.crdt.cluster_name`. */
  clusterName: string
}

export interface ConnectionsComponents {
  logger: ComponentLogger
  metrics?: Metrics | undefined
  peerId: PeerId
  /** True for peers that are exempt from the limits for untrusted peers. */
  isTrusted: (peer: PeerId) => boolean
  /** Number of pins in the pinset of this peer, which bounds the listings of untrusted peers. */
  pinCount: () => Promise<number>
  /** If absent, calls do not propagate their trace context to other peers. */
  tracer?: Tracer | undefined
  /** The name that the calls of the extension protocol carry. Undefined with Raft, which has its own membership. */
  cluster?: string | undefined
}

/** Connections to the other peers. */
export interface Connections {
  readonly network: Network
  /** See {@link ConnectionsComponents.cluster}. */
  readonly cluster: string | undefined
  /** The network for RPC clients and servers. */
  readonly rpcNetwork: RpcNetwork
  readonly rpc: RpcClient
  readonly extensions: Extensions
  readonly members: ClusterNetwork
}

/** Creates the connections. `network` has to be started. */
export function openConnections(
  init: ConnectionsInit,
  { logger, metrics, peerId, tracer, isTrusted, pinCount, cluster }: ConnectionsComponents,
  createNetwork: (components: NetworkComponents) => Network = network(init)
): Connections {
  const net = createNetwork({ privateKey: init.privateKey, logger, metrics, isTrusted })
  const rpcNetwork = persistentNetwork({
    network: net,
    supports: (peer, protocol) => net.supports(peer, protocol),
    connectionId: (peer) => net.connectionId(peer)
  })
  const components = { peerId, network: rpcNetwork, tracer }
  const client = (limits: RpcClientInit): RpcClient => measuredClient(rpcClient(limits)(components), metrics)
  const rpc = client({})
  const extensions: Extensions = {
    rpc: client({ protocol: EXTENSION_PROTOCOL, cluster }),
    offeredBy: (peer, options) => offersExtensions({ network: net, rpc }, peer, options)
  }
  const maxStreamBytes = async (): Promise<number> =>
    MAX_UNTRUSTED_STREAM.base + MAX_UNTRUSTED_STREAM.perPin * (await pinCount())
  const limited = {
    rpc: client({ maxReplyBytes: MAX_UNTRUSTED_REPLY.single, maxStreamBytes }),
    extensions: {
      ...extensions,
      rpc: client({ protocol: EXTENSION_PROTOCOL, cluster, maxReplyBytes: MAX_UNTRUSTED_REPLY.batch, maxStreamBytes })
    }
  }
  const suspects = new Set<PeerId>()
  return {
    network: net,
    cluster,
    rpcNetwork,
    rpc,
    extensions,
    members: {
      member: (peer, isTrusted = true) =>
        isTrusted
          ? new RemoteMember(rpc, peer, extensions, suspects)
          : new RemoteMember(limited.rpc, peer, limited.extensions, suspects),
      addresses: () => net.addresses(),
      addressesOf: (peers) => net.addressesOf(peers),
      isConnected: (peer) => net.connectionId(peer) !== undefined,
      duplicates: () => net.duplicates?.() ?? [],
      isIsolated: () => net.isIsolated?.() === true,
      bandwidthByProtocol: () => net.bandwidthByProtocol()
    }
  }
}
