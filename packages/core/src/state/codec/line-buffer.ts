import { quote } from '@ipfs-cluster/api'

const INITIAL_SIZE = 1024

/** The largest buffer that is reused, in bytes. A buffer that an unusual line has enlarged beyond this is released. */
const MAX_KEPT = 256 * 1024

const QUOTE = 0x22

/** For each byte, true if the Go release does not escape it in JSON. Go escapes more bytes than JSON requires. */
const IS_PLAIN: readonly boolean[] = Array.from({ length: 256 }, (_, byte) => {
  return byte < 0x7f && quote(String.fromCharCode(byte)) === `"${String.fromCharCode(byte)}"`
})

/**
 * Assembles lines of JSON from bytes. The texts of a stored pin are copied to it without being decoded.
 *
 * @example
 * line.put(NAME)
 * line.quoted(value, start, end)
 * line.put(END)
 * socket.write(line.takeBytes())
 */
export class LineBuffer {
  #bytes = Buffer.allocUnsafeSlow(INITIAL_SIZE)
  #length = 0
  /** Text that follows the bytes. Writing many lines at once takes two thirds of the time. */
  #pending = ''

  get length(): number {
    return this.#length + this.#pending.length
  }

  /** Appends a fragment; see {@link jsonFragment}. */
  put(fragment: Uint8Array): void {
    this.#reserve(fragment.length)
    this.#bytes.set(fragment, this.#length)
    this.#length += fragment.length
  }

  /** Appends text with one character per byte, such as ASCII. */
  latin1(text: string): void {
    this.#pending += text
  }

  /** Appends any text. */
  text(text: string): void {
    if (text === '') return
    this.#reserve(text.length * 3)
    this.#length += this.#bytes.write(text, this.#length, 'utf8')
  }

  /** Appends a range of UTF-8 bytes as a JSON string. */
  quoted(source: Uint8Array, start: number, end: number): void {
    this.#reserve(end - start + 2)
    const bytes = this.#bytes
    let at = this.#length
    bytes[at++] = QUOTE
    for (let i = start; i < end; i++) {
      const byte = source[i] ?? 0
      if (!IS_PLAIN[byte]) {
        this.text(quote(Buffer.from(source.buffer, source.byteOffset + start, end - start).toString()))
        return
      }
      bytes[at++] = byte
    }
    bytes[at++] = QUOTE
    this.#length = at
  }

  /** Drops everything after the given length. */
  truncate(length: number): void {
    this.#flush()
    this.#length = Math.min(length, this.#length)
  }

  /** Returns a copy of the bytes, and clears the buffer. */
  takeBytes(): Buffer<ArrayBuffer> {
    const bytes = Buffer.allocUnsafeSlow(this.length)
    this.#bytes.copy(bytes, 0, 0, this.#length)
    bytes.write(this.#pending, this.#length, 'latin1')
    this.#pending = ''
    if (this.#bytes.length > MAX_KEPT) this.#bytes = Buffer.allocUnsafeSlow(INITIAL_SIZE)
    this.#length = 0
    return bytes
  }

  /** Reserves space at the end of the buffer. */
  #reserve(size: number): void {
    this.#flush()
    this.#grow(this.#length + size)
  }

  #flush(): void {
    if (this.#pending === '') return
    this.#grow(this.length)
    this.#length += this.#bytes.write(this.#pending, this.#length, 'latin1')
    this.#pending = ''
  }

  #grow(needed: number): void {
    if (needed <= this.#bytes.length) return
    const larger = Buffer.allocUnsafeSlow(Math.max(needed, this.#bytes.length * 2))
    this.#bytes.copy(larger, 0, 0, this.#length)
    this.#bytes = larger
  }
}

/** Encodes a constant JSON fragment for {@link LineBuffer.put}, once for all lines. */
export function jsonFragment(text: string): Uint8Array {
  return new Uint8Array(Buffer.from(text))
}

/** A fragment that depends on two values which rarely change between lines: the last result is cached. */
export function cachedFragment<A, B>(make: (a: A, b: B) => string): (a: A, b: B) => Uint8Array {
  let last: { a: A; b: B; piece: Uint8Array } | undefined
  return (a, b) => {
    if (last === undefined || a !== last.a || b !== last.b) last = { a, b, piece: jsonFragment(make(a, b)) }
    return last.piece
  }
}
