/** The parser of the HTTP `Range` header, which the gateway, the REST API and the WebDAV server share. */
import type { IncomingHttpHeaders } from 'node:http'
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
 * Returns the range of a file that the headers `Range` and `If-Range` select.
 *
 * @param tag - ETag of the file, with its quotes
 * @param size - size of the file, in bytes
 * @returns undefined for the whole file: if `If-Range` does not match, or if `Range` is absent, is malformed, lists
 *   several ranges or uses an unknown unit
 * @throws RangeError if the range is not satisfiable
 */
export function requestedRange(headers: IncomingHttpHeaders, tag: string, size: number): ByteRange | undefined {
  const { range: header, 'if-range': condition = tag } = headers
  if (header === undefined || header.includes(',') || condition !== tag) return undefined
  const { code, type, ranges } = parse(size, header)
  if (type !== 'bytes' || (code & MALFORMED) !== 0) return undefined
  const [range] = ranges
  if (range === undefined) throw new RangeError('requested range not satisfiable')
  return { first: range.start, last: range.end }
}
