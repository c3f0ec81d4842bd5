/**
 * @packageDocumentation
 *
 * Users and their tokens, which are stored in the replicated records.
 */
export { exportRecords, importRecords } from './backup.ts'
export type { ClusterAccess } from './interface.ts'
export { Tokens } from './tokens.ts'
export type { Login } from './tokens.ts'
export { Users } from './users.ts'
