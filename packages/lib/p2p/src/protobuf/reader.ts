import { ClusterError } from '@ipfs-cluster/api'

/** Wire type of a field. */
export const WireType = { VARINT: 0, FIXED64: 1, BYTES: 2, FIXED32: 5 } as const

const TWO_32 = 2 ** 32

/**
 * Decodes protobuf fields sequentially, without copying. Lengths are checked against the available bytes, so malformed
 * input cannot cause large allocations.
 *
 * @example
 * const reader = new ProtobufReader(bytes)
 * while (reader.next()) {
 *   if (reader.field === 1) name = reader.string()
 *   else reader.skip()
 * }
 */
export class ProtobufReader {
  /** Number of the current field. */
  field = 0
  /** One of {@link WireType}. */
  wireType = 0
  readonly #buffer: Buffer
  #offset: number
  #end: number

  constructor(bytes: Uint8Array) {
    this.#buffer = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    this.#offset = 0
    this.#end = bytes.byteLength
  }

  /**
   * Advances to the next field, whose value must then be read or skipped.
   *
   * @returns false at the end
   */
  next(): boolean {
    if (this.#offset >= this.#end) return false
    const tag = this.uint32()
    this.field = tag >>> 3
    this.wireType = tag & 7
    if (this.field === 0) throw malformed('field number 0')
    return true
  }

  /** A varint truncated to 32 bits, as the protobuf specification requires. */
  uint32(): number {
    const first = this.#byte()
    if (first < 0x80) return first
    return this.#longVarint(first).low >>> 0
  }

  /** A zigzag varint truncated to 32 bits. */
  sint32(): number {
    const value = this.uint32()
    return (value >>> 1) ^ -(value & 1)
  }

  /** An unsigned 64-bit varint; above 2^53 the nearest double. */
  uint64(): number {
    const first = this.#byte()
    if (first < 0x80) return first
    const { low, high } = this.#longVarint(first)
    return (high >>> 0) * TWO_32 + (low >>> 0)
  }

  /** A signed 64-bit varint in two's complement; beyond 2^53 the nearest double. */
  int64(): number {
    const first = this.#byte()
    if (first < 0x80) return first
    const { low, high } = this.#longVarint(first)
    return (high | 0) * TWO_32 + (low >>> 0)
  }

  /** A view of the field: copy what you keep. */
  bytes(): Buffer {
    const start = this.#length()
    return this.#buffer.subarray(start, this.#offset)
  }

  string(): string {
    const start = this.#length()
    return this.#buffer.toString('utf8', start, this.#offset)
  }

  /** Start and end of the field in the input. */
  span(): { start: number; end: number } {
    const start = this.#length()
    return { start, end: this.#offset }
  }

  /**
   * Decodes an embedded message: within `read`, this reader ends at the end of that message.
   *
   * @param target - passed to `read`, which saves a closure where millions of messages are decoded
   */
  message(read: (reader: this) => void): void
  message<T>(read: (reader: this, target: T) => void, target: T): void
  message(read: (reader: this, target: unknown) => void, target?: unknown): void {
    const start = this.#length()
    const outerEnd = this.#end
    const innerEnd = this.#offset
    this.#offset = start
    this.#end = innerEnd
    read(this, target)
    this.#offset = innerEnd
    this.#end = outerEnd
  }

  /** Skips the value of the field. */
  skip(): void {
    switch (this.wireType) {
      case WireType.VARINT:
        this.uint64()
        return
      case WireType.FIXED64:
        this.#advance(8)
        return
      case WireType.BYTES:
        this.#length()
        return
      case WireType.FIXED32:
        this.#advance(4)
        return
      default:
        throw malformed(`wire type ${this.wireType}`)
    }
  }

  /** Consumes a length-delimited value, and returns its start. */
  #length(): number {
    if (this.wireType !== WireType.BYTES) throw malformed(`wire type ${this.wireType} in field ${this.field}`)
    const size = this.uint64()
    const start = this.#offset
    this.#advance(size)
    return start
  }

  #advance(size: number): void {
    if (size > this.#end - this.#offset) throw malformed('the message is truncated')
    this.#offset += size
  }

  #byte(): number {
    if (this.#offset >= this.#end) throw malformed('the message is truncated')
    return this.#buffer[this.#offset++] ?? 0
  }

  /** The rest of a varint of two to ten bytes, as two 32-bit halves. */
  #longVarint(first: number): { low: number; high: number } {
    let low = first & 0x7f
    let high = 0
    for (let shift = 7; shift < 70; shift += 7) {
      const byte = this.#byte()
      const bits = byte & 0x7f
      if (shift < 32) low |= bits << shift
      if (shift > 25) high |= shift < 32 ? bits >>> (32 - shift) : bits << (shift - 32)
      if (byte < 0x80) return { low, high }
    }
    throw malformed('a number is longer than ten bytes')
  }
}

function malformed(reason: string): ClusterError {
  return new ClusterError('ERR_BAD_ENCODING', `malformed protobuf: ${reason}`)
}
