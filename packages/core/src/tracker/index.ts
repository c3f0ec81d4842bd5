/**
 * @packageDocumentation
 *
 * Reconciles the IPFS node of this peer with the pinset: pins the content that is allocated to this peer, unpins the
 * content that has left the pinset, and reports the status of each pin. Concurrency is limited.
 *
 * @example
 * const tracker = pinTracker({ concurrentPins: 10 })(components)
 * await startAll([tracker])
 * tracker.track(pin)
 * console.log((await tracker.status(pin.cid)).status) // 'pin_queued', 'pinning', 'pinned' ...
 * console.log((await tracker.explain(pin.cid)).reason) // '120 blocks so far, the last 3 s ago'
 */
import type { PinTrackerInit } from './defaults.ts'
import type { PinTracker } from './interface.ts'
import type { PinTrackerComponents } from './tracker.ts'
import { StatelessTracker } from './tracker.ts'

export type { PinTrackerInit } from './defaults.ts'
export type {
  ListPinsOptions,
  OperationTotals,
  PinShare,
  PinTracker,
  RecoverAllOptions,
  StatusCounts
} from './interface.ts'
export type { DetailedStatus, StatusEntry, MemberEntry, PeerStatus, SettledStatus } from './listing/status-entry.ts'
export { detailedEntry, infoOf, mergeSorted, peerMapOf, settledStatuses } from './listing/status-entry.ts'
export { settledDetail } from './explain.ts'
export type { Holdings } from './holdings.ts'
export { MAX_LISTED_HOLDINGS } from './defaults.ts'
export type { PinTrackerEvents, ReleaseCheck, StatusChange } from './queue/operation-runner.ts'
export { isRemotePin, operationFor } from './placement.ts'
export { RETRY_PREFIX } from './queue/retry-store.ts'
export type { StatusSource } from './status.ts'
export { NOT_PINNED_IN_IPFS, unpinnedInfo } from './status.ts'
export { keepUnpins } from './stopped-peer.ts'
export type { PinTrackerComponents } from './tracker.ts'

/** Creates the tracker of a peer. */
export function pinTracker(init: PinTrackerInit = {}): (components: PinTrackerComponents) => PinTracker {
  return (components) => new StatelessTracker(components, init)
}
