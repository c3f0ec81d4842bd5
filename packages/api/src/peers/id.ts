import type { PeerId } from '../identifiers/peer.ts'
import { absentable, list, nullable, text } from '../json/codec.ts'
import { multiaddr, peerId } from '../json/kinds.ts'
import { field, optional, readOnly, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** The IPFS node of a peer. */
export interface IpfsId extends Infer<typeof IpfsId> {}
export const IpfsId = struct('IPFSID', {
  /** Peer ID of the IPFS node. Empty if the node did not respond. */
  id: optional('id', peerId),
  /** Multiaddresses of the IPFS node. */
  addresses: field('addresses', nullable(list(multiaddr))),
  /** Error message if the operation failed. */
  error: field('error', text)
})

/** Identity and addresses of a peer, and its view of the cluster membership. */
export interface Id extends Infer<typeof Id> {}
export const Id = struct('ID', {
  /** ID of the peer. */
  id: field('id', peerId),
  /** Listen addresses, each ending in `/p2p/<id>`. */
  addresses: field('addresses', nullable(list(multiaddr))),
  /** IDs of the cluster members that this peer sees, including its own ID. */
  clusterPeers: field('cluster_peers', nullable(list(peerId))),
  /** Known addresses of the other members. */
  clusterPeersAddresses: field('cluster_peers_addresses', nullable(list(multiaddr))),
  /** Version of the peer. */
  version: field('version', text),
  /** Always empty, as in the Go release. */
  commit: field('commit', text),
  /** ID of the libp2p protocol that the peer uses for RPC. */
  rpcProtocolVersion: field('rpc_protocol_version', text),
  /** Reason why the peer did not respond. If set, all other fields except `id` are empty. */
  error: field('error', text),
  /** The IPFS node of the peer. */
  ipfs: field('ipfs', IpfsId),
  /** Name of the peer. */
  peername: field('peername', text),
  // The following fields are sent only between peers, so that clients of the Go release get no unexpected keys.
  /** Members whose changes this peer ignores because it does not trust them. Omitted if unknown. */
  distrusts: readOnly('distrusts', absentable<readonly PeerId[]>(list(peerId))),
  /** Members that reject calls from this peer because they do not trust it. Omitted if unknown. */
  refusedBy: readOnly('refused_by', absentable<readonly PeerId[]>(list(peerId)))
})
