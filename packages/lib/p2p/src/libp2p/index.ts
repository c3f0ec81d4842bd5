/**
 * @packageDocumentation
 *
 * libp2p services that both the host of a cluster peer and the embedded IPFS node use.
 */
export { withAddressRace } from './address-race.ts'
export { BoundedDatastore, MAX_RECORDS } from './bounded-datastore.ts'
export { clientOnly } from './client-only.ts'
export { lazyTransport } from './lazy-transport.ts'
export type { LazyTransportInit } from './lazy-transport.ts'
export { ownAddresses } from './own-addresses.ts'
export type { OwnAddresses } from './own-addresses.ts'
export { isRelayed, RelayReservation } from './relay-reservation.ts'
export type { Listeners } from './relay-reservation.ts'
export { staleConnections } from './stale-connections.ts'
export type { StaleConnections, StaleConnectionsInit } from './stale-connections.ts'
export { Trimmer } from './trimmer.ts'
export type { TrimmerInit } from './trimmer.ts'
export type { Watermarks } from './watermarks.ts'
export { withWebSocketErrors } from './web-socket-errors.ts'
