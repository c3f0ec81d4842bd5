import { Header, Kind, malformed } from './header.ts'

/**
 * Maximum number of array elements and map entries per message. A nil of one byte can stand for a struct of hundreds,
 * so the size of a message does not bound the size of its decoded form.
 */
const MAX_ITEMS = 1_000_000

/**
 * Decodes msgpack values sequentially, without copying. Lengths are checked against the available bytes, so a message
 * cannot cause larger allocations than its own size.
 */
export class MsgpackReader {
  readonly #buffer: Buffer
  readonly #header = new Header()
  readonly #position: number
  #offset = 0
  #items = 0

  /** @param position - offset of the bytes in their stream, for error messages */
  constructor(bytes: Uint8Array, position: number = 0) {
    this.#position = position
    this.#buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  }

  /** Bytes read so far. */
  get offset(): number {
    return this.#offset
  }

  /** True at the end of the message. */
  get done(): boolean {
    return this.#offset >= this.#buffer.length
  }

  /** Kind of the next value, one of {@link Kind}, without consuming it. */
  peek(): number {
    if (!this.#header.read(this.#buffer, this.#offset, this.#buffer.length)) throw this.fail('unexpected EOF')
    return this.#header.kind
  }

  /** Consumes a nil, if it is next. */
  tryNil(): boolean {
    if (this.peek() !== Kind.NIL) return false
    this.#offset++
    return true
  }

  /** Consumes the given encoded value, if it is next. */
  tryEncoded(value: Uint8Array): boolean {
    const start = this.#offset
    for (let i = 0; i < value.length; i++) if (this.#buffer[start + i] !== value[i]) return false
    this.#offset = start + value.length
    return true
  }

  /** Reads a boolean. Accepts 1 and 0 as well, as in Go. */
  boolean(): boolean {
    const { kind, fixed, size } = this.#next()
    if (kind === Kind.TRUE || kind === Kind.FALSE) return kind === Kind.TRUE
    if (kind === Kind.UINT && size === 1 && fixed <= 1) return fixed === 1
    throw this.fail('expected a boolean')
  }

  /** An integer in any encoding, including floats with an integral value. */
  bigint(): bigint {
    const value = this.#number()
    if (typeof value === 'bigint') return value
    if (!Number.isInteger(value)) throw this.fail(`expected an integer, not ${value}`)
    return BigInt(value)
  }

  /** Like {@link bigint}, as a number: exact up to 2^53. */
  integer(): number {
    const value = this.#number()
    if (typeof value === 'bigint') return Number(value)
    if (!Number.isInteger(value)) throw this.fail(`expected an integer, not ${value}`)
    return value
  }

  float(): number {
    return Number(this.#number())
  }

  /** Text in UTF-8. */
  text(): string {
    const start = this.#raw()
    return this.#buffer.toString('utf8', start, this.#offset)
  }

  /** A view of bytes or text: copy what you keep. Accepts an array of numbers as well, as in Go. */
  bytes(): Uint8Array {
    if (this.peek() === Kind.ARRAY) return this.#byteList()
    const start = this.#raw()
    return this.#buffer.subarray(start, this.#offset)
  }

  /** Consumes an extension, if it is next. */
  tryExtension(): { type: number; data: Uint8Array } | undefined {
    if (this.peek() !== Kind.EXT) return undefined
    const { payload } = this.#next()
    const start = this.#take(payload)
    return { type: this.#buffer.readInt8(start), data: this.#buffer.subarray(start + 1, this.#offset) }
  }

  /** Number of elements of an array, which follow. */
  listHeader(): number {
    const { kind, children } = this.#next()
    if (kind !== Kind.ARRAY) throw this.fail('expected a list')
    return this.#count(children, children)
  }

  /** Number of entries of a map, whose keys and values follow alternately. */
  mapHeader(): number {
    const { kind, children } = this.#next()
    if (kind !== Kind.MAP) throw this.fail('expected a map')
    return this.#count(children / 2, children)
  }

  /** Skips a value of any depth, without recursion. */
  skip(): void {
    for (let left = 1; left > 0; left--) {
      const { payload, children } = this.#next()
      this.#take(payload)
      left += children
    }
  }

  /** An error with the position in the message. */
  fail(reason: string): Error {
    return malformed(this.#position + this.#offset, reason)
  }

  /** Consumes the header of the next value. */
  #next(): Header {
    if (!this.#header.read(this.#buffer, this.#offset, this.#buffer.length)) throw this.fail('unexpected EOF')
    this.#offset += this.#header.size
    return this.#header
  }

  #number(): number | bigint {
    const { kind, size, fixed } = this.#next()
    if (kind === Kind.UINT || kind === Kind.INT) return size === 1 ? fixed : this.#integer(size - 1, kind)
    if (kind === Kind.FLOAT64) return this.#buffer.readDoubleBE(this.#offset - 8)
    if (kind === Kind.FLOAT32) return this.#buffer.readFloatBE(this.#offset - 4)
    throw this.fail('expected a number')
  }

  /** The number in the last `width` bytes. */
  #integer(width: number, kind: number): number | bigint {
    const start = this.#offset - width
    if (width < 8) {
      return kind === Kind.INT ? this.#buffer.readIntBE(start, width) : this.#buffer.readUIntBE(start, width)
    }
    const value = kind === Kind.INT ? this.#buffer.readBigInt64BE(start) : this.#buffer.readBigUInt64BE(start)
    return value >= Number.MIN_SAFE_INTEGER && value <= Number.MAX_SAFE_INTEGER ? Number(value) : value
  }

  #raw(): number {
    const { kind, payload } = this.#next()
    if (kind !== Kind.RAW) throw this.fail('expected text or bytes')
    return this.#take(payload)
  }

  #take(size: number): number {
    if (size > this.#buffer.length - this.#offset) throw this.fail('unexpected EOF')
    const start = this.#offset
    this.#offset += size
    return start
  }

  #byteList(): Uint8Array {
    const bytes = new Uint8Array(this.listHeader())
    for (let i = 0; i < bytes.length; i++) bytes[i] = this.integer()
    return bytes
  }

  /** Each value takes at least one byte, which bounds plausible counts. */
  #count(items: number, values: number): number {
    if (values > this.#buffer.length - this.#offset) throw this.fail('unexpected EOF')
    this.#items += items
    if (this.#items > MAX_ITEMS) throw this.fail(`more than ${MAX_ITEMS} elements`)
    return items
  }
}
