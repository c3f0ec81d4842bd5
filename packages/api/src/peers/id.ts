import type { Multiaddr, PeerId } from '../identifiers/peer.ts'

/** The IPFS node of a peer. */
export interface IpfsId {
  /** Empty if the node did not respond. */
  id: PeerId
  addresses: Multiaddr[] | null
  error: string
}

/** Identity and addresses of a peer, and the members that it sees. */
export interface Id {
  id: PeerId
  /** Listen addresses, each ending in `/p2p/<id>`. */
  addresses: Multiaddr[] | null
  /** Members of the cluster as this peer sees them, itself included. */
  clusterPeers: PeerId[] | null
  /** Known addresses of the other members. */
  clusterPeersAddresses: Multiaddr[] | null
  version: string
  /** Always empty, as in the Go release. */
  commit: string
  rpcProtocolVersion: string
  /** Why the peer did not respond; all other fields but `id` are empty then. */
  error: string
  ipfs: IpfsId
  peername: string
  /** Members that this peer does not trust, so that it ignores their changes; absent if unknown. */
  distrusts?: readonly PeerId[] | undefined
  /** Members that do not trust this peer, so that they refuse its calls; absent if unknown. */
  refusedBy?: readonly PeerId[] | undefined
}
