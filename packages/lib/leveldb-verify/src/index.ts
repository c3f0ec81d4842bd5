/**
 * @packageDocumentation
 *
 * Checks the files of a LevelDB database against the checksums that LevelDB writes, but does not verify with the
 * options of most bindings. Copies the intact part of a damaged database. Reads files directly, without opening the
 * database.
 *
 * @example
 * for await (const { name, damage } of checkDirectory('/var/lib/example/leveldb')) {
 *   if (damage !== undefined) console.error(`${name}: ${damage}`)
 * }
 */
export { checkDirectory } from './check.ts'
export type { CheckedFile, CheckOptions } from './check.ts'
export { copyIntact } from './copy.ts'
export type { CopyOptions } from './copy.ts'
