/**
 * @packageDocumentation
 *
 * Agreement of the peers of a cluster on the pinset. `interface.ts` defines the common interface. `consensus/crdt`
 * needs no leader and works while peers are offline. `consensus/raft` orders all changes through an elected leader.
 */
export type * from './interface.ts'
export { trustAdvice } from './trust-advice.ts'
export * from './pin-writer.ts'
export * from './freshness.ts'
export * from './repins.ts'
