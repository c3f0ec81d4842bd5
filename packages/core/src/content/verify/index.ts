/**
 * @packageDocumentation
 *
 * Verifies the blocks that IPFS nodes store for pins, on request and periodically. Damaged blocks are copied from other
 * replicas, or rebuilt from other shards (docs/dev/decisions/0068-verify.md).
 *
 * @example
 * const replicas = new LocalReplicas({ ...components, finder, shards, damaged: new DamageRecord(components) })
 * const { found, repaired } = await replicas.verify(cid)
 */
export { AcceptedLosses } from './accepted-losses.ts'
export { DamageReports } from './damage-reports.ts'
export { DamageGuard, distrustUnknownDamage } from './damage-guard.ts'
export { DamageRecord } from './damage-record.ts'
export type { ReplicaHolder, ReplicaReading, VerifyOptions } from './interface.ts'
export { LocalReplicas } from './local-replicas.ts'
export { verifyPins } from './verify-pins.ts'
export type { VerifyComponents } from './verify-pins.ts'
export { ReplicaProofs } from './replica-proofs.ts'
