/**
 * @packageDocumentation
 *
 * IPFS connector that stores the content of a cluster peer in a Helia node. Create the node with a
 * {@link ClusterBlockstore}, and pass {@link heliaConnector} to `createPeer` as `overrides.ipfs`.
 */
import type { IpfsConnector, IpfsHttpComponents } from '@ipfs-cluster/core/ipfs'
import { HeliaConnector } from './connector.ts'
import type { HeliaConnectorInit, HeliaNode } from './interface.ts'

export { ClusterBlockstore } from './cluster-blockstore.ts'
export type * from './interface.ts'

/**
 * Creates a connector to a Helia node. The connector never starts or stops the node.
 *
 * Its methods throw ClusterError `ERR_IPFS_UNAVAILABLE` while the node is stopped, `ERR_IPFS_TIMEOUT` on timeout,
 * `ERR_CONFIG` if the node does not use `init.blockstore`, and `ERR_IPFS` for other failures.
 */
export function heliaConnector(
  helia: HeliaNode,
  init: HeliaConnectorInit
): (components?: IpfsHttpComponents) => IpfsConnector {
  return (components = {}) => new HeliaConnector(helia, components, init)
}
