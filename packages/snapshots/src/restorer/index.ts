/** Writes downloaded content to the file system. */
export { asArchive, restore } from './restore.ts'
