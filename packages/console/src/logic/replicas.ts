import { plainReason } from '@ipfs-cluster/api'
import type { GlobalPinInfo, PeerId, TrackerStatus } from '@ipfs-cluster/api'

/** Condition of a replica of a pin on one peer. */
type ReplicationCondition = 'there' | 'busy' | 'failed' | 'missing'

const CONDITIONS: Readonly<Record<TrackerStatus, ReplicationCondition | undefined>> = {
  undefined: 'missing',
  cluster_error: 'missing',
  pin_error: 'failed',
  unpin_error: undefined,
  pinned: 'there',
  pinning: 'busy',
  unpinning: undefined,
  unpinned: 'missing',
  remote: undefined,
  pin_queued: 'busy',
  unpin_queued: undefined,
  sharded: 'there',
  unexpectedly_unpinned: 'failed'
}

export interface Replica {
  readonly peer: PeerId
  readonly peername: string
  readonly state: ReplicationCondition
}

/**
 * Returns the state of an unhealthy erasure-coded pin. On every peer, the error of its status begins with that state.
 */
export function codedStateOf({ peerMap }: GlobalPinInfo): 'degraded' | 'unreadable' | undefined {
  const [first] = Object.values(peerMap)
  return (['degraded', 'unreadable'] as const).find((state) => first?.error.startsWith(`${state}: `))
}

/** Replicas that a pin should have, one for each peer that it is allocated to. Peers without a replica are left out. */
export function replicasOf({ allocations, peerMap }: GlobalPinInfo): readonly Replica[] {
  const allocated = new Set(allocations)
  const replicas = Object.entries(peerMap).flatMap(([peer, { peername, status }]): Replica[] => {
    const state = CONDITIONS[status]
    // An unreachable peer does not count as a missing replica unless the pin is allocated to it.
    if (state === undefined || (allocated.size > 0 && !allocated.has(peer) && state !== 'there')) return []
    return [{ peer, peername, state }]
  })
  // Status listings omit the peers that are down, so those peers are added as missing replicas.
  const down = [...allocated].filter((peer) => !(peer in peerMap))
  return [...replicas, ...down.map((peer): Replica => ({ peer, peername: '', state: 'missing' }))]
}

/** True if a replica is lost or has failed. A replica that is queued or being pinned does not count. */
export function lacksReplicas(info: GlobalPinInfo): boolean {
  return replicasOf(info).some(({ state }) => state === 'missing' || state === 'failed')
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
