import { BytesBuilder } from '@ipfs-cluster/runtime'
import { WireType } from './reader.ts'

/**
 * Encodes protobuf fields. Default values are omitted as in proto3, except by methods named `always…`.
 *
 * @example
 * const bytes = new ProtobufWriter().string(1, 'name').sint32(2, -1).finish()
 */
export class ProtobufWriter {
  readonly #out = new BytesBuilder()

  /** Bytes written so far. */
  get length(): number {
    return this.#out.length
  }

  /** An unsigned number up to 2^53. */
  uint64(field: number, value: number): this {
    if (value === 0) return this
    this.#tag(field, WireType.VARINT)
    this.#out.varint(value)
    return this
  }

  /** A signed number in two's complement; negative ones take ten bytes. */
  int64(field: number, value: number): this {
    if (value >= 0) return this.uint64(field, value)
    this.#tag(field, WireType.VARINT)
    let rest = BigInt.asUintN(64, BigInt(value))
    for (; rest >= 0x80n; rest >>= 7n) this.#out.byte(Number(rest & 0x7fn) | 0x80)
    this.#out.byte(Number(rest))
    return this
  }

  /** A signed 32-bit number in zigzag encoding. */
  sint32(field: number, value: number): this {
    return this.uint64(field, ((value << 1) ^ (value >> 31)) >>> 0)
  }

  string(field: number, value: string): this {
    return value === '' ? this : this.alwaysString(field, value)
  }

  bytes(field: number, value: Uint8Array): this {
    return value.length === 0 ? this : this.alwaysBytes(field, value)
  }

  /** Writes a string even if it is empty, as an element of a repeated field requires. */
  alwaysString(field: number, value: string): this {
    this.#tag(field, WireType.BYTES)
    if (this.#out.shortText(value)) return this
    const size = Buffer.byteLength(value)
    this.#out.varint(size)
    this.#out.text(value, size)
    return this
  }

  /** Writes bytes even if they are empty, as an element of a repeated field requires. */
  alwaysBytes(field: number, value: Uint8Array): this {
    this.bytesHeader(field, value.length)
    this.#out.bytes(value)
    return this
  }

  /** Tag and length only, for a last field whose bytes are sent without a copy. */
  bytesHeader(field: number, length: number): this {
    this.#tag(field, WireType.BYTES)
    this.#out.varint(length)
    return this
  }

  /** An embedded message, written even if empty. */
  message(field: number, write: (writer: this) => void): this {
    this.#tag(field, WireType.BYTES)
    const start = this.#out.beginLength()
    write(this)
    this.#out.endLength(start)
    return this
  }

  /** Copies the bytes written so far. */
  finish(): Uint8Array<ArrayBuffer> {
    return this.#out.finish()
  }

  #tag(field: number, wireType: number): void {
    this.#out.varint(field * 8 + wireType)
  }
}
