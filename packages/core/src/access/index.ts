/**
 * @packageDocumentation
 *
 * Users and their tokens, which are stored in the replicated records.
 */
export type { ClusterAccess, IdentityGrant } from './interface.ts'
export { Tokens } from './tokens.ts'
export type { Login } from './tokens.ts'
export { UserRates } from './user-rates.ts'
export { Users } from './users.ts'
