/**
 * @packageDocumentation
 *
 * Allocates pins to peers. A peer can be allocated pins if it has published every metric of `allocateBy`, and none of
 * them has expired. These peers are ranked by their metrics. The rules match the Go release v1.1.6,
 * except that the replicas that stay count toward their groups.
 *
 * @example
 * const allocator = metricsAllocator({ allocateBy: ['tag:group', 'freespace'] })({ metrics })
 * const peers = await allocator.allocate({ pin })
 * const { peers: verdicts } = await allocator.explain({ pin })
 * for (const verdict of verdicts) console.log(verdictText(verdict))
 */
import type { AllocatorComponents, AllocatorInit } from './interface.ts'
import { MetricsAllocator } from './metrics-allocator.ts'

export type { AllocationExplanation, Candidacy, Obstacle, PeerVerdict } from './explain.ts'
export { obstacleOf, verdictReason, verdictText } from './explain.ts'
export type { AllocationRequest, Allocator, AllocatorComponents, AllocatorInit, AllocatorOptions } from './interface.ts'
export type { MetricsAllocator } from './metrics-allocator.ts'
export type { PinSizes } from './pin-sizes.ts'
export { estimatedSize, knownSize, replicaSize } from './pin-sizes.ts'
export type { PluginAllocatorComponents, PluginAllocatorInit } from './plugin.ts'
export { pluginAllocator } from './plugin.ts'
export type { Placement, PlacementInput } from './place.ts'
export { isShortage, orNone, placePin } from './place.ts'
export type { MeasuredPeer } from './rank.ts'
export { rankPeers } from './rank.ts'
export type { FreeSpace, Reserved } from './free-space.ts'
export { SpaceGuard } from './space-guard.ts'
export type { GroupsOf } from './spread.ts'
export { NO_GROUPS, Spread } from './spread.ts'
export type { StorageTrust } from './storage-trust.ts'
export { storageTrust, withChosenPeers } from './storage-trust.ts'

/** Creates the default allocator. */
export function metricsAllocator(init: AllocatorInit = {}): (components: AllocatorComponents) => MetricsAllocator {
  return (components) => new MetricsAllocator(components, init)
}
