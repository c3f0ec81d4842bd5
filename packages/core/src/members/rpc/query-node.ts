import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { readNetwork } from '../metrics.ts'
import type { PingValue } from '../metrics.ts'
import { EXTENSIONS } from './extensions.ts'
import type { Extensions } from './remote-member.ts'

/**
 * Requests the network of the IPFS node of a peer. It is unknown for a Go peer.
 *
 * @returns undefined for an earlier version, which lacks the method
 */
export async function queryNode(
  { rpc, offeredBy }: Extensions,
  peer: PeerId,
  options: AbortOptions
): Promise<Pick<PingValue, 'ipfsNetwork'> | undefined> {
  if (!(await offeredBy(peer, options))) return { ipfsNetwork: undefined }
  try {
    return { ipfsNetwork: readNetwork(await rpc.call(peer, EXTENSIONS.IPFSConnector.Network, {}, options)) }
  } catch (err) {
    // A peer of another cluster refuses the call with the same code.
    if (err instanceof ClusterError && err.code === 'ERR_RPC_SERVER' && err.message.includes("can't find method"))
      return undefined
    throw err
  }
}
