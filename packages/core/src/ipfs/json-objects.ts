const QUOTE = 0x22
const BACKSLASH = 0x5c
const OPEN = 0x7b
const CLOSE = 0x7d
const SPACE = 0x20

/**
 * The maximum size of one object. Each object is a line of the response, so a larger one means that the response has
 * another format.
 */
const MAX_OBJECT_BYTES = 1 << 20

/** Beginning of a pin list of older nodes, which is one large map. */
const KEYS_MAP = /^\{\s*"Keys"\s*:\s*\{/
/** Longest match of {@link KEYS_MAP} in bytes. */
const KEYS_MAP_PREFIX = 16
/** Number of open braces within such a map. */
const KEYS_MAP_DEPTH = 2

/**
 * Splits a stream of JSON objects, with or without line ends between them, into the text of each object. The map
 * `{"Keys":{...}}`, in which older nodes list their pins, is split into an object for each member, so that no list has
 * to fit in memory.
 *
 * @example
 * const objects = new JsonObjects()
 * for (const text of objects.push(bytes)) console.log(JSON.parse(text))
 * objects.end()
 */
export class JsonObjects {
  /** Bytes of the incomplete object, and the bytes not scanned yet. */
  #buffer: Buffer = Buffer.alloc(0)
  /** Number of bytes in `#buffer` that have been scanned. */
  #scanned = 0
  /** Offset in `#buffer` of the current object, or of the key of the current member; -1 between them. */
  #start = -1
  /** Number of open braces. */
  #depth = 0
  /** Depth around the objects to return: 0, or `KEYS_MAP_DEPTH`. */
  #base = 0
  #inString = false
  #escaped = false

  /** @throws SyntaxError if the stream ends within an object */
  end(): void {
    if (this.#depth > 0) throw new SyntaxError('unexpected end of the response')
  }

  /** @throws SyntaxError if the stream does not consist of JSON objects */
  *push(chunk: Uint8Array): Generator<string, void, undefined> {
    const view = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength)
    this.#buffer = this.#buffer.length === 0 ? view : Buffer.concat([this.#buffer, view])
    for (let text = this.#next(); text !== undefined; text = this.#next()) yield text
    this.#discardReturned()
  }

  /** @returns the next complete object; undefined once all bytes have been scanned */
  #next(): string | undefined {
    const buffer = this.#buffer
    // Nearly all bytes are within strings. The speed of this loop determines the speed of a pin listing.
    let inString = this.#inString
    let escaped = this.#escaped
    let at = this.#scanned
    let text: string | undefined
    while (at < buffer.length && text === undefined) {
      const byte = buffer[at++] as number
      if (inString) {
        if (escaped) escaped = false
        else if (byte === BACKSLASH) escaped = true
        else inString = byte !== QUOTE
      } else if (byte === QUOTE) {
        inString = true
        this.#beginString(at - 1)
      } else if (byte === OPEN) {
        this.#open(at)
      } else if (byte === CLOSE) {
        text = this.#close(at)
      } else if (this.#depth === 0 && byte > SPACE) {
        throw this.#notAnObject(at - 1)
      }
    }
    this.#inString = inString
    this.#escaped = escaped
    this.#scanned = at
    return text
  }

  /** Between two members of a map, a string is the key of the next member. */
  #beginString(at: number): void {
    if (this.#depth === 0) throw this.#notAnObject(at)
    if (this.#start < 0 && this.#depth === this.#base) this.#start = at
  }

  /** @param end - offset after the brace */
  #open(end: number): void {
    this.#depth++
    if (this.#depth === 1) this.#start = end - 1
    if (this.#depth === KEYS_MAP_DEPTH && this.#base === 0 && this.#isKeysMap(end)) {
      this.#base = KEYS_MAP_DEPTH
      this.#start = -1
    }
  }

  /**
   * @param end - offset after the brace
   * @returns the object that ends with this brace, if it is one to return
   */
  #close(end: number): string | undefined {
    if (this.#depth === 0) throw this.#notAnObject(end - 1)
    this.#depth--
    if (this.#depth < this.#base) {
      // The map has ended. The rest of the object around it contains no pins.
      if (this.#depth === 0) this.#base = 0
      this.#start = -1
      return undefined
    }
    if (this.#depth !== this.#base || this.#start < 0) return undefined
    const text = this.#buffer.toString('utf8', this.#start, end)
    this.#start = -1
    return this.#base === 0 ? text : `{${text}}`
  }

  #isKeysMap(end: number): boolean {
    if (end - this.#start > KEYS_MAP_PREFIX) return false
    return KEYS_MAP.test(this.#buffer.toString('latin1', this.#start, end))
  }

  #discardReturned(): void {
    const keep = this.#start < 0 ? this.#buffer.length : this.#start
    this.#buffer = this.#buffer.subarray(keep)
    this.#scanned -= keep
    if (this.#start > 0) this.#start = 0
    if (this.#buffer.length > MAX_OBJECT_BYTES) throw new SyntaxError('the response has an object of more than 1 MiB')
  }

  #notAnObject(at: number): SyntaxError {
    return new SyntaxError(this.#buffer.toString('utf8', at))
  }
}
