import { DEGRADED, plainReason, replicasOf as countedReplicasOf, UNCOUNTED, verdictOf } from '@ipfs-cluster/api'
import type { CountedPinInfo, GlobalPinInfo, PeerId } from '@ipfs-cluster/api'

/** Condition of a replica on one peer, by its standing. A replica that is `uncounted` exists, but adds nothing. */
const CONDITIONS = {
  held: 'there',
  presumed: 'missing',
  claimed: 'there',
  pending: 'busy',
  unknown: 'missing',
  missing: 'failed',
  shared: 'uncounted'
} as const

export interface Replica {
  readonly peer: PeerId
  readonly peername: string
  readonly state: (typeof CONDITIONS)[keyof typeof CONDITIONS]
  /** Why the replica is `uncounted`. */
  readonly note: string | undefined
}

/**
 * Returns the state of an unhealthy erasure-coded pin. On every peer, the error of its status begins with that state.
 */
export function codedStateOf({ peerMap }: GlobalPinInfo): 'degraded' | 'unreadable' | undefined {
  const { error = '' } = Object.values(peerMap)[0] ?? {}
  if (error.startsWith(DEGRADED)) return 'degraded'
  return error.startsWith('unreadable: ') ? 'unreadable' : undefined
}

/** True for a pin whose content is in shards, which are pins of their own. Such a pin has no replicas. */
export function isSharded({ peerMap }: GlobalPinInfo): boolean {
  return Object.values(peerMap).some(({ status }) => status === 'sharded')
}

/** Replicas that a pin should have, one for each peer that counts. */
export function replicasOf(info: CountedPinInfo): readonly Replica[] {
  if (isSharded(info)) return []
  const { count, replicas } = verdictOf({ replicationFactorMin: 1 }, countedReplicasOf(info))
  return replicas.map(({ peer, name: peername = '', standing }): Replica => {
    const state = standing === 'claimed' && count === 0 ? 'uncounted' : CONDITIONS[standing]
    return { peer, peername, state, note: state === 'uncounted' ? UNCOUNTED[standing] : undefined }
  })
}

/** True if a replica is lost or has failed. A replica that is queued or being pinned does not count. */
export function lacksReplicas(info: CountedPinInfo): boolean {
  const isDropped = Object.values(info.peerMap).some(({ status }) => status === 'unexpectedly_unpinned')
  return isDropped || replicasOf(info).some(({ state }) => state === 'missing' || state === 'failed')
}

/** Returns the allocated peers that do not respond. Status listings omit the peers that are down. */
export function silentPeersOf({ allocations, peerMap }: GlobalPinInfo): readonly PeerId[] {
  const entries = new Map(Object.entries(peerMap))
  return (allocations ?? []).filter((peer) => (entries.get(peer)?.status ?? 'cluster_error') === 'cluster_error')
}

/** Returns the first error that a reachable peer reports, or an empty string. */
export function errorOf({ peerMap }: GlobalPinInfo): string {
  const failed = Object.values(peerMap).find(({ status, error }) => status !== 'cluster_error' && error !== '')
  return plainReason(failed?.error ?? '')
}
