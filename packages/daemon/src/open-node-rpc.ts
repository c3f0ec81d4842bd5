import { isLocalAddress } from '@ipfs-cluster/api'
import type { ServiceConfig } from '@ipfs-cluster/config'
import type { Logger } from '@ipfs-cluster/runtime'

/** Logs a warning if other machines can reach the RPC API of the embedded node, which has no authentication. */
export function warnOfOpenNodeRpc({ ipfsNode }: Pick<ServiceConfig, 'ipfsNode'>, log: Logger): void {
  if (ipfsNode?.enabled !== true || isLocalAddress(ipfsNode.apiMultiaddress)) return
  log.warn(
    `the RPC API of the embedded IPFS node listens at ${ipfsNode.apiMultiaddress} without authentication: anyone who ` +
      'can connect can delete its content. Set ipfs_node.api_multiaddress to a loopback address'
  )
}
