import { TINY_BUFFER_BYTES, TINY_BYTES } from './defaults.ts'

/**
 * Memory for the first tiny piece of each file. Most small files arrive in one piece, and a buffer for each would be
 * thousands of times larger than the file.
 */
class SharedBuffer {
  #free = Buffer.alloc(0)

  copy(piece: Uint8Array): Uint8Array {
    if (this.#free.length < piece.length) this.#free = Buffer.allocUnsafeSlow(TINY_BUFFER_BYTES)
    const copy = this.#free.subarray(0, piece.length)
    copy.set(piece)
    this.#free = this.#free.subarray(piece.length)
    return copy
  }
}

const sharedBuffer = new SharedBuffer()

/**
 * A byte queue that avoids copies of all but tiny pieces. Each piece takes some hundred bytes of memory, and a client
 * may send its content byte by byte.
 */
export class Pieces {
  #pieces: Uint8Array[] = []
  #length = 0
  /** Memory for tiny pieces. It is written once. */
  #buffer = Buffer.alloc(0)
  #used = 0
  /** Offset of the last piece in the buffer; undefined if the last piece has its own memory. */
  #start: number | undefined
  #hasTiny = false

  /** Bytes of all pieces. */
  get length(): number {
    return this.#length
  }

  /** Appends bytes, which must not change afterwards. */
  push(piece: Uint8Array): void {
    if (piece.length === 0) return
    this.#length += piece.length
    if (piece.length < TINY_BYTES) return this.#pushTiny(piece)
    this.#pieces.push(piece)
    this.#start = undefined
  }

  /** Removes and returns the next bytes, or all if there are fewer. */
  take(size: number): Uint8Array[] {
    const taken: Uint8Array[] = []
    let left = Math.min(size, this.#length)
    this.#length -= left
    while (left > 0) {
      const piece = this.#pieces.shift()
      if (piece === undefined) break
      const part = piece.subarray(0, left)
      if (part.length < piece.length) this.#pieces.unshift(piece.subarray(part.length))
      taken.push(part)
      left -= part.length
    }
    // The last piece may have lost bytes at its start.
    if (this.#start !== undefined) this.#start = Math.max(this.#start, this.#used - this.#length)
    return taken
  }

  /** Prepends bytes. */
  putBack(piece: Uint8Array): void {
    if (piece.length === 0) return
    if (this.#pieces.length === 0) this.#start = undefined
    this.#pieces.unshift(piece)
    this.#length += piece.length
  }

  #pushTiny(piece: Uint8Array): void {
    if (!this.#hasTiny) {
      this.#hasTiny = true
      this.#pieces.push(sharedBuffer.copy(piece))
      return
    }
    if (this.#used + piece.length > this.#buffer.length) {
      this.#buffer = Buffer.allocUnsafeSlow(TINY_BUFFER_BYTES)
      this.#used = 0
      this.#start = undefined
    }
    if (this.#start === undefined || this.#pieces.length === 0) this.#start = this.#used
    else this.#pieces.pop()
    this.#buffer.set(piece, this.#used)
    this.#used += piece.length
    this.#pieces.push(this.#buffer.subarray(this.#start, this.#used))
  }
}

/** The pieces of what the content of an entry yields. */
export function piecesOf(item: Uint8Array | readonly Uint8Array[]): readonly Uint8Array[] {
  return item instanceof Uint8Array ? [item] : item
}

/** Concatenates pieces. A single one is not copied. */
export function joined(pieces: readonly Uint8Array[]): Uint8Array {
  const [only] = pieces
  return only !== undefined && pieces.length === 1 ? only : Buffer.concat(pieces)
}
