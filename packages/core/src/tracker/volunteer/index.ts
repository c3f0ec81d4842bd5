/**
 * @packageDocumentation
 *
 * A volunteer is a follower with a storage budget. It stores a share of the pins that are allocated to every peer
 * (docs/dev/decisions/0061-volunteers.md).
 */
export { coverageOf, reportedShares, shareInformer } from './coverage.ts'
export type { ShareComponents, VolunteerInit } from './interface.ts'
export { pinNameOf, ShareLedger, undoPin } from './ledger.ts'
export type { LedgerEntry } from './ledger.ts'
export { Share } from './share.ts'
