import { peersWith, replicasOf, TrackerStatusBits, verdictOf } from '@ipfs-cluster/api'
import type { PeerId, Pin, ReportedPin, Requirement, StatusFilter } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { LivePeers } from './live-peers.ts'

/** Status of a pin in the specification. */
export type PinsvcStatus = 'queued' | 'pinning' | 'pinned' | 'failed'
export const PINSVC_STATUSES: readonly PinsvcStatus[] = ['queued', 'pinning', 'pinned', 'failed']

/** Number of concurrent status requests for the pins of a page. */
export const STATUS_CONCURRENCY = 32

const { cluster_error, pin_error, unpin_error, pin_queued, pinning } = TrackerStatusBits

/** Tracker statuses that can keep a pin from being `pinned`. Peers can list them without reading all pins. */
export const UNSETTLED: StatusFilter = cluster_error | pin_error | unpin_error | pin_queued | pinning

/** Requests the status of a pin from its peers. */
export async function requestStatus(
  cluster: Pick<Cluster, 'status' | 'countedStatus'>,
  pin: Pin,
  peers: LivePeers,
  options: AbortOptions
): Promise<PinsvcStatus> {
  const info = await cluster.countedStatus(await cluster.status(pin.cid, options), options)
  return pinsvcStatusOf({ ...info, allocations: pin.allocations }, pin, (peer) => peers.isDown(peer))
}

/**
 * Maps the verdict on a pin to a status of the specification. A pin for every peer needs all peers that are up, or any
 * peer if all are down.
 */
export function pinsvcStatusOf(
  info: ReportedPin,
  { replicationFactorMin }: Requirement,
  isDown: (peer: PeerId) => boolean
): PinsvcStatus {
  const all = replicasOf(info)
  const needsAll = replicationFactorMin <= 0
  const up = all.filter(({ peer }) => !isDown(peer))
  const verdict = verdictOf({ replicationFactorMin, needsAll }, needsAll && up.length > 0 ? up : all)
  const { state } = verdict
  const pending = peersWith(verdict, 'pending')
  if (state === 'stored') return 'pinned'
  // Clients remove failed pins, so a pin that may only wait for a peer to return has not failed.
  if (state === 'failed' || (state === 'unknown' && peersWith(verdict, 'held', 'claimed', 'pending').length === 0))
    return 'failed'
  const isQueued = pending.some((peer) => info.peerMap[peer]?.status !== 'pinning')
  return isQueued || (state === 'pending' && pending.length === 0) ? 'queued' : 'pinning'
}
