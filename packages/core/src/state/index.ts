/**
 * @packageDocumentation
 *
 * Read access to the pinset of a cluster, as known to one peer. Changes go through the consensus, which stores the
 * pinset in the datastore.
 *
 * @example
 * for await (const pin of consensus.state.list({ types: PinTypeBits.pin })) console.log(pin.cid.toString())
 * for await (const { bytes } of exportState(consensus.state)) await file.appendFile(bytes)
 */
import type { PinState } from './interface.ts'
import { DatastorePinState } from './pin-state.ts'
import type { DatastorePinStateComponents, DatastorePinStateInit } from './pin-state.ts'

export { INDEX_VERSION, IndexGrowth, PinIndex } from './pin-index.ts'
export type { PinChange } from './pin-index.ts'
export { setOfPin, shortIdOfPeer } from './allocation-sets.ts'
export * from './child-pin-metadata.ts'
export * from './codec/pin-size.ts'
export * from './cid-key.ts'
export * from './coded-pins.ts'
export { creationTime } from './creation-time.ts'
export { isBefore, isExpired, neverExpires } from './expiry.ts'
export { exportState } from './export.ts'
export { importState } from './import.ts'
export type { ExportOptions } from './export.ts'
export type { ImportOptions, ImportTarget } from './import.ts'
export type * from './interface.ts'
export type { DatastorePinStateComponents, DatastorePinStateInit } from './pin-state.ts'
export { linesOfPins } from './pages/pin-lines.ts'
export { searchTextOf } from './pages/pin-line.ts'
export { filterLines, listViews, viewsOf } from './pin-views.ts'
export { compactPages, pageCompaction } from './pages/compaction.ts'
export { PageLoader } from './pages/page-loader.ts'
export { byPlacement } from './by-placement.ts'
export type { Placement } from './by-placement.ts'
export { isPinnedEverywhere } from './pinned-everywhere.ts'
export * from './policy-pins.ts'
export * from './control.ts'
export { storedPinTypeBit } from './stored-pin.ts'
export { notPinned, unreadablePin } from './errors.ts'

/** The pinset in a datastore. */
export function datastorePinState(init: DatastorePinStateInit): (components: DatastorePinStateComponents) => PinState {
  return (components) => new DatastorePinState(components, init)
}
export * from './ledger.ts'
export { retentionOf } from './retention.ts'
export { asNewRequest, requestTimeOf, withRequestTimeOf } from './request-time.ts'
