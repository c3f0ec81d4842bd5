import { ClusterError, VERSION } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { EXTENSION_PROTOCOL, RPC_PROTOCOL } from '@ipfs-cluster/gorpc'
import type { RpcClient } from '@ipfs-cluster/gorpc'
import { messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { Network } from '../../network/index.ts'
import { SERVICES } from '../../network/rpc/services.ts'
import { MEMBER_TIMEOUT } from '../defaults.ts'

/** The prefix of every version of the extension protocol. */
const ANY_EXTENSIONS = EXTENSION_PROTOCOL.replace(/[^/]+$/, '')

interface Components {
  network: Pick<Network, 'protocolsOf' | 'supports' | 'connectionId' | 'open'>
  rpc: Pick<RpcClient, 'call'>
}

/**
 * Selects the protocol for a call. A stored role could be outdated, and the replies of the Go protocol carry less
 * information.
 *
 * A starting peer serves RPC before identify has announced that, so a missing announcement is not evidence, and the
 * peer is asked instead. A peer serves the extensions before and after the RPC of the Go release.
 *
 * @throws ClusterError if the peer has to be asked, and does not serve RPC
 */
export async function offersExtensions(
  { network, rpc }: Components,
  peer: PeerId,
  options: AbortOptions
): Promise<boolean> {
  const protocols = await network.protocolsOf(peer, options)
  if (protocols.includes(EXTENSION_PROTOCOL)) return true
  // The protocol of the Go release would skip the checks that only our peers make.
  if (protocols.some((each) => each.startsWith(ANY_EXTENSIONS)))
    throw new ClusterError(
      'ERR_NOT_SUPPORTED',
      `the peer no longer serves ${EXTENSION_PROTOCOL}, which version ${VERSION} needs. Upgrade this peer`
    )
  const isConnected = network.connectionId(peer) !== undefined
  if (isConnected ? network.supports(peer, RPC_PROTOCOL) : protocols.includes(RPC_PROTOCOL))
    return network.supports(peer, EXTENSION_PROTOCOL)
  return withDeadline(MEMBER_TIMEOUT, options.signal, async (signal) => {
    await rpc.call(peer, SERVICES.Cluster.Version, {}, { signal })
    try {
      await (await network.open(peer, EXTENSION_PROTOCOL, { signal })).close()
      return true
    } catch (err) {
      if (messageOf(err).includes('protocols not supported')) return false
      throw err
    }
  })
}
