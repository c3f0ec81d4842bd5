const VERSION = 1

/** Bytes before the column headers: 1 version, 2 number of columns, 4 number of rows. */
const HEADER_SIZE = 7

/** Bytes of a column header: 1 type, 4 offset. */
const COLUMN_SIZE = 5

/** Top bit of the encoding of a number column: its numbers are relative to a base. */
const HAS_BASE = 128

/**
 * Decodes a column block (docs/dev/spec/datastores.md#46-column-blocks). All accessors throw a RangeError if the block
 * is malformed.
 */
export class ColumnBlock {
  readonly rows: number
  readonly #bytes: Buffer
  readonly #start: number

  /** @param start - offset of the header */
  constructor(bytes: Buffer, start = 0) {
    if (bytes.readUInt8(start) !== VERSION) throw new RangeError('a columnar block has an unexpected version')
    this.rows = bytes.readUInt32LE(start + 3)
    // A row takes more than one bit. This check limits the number of iterations.
    if (this.rows > 8 * bytes.length) throw new RangeError('a block has more rows than bytes')
    this.#bytes = bytes
    this.#start = start + HEADER_SIZE
  }

  /** A column of numbers. */
  numbers(column: number): Numbers {
    return this.#numbersAt(this.#offsetOf(column), this.rows)
  }

  /** A column of byte strings. */
  strings(column: number): (row: number) => Buffer {
    return this.#slicesAt(this.#offsetOf(column), this.rows)
  }

  /** A column of bits. */
  bits(column: number): (row: number) => boolean {
    const at = this.#offsetOf(column)
    if (this.#bytes.readUInt8(at) === 1) return () => false
    const start = align(at + 1, 8)
    return (row) => ((this.#bytes.readUInt8(start + (row >> 3)) >> (row & 7)) & 1) === 1
  }

  /** A column of sorted keys: a prefix shared by all, one for each bundle of rows, and the suffix of each row. */
  *keys(column: number): Generator<Buffer> {
    const at = this.#offsetOf(column)
    const shift = this.#bytes.readUInt8(at)
    if (shift > 31) throw new RangeError('a bundle of keys is too large')
    const bundle = 2 ** shift
    const slices = this.rows + Math.ceil(this.rows / bundle)
    const offsets = this.#numbersAt(at + 1, slices + 1)
    const shared = this.#slice(offsets.end, offsets.end + offsets.at(0))
    const slice = (index: number): Buffer =>
      this.#slice(offsets.end + offsets.at(index), offsets.end + offsets.at(index + 1))
    let prefix = shared
    let key = shared
    for (let row = 0, next = 0; row < this.rows; row++) {
      const isFirst = row % bundle === 0
      if (isFirst) prefix = Buffer.concat([shared, slice(next++)])
      const own = slice(next++)
      // An empty suffix repeats the key of the previous row.
      if (isFirst || own.length > 0) key = Buffer.concat([prefix, own])
      yield key
    }
  }

  #offsetOf(column: number): number {
    return this.#bytes.readUInt32LE(this.#start + column * COLUMN_SIZE + 1)
  }

  #slicesAt(at: number, count: number): (index: number) => Buffer {
    if (count === 0) return () => this.#slice(0, 0)
    const offsets = this.#numbersAt(at, count + 1)
    return (index) => this.#slice(offsets.end + offsets.at(index), offsets.end + offsets.at(index + 1))
  }

  #slice(start: number, end: number): Buffer {
    if (start > end || end > this.#bytes.length) throw new RangeError('a value reaches beyond its block')
    return this.#bytes.subarray(start, end)
  }

  #numbersAt(at: number, count: number): Numbers {
    if (count === 0) return new Numbers(this.#bytes, { width: 0, base: at, start: at, count })
    const encoding = this.#bytes.readUInt8(at)
    const width = encoding & ~HAS_BASE
    if (![0, 1, 2, 4, 8].includes(width)) throw new RangeError('a column of numbers has an unknown width')
    const hasBase = (encoding & HAS_BASE) !== 0
    const start = align(at + 1 + (hasBase ? 8 : 0), width)
    return new Numbers(this.#bytes, { width, start, count, ...(hasBase && { base: at + 1 }) })
  }
}

interface NumbersInit {
  width: number
  /** Offset of the base; absent if the base is 0. */
  base?: number
  start: number
  count: number
}

/** A column of integers with up to 8 bytes. */
class Numbers {
  /** Offset of the end of the column. */
  readonly end: number
  readonly #bytes: Buffer
  readonly #width: number
  readonly #start: number
  readonly #base: number
  readonly #lowOfBase: number

  constructor(bytes: Buffer, { width, base, start, count }: NumbersInit) {
    this.#bytes = bytes
    this.#width = width
    this.#start = start
    this.#base = base === undefined || count === 0 ? 0 : Number(bytes.readBigUInt64LE(base))
    this.#lowOfBase = base === undefined || count === 0 ? 0 : bytes.readUInt8(base)
    this.end = start + width * count
    if (this.end > bytes.length) throw new RangeError('a column reaches beyond its block')
  }

  /** Returns the number at an index, exact up to 2^53. */
  at(index: number): number {
    const at = this.#start + index * this.#width
    if (this.#width === 0) return this.#base
    if (this.#width === 8) return this.#base + Number(this.#bytes.readBigUInt64LE(at))
    return this.#base + this.#bytes.readUIntLE(at, this.#width)
  }

  /** Lowest byte of a number. Exact for numbers above 2^53 as well. */
  lowByteAt(index: number): number {
    const own = this.#width === 0 ? 0 : this.#bytes.readUInt8(this.#start + index * this.#width)
    return (this.#lowOfBase + own) & 255
  }
}

function align(offset: number, width: number): number {
  return width === 0 ? offset : Math.ceil(offset / width) * width
}
