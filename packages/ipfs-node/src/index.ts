/**
 * @packageDocumentation
 *
 * An IPFS node with the RPC API of Kubo and a read-only gateway, to run beside a cluster peer or alone. Clients of
 * Kubo, such as `kubo-rpc-client` and `ipfs --api`, work with it.
 *
 * @example
 * ```ts
 * import { ipfsNode } from '@ipfs-cluster/ipfs-node'
 *
 * const node = await ipfsNode({
 *   repo: '/tmp/ipfs-example',
 *   profile: 'offline',
 *   api: '/ip4/127.0.0.1/tcp/0',
 *   gateway: '/ip4/127.0.0.1/tcp/0'
 * })
 * console.log(node.apiMultiaddr) // /ip4/127.0.0.1/tcp/38447
 * await node.stop()
 * ```
 */
import type { IpfsNode, IpfsNodeInit } from './interface.ts'
import { Node } from './node.ts'

export type * from './interface.ts'
export { BUCKET_FORMAT } from './bucket/format.ts'
export { StartError } from './errors.ts'
export type { AnnounceStrategy, NodeConfig, Profile } from './repo/config.ts'
export { REPO_FORMAT } from './repo/format.ts'

/**
 * Starts a node.
 *
 * @throws StartError if an address or the repo is in use, the configuration is invalid, or the storage is in a newer
 *   format
 */
export async function ipfsNode(init: IpfsNodeInit): Promise<IpfsNode> {
  return Node.start(init)
}
