import { identityFromJson } from '@ipfs-cluster/config'
import { protocolHost } from '@ipfs-cluster/core/network'
import type { ProtocolHost } from '@ipfs-cluster/core/network'
import type { Logger } from '@ipfs-cluster/runtime'
import type { HttpApiInit } from './interface.ts'

/**
 * Creates the dedicated libp2p host of an API. As in the Go release, the host belongs to no private network, so clients
 * of the API do not need the cluster secret.
 *
 * @returns undefined if no dedicated host is configured
 * @throws ConfigError if ID and private key do not match
 */
export async function ownHost(init: HttpApiInit, log: Logger): Promise<ProtocolHost | undefined> {
  const { libp2pListenMultiaddress: listenMultiaddress = [], id = '', privateKey = '' } = init
  if (listenMultiaddress.length === 0) return undefined
  const identity = identityFromJson({ id, private_key: privateKey })
  return protocolHost({ privateKey: identity.privateKey, listenMultiaddress, log })
}
