/**
 * @packageDocumentation
 *
 * Named placement policies (docs/dev/decisions/0059-placement-policies.md). `rules.ts` contains the pure functions that
 * decide which peers can store a pin. `Policies` stores the policies as replicated records.
 */
export { factorsOf } from '@ipfs-cluster/api'
export type { Factors } from '@ipfs-cluster/api'
export type * from './interface.ts'
export { Policies, policyConflict, unknownPolicy } from './policies.ts'
export * from './rules.ts'
export { isDue, policyPins, PolicySurvey } from './survey.ts'
export type { PolicyPin, PolicyReport } from './survey.ts'
