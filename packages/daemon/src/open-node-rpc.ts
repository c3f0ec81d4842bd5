import { isLocalAddress } from '@ipfs-cluster/api'
import type { ServiceConfig } from '@ipfs-cluster/config'
import type { Logger } from '@ipfs-cluster/runtime'

/** Logs a warning if other machines can reach the RPC API of the embedded node without credentials. */
export function warnOfOpenNodeRpc({ ipfsNode, ipfsConnector }: ServiceConfig, log: Logger): void {
  if (ipfsConnector.ipfshttp.authSecret !== '') return
  if (ipfsNode?.enabled !== true || isLocalAddress(ipfsNode.apiMultiaddress)) return
  log.warn(
    `the RPC API of the embedded IPFS node listens at ${ipfsNode.apiMultiaddress} without authentication: anyone who ` +
      'can connect can delete its content. Set ipfs_node.api_multiaddress to a loopback address'
  )
}
