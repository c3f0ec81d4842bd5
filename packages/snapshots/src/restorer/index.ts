/** Writes downloaded content to the file system. */
export { assertExclusive, resolveLinks } from '../files/directories.ts'
export type { Change } from './merge.ts'
export { asArchive, isConflict, restore } from './restore.ts'
export type { RestoreOptions } from './restore.ts'
