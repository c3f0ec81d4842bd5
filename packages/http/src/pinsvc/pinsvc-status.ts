import { hasAcceptedLoss, TrackerStatusBits } from '@ipfs-cluster/api'
import type { GlobalPinInfo, PeerId, StatusFilter } from '@ipfs-cluster/api'

/** Status of a pin in the specification. */
export type PinsvcStatus = 'queued' | 'pinning' | 'pinned' | 'failed'
export const PINSVC_STATUSES: readonly PinsvcStatus[] = ['queued', 'pinning', 'pinned', 'failed']

/** Number of concurrent status requests for the pins of a page. */
export const STATUS_CONCURRENCY = 32

const { cluster_error, pin_error, unpin_error, pin_queued, pinning, pinned } = TrackerStatusBits

/** Maps the tracker statuses of a single peer to the statuses of the specification. The first match applies. */
const TRACKER_STATUSES: readonly (readonly [status: PinsvcStatus, statuses: StatusFilter])[] = [
  ['failed', cluster_error | pin_error | unpin_error],
  ['queued', pin_queued],
  ['pinning', pinning],
  ['pinned', pinned]
]

/** Tracker statuses that keep a pin from being `pinned`. Peers can list them without reading all pins. */
export const UNSETTLED: StatusFilter = cluster_error | pin_error | unpin_error | pin_queued | pinning

/**
 * Combines the statuses of a pin on its peers. Peers that the pin is not allocated to do not count. Peers that are down
 * do not count either, unless all are down.
 *
 * @returns undefined if no peer works on the pin yet
 */
export function pinsvcStatusOf(
  { allocations, peerMap }: Pick<GlobalPinInfo, 'allocations' | 'peerMap'>,
  isDown: (peer: PeerId) => boolean
): PinsvcStatus | undefined {
  const isEverywhere = allocations === null || allocations.length === 0
  const holders = Object.entries(peerMap).filter(([peer]) => isEverywhere || allocations.includes(peer))
  const alive = holders.filter(([peer]) => !isDown(peer))
  let union: StatusFilter = 0
  // A client may delete its own copy of a pin that is `pinned`, so a replica that lacks blocks has failed.
  for (const [, info] of alive.length > 0 ? alive : holders)
    union |= hasAcceptedLoss(info) ? pin_error : TrackerStatusBits[info.status]
  return TRACKER_STATUSES.find(([, statuses]) => (statuses & union) !== 0)?.[0]
}
