import { Header, malformed } from './header.ts'

/** Ample for the largest block that IPFS nodes exchange, 2 MiB. */
const DEFAULT_MAX_BYTES = 16 * 1024 * 1024

const NOTHING = new Uint8Array(0)

export interface MsgpackFramerInit {
  /**
   * Largest value in bytes; a longer one is refused as soon as its length is known.
   *
   * @default 16_777_216
   */
  maxBytes?: number
}

/**
 * Splits a byte stream into msgpack values, which have no framing of their own. Each byte is scanned once, however the
 * stream is chunked, and a length allocates nothing before its bytes have arrived.
 *
 * @example
 * for await (const chunk of stream) {
 *   framer.push(chunk)
 *   for (let bytes = framer.next(); bytes !== undefined; bytes = framer.next()) handle(decodeMsgpack(codec, bytes))
 * }
 * if (framer.pending > 0) throw new Error('the stream ended within a value')
 */
export class MsgpackFramer {
  readonly #maxBytes: number
  readonly #header = new Header()
  /** The last chunk as received, or a buffer of our own with spare capacity. */
  #buffer: Uint8Array = NOTHING
  /** Start of the current value. */
  #start = 0
  /** End of the scanned part: always the start of a nested value. */
  #scanned = 0
  /** Nested values that are needed to complete the current one. */
  #missing = 1
  /** End of the received bytes. */
  #end = 0

  constructor(init: MsgpackFramerInit = {}) {
    this.#maxBytes = init.maxBytes ?? DEFAULT_MAX_BYTES
  }

  /** Received bytes that are not part of a returned value. */
  get pending(): number {
    return this.#end - this.#start
  }

  /** Adds bytes. The framer may keep the array, so it must not be changed afterwards. */
  push(chunk: Uint8Array): void {
    if (this.pending === 0) this.#reset(chunk)
    else this.#append(chunk)
  }

  /**
   * The next complete value, which stays valid; undefined if more bytes are needed.
   *
   * @param maxBytes - limit for this value
   * @throws ClusterError `ERR_BAD_ENCODING` if the value is too long or malformed; the stream is unusable then
   */
  next(maxBytes: number = this.#maxBytes): Uint8Array | undefined {
    while (this.#missing > 0) {
      if (!this.#header.read(this.#buffer, this.#scanned, this.#end)) break
      const { size, payload, children } = this.#header
      const wanted = this.#scanned - this.#start + size + payload + children
      if (wanted > maxBytes) throw malformed(this.#scanned - this.#start, `value of ${wanted} bytes or more`)
      if (this.#scanned + size + payload > this.#end) break
      this.#scanned += size + payload
      this.#missing += children - 1
    }
    if (this.#missing === 0) return this.#take()
    if (this.pending > maxBytes) throw malformed(this.pending, `value of more than ${maxBytes} bytes`)
    return undefined
  }

  /** Removes and returns the remaining bytes, for a stream that continues in another format. */
  rest(): Uint8Array {
    const rest = this.#buffer.subarray(this.#start, this.#end)
    this.#reset(NOTHING)
    return rest
  }

  #take(): Uint8Array {
    const value = this.#buffer.subarray(this.#start, this.#scanned)
    this.#start = this.#scanned
    this.#missing = 1
    return value
  }

  #reset(chunk: Uint8Array): void {
    this.#buffer = chunk
    this.#end = chunk.length
    this.#start = 0
    this.#scanned = 0
    this.#missing = 1
  }

  /** Never overwrites returned values: new bytes go after them, or into a larger buffer. */
  #append(chunk: Uint8Array): void {
    if (this.#end + chunk.length > this.#buffer.length) this.#grow(this.pending + chunk.length)
    this.#buffer.set(chunk, this.#end)
    this.#end += chunk.length
  }

  #grow(needed: number): void {
    const grown = new Uint8Array(Math.max(needed, 2 * this.pending))
    grown.set(this.#buffer.subarray(this.#start, this.#end))
    this.#buffer = grown
    this.#end -= this.#start
    this.#scanned -= this.#start
    this.#start = 0
  }
}
