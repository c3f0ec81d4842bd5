import { clusterClient, endpointOf } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { socketTransport } from '@ipfs-cluster/client/socket'
import type { Peer } from './peer.ts'

/** Creates a client of the REST API of a peer. */
export function clientOf(peer: Peer, token?: string): ClusterClient {
  const transport = socketTransport({ endpoint: endpointOf(new URL(peer.rest)) })
  return clusterClient(token === undefined ? {} : { auth: { token } })({ transport })
}
