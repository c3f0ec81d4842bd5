import type { PeerId } from '../identifiers/peer.ts'
import { absentable, list, nullable, text } from '../json/codec.ts'
import { multiaddr, peerId } from '../json/kinds.ts'
import { field, optional, readOnly, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** The IPFS node of a peer. */
export interface IpfsId extends Infer<typeof IpfsId> {}
export const IpfsId = struct('IPFSID', {
  /** Empty if the node did not respond. */
  id: optional('id', peerId),
  addresses: field('addresses', nullable(list(multiaddr))),
  error: field('error', text)
})

/** Identity and addresses of a peer, and the members that it sees. */
export interface Id extends Infer<typeof Id> {}
export const Id = struct('ID', {
  id: field('id', peerId),
  /** Listen addresses, each ending in `/p2p/<id>`. */
  addresses: field('addresses', nullable(list(multiaddr))),
  /** Members of the cluster as this peer sees them, itself included. */
  clusterPeers: field('cluster_peers', nullable(list(peerId))),
  /** Known addresses of the other members. */
  clusterPeersAddresses: field('cluster_peers_addresses', nullable(list(multiaddr))),
  version: field('version', text),
  /** Always empty, as in the Go release. */
  commit: field('commit', text),
  rpcProtocolVersion: field('rpc_protocol_version', text),
  /** Why the peer did not respond; all other fields but `id` are empty then. */
  error: field('error', text),
  ipfs: field('ipfs', IpfsId),
  peername: field('peername', text),
  // Sent between peers only: clients of the Go release get the keys that they know.
  /** Members that this peer does not trust, so that it ignores their changes; absent if unknown. */
  distrusts: readOnly('distrusts', absentable<readonly PeerId[]>(list(peerId))),
  /** Members that do not trust this peer, so that they refuse its calls; absent if unknown. */
  refusedBy: readOnly('refused_by', absentable<readonly PeerId[]>(list(peerId)))
})
