/**
 * @packageDocumentation
 *
 * Connector to the IPFS node of a peer: pins, blocks, addresses. It uses the RPC API of Kubo, which the embedded node
 * supports as well.
 *
 * @example
 * const ipfs = ipfsHttp({ nodeMultiaddress: '/ip4/127.0.0.1/tcp/5001' })({})
 * await ipfs.ready({ signal: AbortSignal.timeout(10_000) })
 * console.log((await ipfs.id()).id)
 * for await (const pins of ipfs.pins(['recursive'])) {
 *   for (const { cid, status } of pins) console.log(CID.decode(cid).toString(), status)
 * }
 * await ipfs.stop?.()
 */
import { IpfsHttp } from './ipfs-http.ts'
import type { IpfsConnector, IpfsHttpComponents, IpfsHttpInit } from './interface.ts'

export { Capacity } from './watch/capacity.ts'
export { NodeWatch } from './watch/node-watch.ts'
export { Refusals, RefusedCidError } from './rpc/refusals.ts'
export { overrideConnector } from './watch/override.ts'
export type { NodeAvailability, NodePinning, NodeState } from './watch/node-state.ts'
export { KUBO_SYNC_STEP } from './disk/datastore-spec.ts'
export { IPFS_HTTP_DEFAULTS } from './defaults.ts'
export { behindProxy, parseEndpoint } from './endpoint.ts'
export type { Endpoint } from './endpoint.ts'
export { IpfsContent } from './ipfs-content.ts'
export { JsonObjects } from './json-objects.ts'
export {
  connectReason,
  isNodeUnreachable,
  isOutOfSpace,
  isUnknownCommand,
  KuboError,
  UNPIN_DISABLED
} from './kubo-error.ts'
export { damageOf, isMissingBlock, readFailureOf } from './read-failure.ts'
export type { BlockDamage } from './read-failure.ts'
export { isPinnedAs } from './pin-status.ts'
export type * from './interface.ts'

/**
 * Creates a connector that uses the RPC API of Kubo.
 *
 * @throws ClusterError `ERR_BAD_MULTIADDR`, when called with the components
 */
export function ipfsHttp(init: IpfsHttpInit = {}): (components: IpfsHttpComponents) => IpfsConnector {
  return (components) => new IpfsHttp(components, init)
}
