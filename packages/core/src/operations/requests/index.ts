/**
 * @packageDocumentation
 *
 * Pin requests: each user has their own name, metadata and expiry for a CID, and the content stays pinned until its
 * last request is removed (docs/dev/decisions/0055-users-and-records.md).
 */
export type * from './interface.ts'
export { ownedEvents } from './owned-events.ts'
export { OwnedState } from './owned-state.ts'
export { OwnedStatuses } from './owned-statuses.ts'
export { PinRequests } from './pin-requests.ts'
export type { PutRequestOptions } from './pin-requests.ts'
export { RecentUploads } from './recent-uploads.ts'
export * from './request-options.ts'
export * from './request-view.ts'
export { Reservations } from './reservations.ts'
export { ReusableBlocks } from './reusable-blocks.ts'
export type { Reuse } from './reusable-blocks.ts'
