import { parse } from 'range-parser'

/** Bit in the result code of `range-parser` for a malformed header. */
const MALFORMED = 1

export interface ByteRange {
  /** Position of the first byte. */
  first: number
  /** Position of the last byte, which is included. */
  last: number
}

/**
 * Parses a `Range` header.
 *
 * @param size - size of the file, in bytes
 * @returns undefined for the whole file, also if there are several ranges or an unknown unit
 * @throws RangeError if the range is not satisfiable
 */
export function parseRange(header: string | undefined, size: number): ByteRange | undefined {
  if (header === undefined || header.includes(',')) return undefined
  const { code, type, ranges } = parse(size, header)
  if (type !== 'bytes' || (code & MALFORMED) !== 0) return undefined
  const [range] = ranges
  if (range === undefined) throw new RangeError('requested range not satisfiable')
  return { first: range.start, last: range.end }
}
