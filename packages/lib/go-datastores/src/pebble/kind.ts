import { unsupported } from '../errors.ts'

/** Kinds of entries (docs/dev/spec/datastores.md#47-kinds-of-entries). */
const REMOVED = new Set([0, 7, 23])
const SET = new Set([1, 18])

/** Bit of entries that are overridden by a newer one. */
const OBSOLETE = 64

/** The kind of set whose value may have a prefix byte in row blocks. */
export const PLAIN_SET = 1

/** Log entries that are not changes. */
export const LOG_DATA = 3

/** A deletion that contains the size of the value. */
export const SIZED_REMOVAL = 23

export function kindOf(lowByte: number): number {
  return lowByte & ~OBSOLETE
}

/** True for a set, false for a removal. */
export function isSet(kind: number, file: string): boolean {
  if (SET.has(kind)) return true
  return REMOVED.has(kind) ? false : unsupported(file, `an entry of kind ${kind}`)
}
