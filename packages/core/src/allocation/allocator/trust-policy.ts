import type { PeerId } from '@ipfs-cluster/api'
import { ClusterError } from '@ipfs-cluster/api'
import type { Obstacle } from './explain.ts'
import type { AllocatorComponents, AllocatorInit } from './interface.ts'

/** Returns the reason why a peer must not be allocated pins because of its trust; undefined if it is eligible. */
export type TrustPolicy = (peer: PeerId) => Obstacle | undefined

/**
 * Returns the configured policy, if there is one.
 *
 * @throws ClusterError `ERR_MISSING_COMPONENT` without `isTrusted`, `ERR_CONFIG` if both settings are enabled
 */
export function trustPolicy(init: AllocatorInit, { isTrusted }: AllocatorComponents): TrustPolicy | undefined {
  const { pinOnlyOnTrustedPeers = false, pinOnlyOnUntrustedPeers = false } = init
  if (!pinOnlyOnTrustedPeers && !pinOnlyOnUntrustedPeers) return undefined
  if (pinOnlyOnTrustedPeers && pinOnlyOnUntrustedPeers) {
    throw new ClusterError(
      'ERR_CONFIG',
      'cluster.pin_only_on_trusted_peers and pin_only_on_untrusted_peers cannot both be true'
    )
  }
  if (isTrusted === undefined) {
    throw new ClusterError(
      'ERR_MISSING_COMPONENT',
      'an allocator with a trust policy requires the "isTrusted" component'
    )
  }
  const reason = pinOnlyOnTrustedPeers ? 'untrusted' : 'trusted'
  return (peer) => (isTrusted(peer) === pinOnlyOnTrustedPeers ? undefined : { reason })
}
