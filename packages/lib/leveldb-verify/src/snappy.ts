import { ByteReader } from './byte-reader.ts'

/** Maximum size of an uncompressed block: 4 KiB, or a single larger value. */
const MAX_SIZE = 256 * 1024 * 1024

/** Kinds of elements, in the lowest two bits of a tag. The others are copies with a distance of two or four bytes. */
const LITERAL = 0
const NEAR_COPY = 1

/** A length field of this value or more means that the length of the literal follows its tag, in one to four bytes. */
const LONG_LITERAL = 60

/**
 * Uncompresses a snappy block (https://github.com/google/snappy/blob/main/format_description.txt). Returns the part before
 * the first malformed element of a damaged block.
 */
export function unsnappy(compressed: Uint8Array): Uint8Array {
  const reader = new ByteReader(compressed)
  const out = new Uint8Array(Math.min(reader.varint(), MAX_SIZE))
  let from = reader.at
  let to = 0
  // The loop creates no objects for the elements. A block contains thousands, and objects would double the time.
  while (from < compressed.length) {
    const tag = compressed[from++] ?? 0
    const width = operandWidth(tag)
    const operand = littleEndian(compressed, from, width)
    from += width
    const end = to + lengthOf(tag, operand)
    if (end > out.length) break
    if ((tag & 3) === LITERAL) {
      if (from + end - to > compressed.length) break
      while (to < end) out[to++] = compressed[from++] ?? 0
    } else {
      const distance = (tag & 3) === NEAR_COPY ? ((tag >>> 5) << 8) | operand : operand
      if (from > compressed.length || distance === 0 || distance > to) break
      // A copy may overlap its own output, so it proceeds byte by byte.
      for (; to < end; to++) out[to] = out[to - distance] ?? 0
    }
  }
  return out.subarray(0, to)
}

/** Number of bytes after a tag that belong to it: the length of a long literal, or the distance of a copy. */
function operandWidth(tag: number): number {
  const kind = tag & 3
  if (kind === LITERAL) return Math.max(0, (tag >>> 2) - LONG_LITERAL + 1)
  return kind === 3 ? 4 : kind
}

function lengthOf(tag: number, operand: number): number {
  const length = tag >>> 2
  if ((tag & 3) === NEAR_COPY) return (length & 7) + 4
  return ((tag & 3) === LITERAL && length >= LONG_LITERAL ? operand : length) + 1
}

function littleEndian(bytes: Uint8Array, start: number, width: number): number {
  let value = 0
  for (let i = start + width - 1; i >= start; i--) value = value * 256 + (bytes[i] ?? 0)
  return value
}
