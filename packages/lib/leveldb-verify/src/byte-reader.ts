/** Sequential reader; throws a RangeError at the end of the bytes. */
export class ByteReader {
  readonly #bytes: Uint8Array
  #at: number

  constructor(bytes: Uint8Array, start = 0) {
    this.#bytes = bytes
    this.#at = start
  }

  /** Offset of the next byte. */
  get at(): number {
    return this.#at
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#bytes.length
  }

  byte(): number {
    const byte = this.#bytes[this.#at++]
    if (byte === undefined) throw new RangeError('unexpected end of data')
    return byte
  }

  /** Exact up to 2^53, which file sizes and numbers do not reach. */
  varint(): number {
    let value = 0
    for (let factor = 1; factor <= 2 ** 63; factor *= 128) {
      const byte = this.byte()
      value += (byte & 127) * factor
      if (byte < 128) return value
    }
    throw new RangeError('a varint is too long')
  }

  /** A view of the next bytes, not a copy. */
  bytes(length: number): Uint8Array {
    const end = this.#at + length
    if (end > this.#bytes.length) throw new RangeError(`unexpected end of data: expected ${length} bytes`)
    const bytes = this.#bytes.subarray(this.#at, end)
    this.#at = end
    return bytes
  }

  skip(length: number): void {
    if (this.#at + length > this.#bytes.length) throw new RangeError(`unexpected end of data: expected ${length} bytes`)
    this.#at += length
  }

  /** A byte string after its length. */
  prefixed(): Uint8Array {
    return this.bytes(this.varint())
  }
}
