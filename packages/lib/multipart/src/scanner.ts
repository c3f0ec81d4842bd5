const LF = 0x0a
const DASH = 0x2d
const SPACES = new Set([0x20, 0x09])

/** The limit on the headers of a part, and on any other line outside of a body. */
export interface HeaderLimit {
  readonly bytes: number
  /** Creates the error for exceeding the limit. */
  error(): Error
}

/** Finds lines and boundaries in a stream of bytes. */
export class Scanner {
  readonly #source: AsyncIterator<Uint8Array | readonly Uint8Array[]>
  /** Pieces that have arrived behind those in the buffer. */
  #arrived: Iterator<Uint8Array> = [].values()
  readonly #failure: (message: string) => Error
  readonly #limit: HeaderLimit
  /** The boundary with its two dashes. */
  readonly #marker: Buffer
  /** The line end, CRLF or LF, that followed the first boundary. */
  #lineEnd = '\r\n'
  /** Line end and marker. */
  #delimiter: Buffer
  #buffer: Buffer = Buffer.alloc(0)
  #hasParts = false
  /** True at the start of a body, where the marker may follow without a line end. */
  #isAtStart = true
  #isBodyRead = true

  constructor(
    source: AsyncIterator<Uint8Array | readonly Uint8Array[]>,
    boundary: string,
    failure: (message: string) => Error,
    limit: HeaderLimit
  ) {
    this.#source = source
    this.#failure = failure
    this.#limit = limit
    this.#marker = Buffer.from(`--${boundary}`, 'latin1')
    this.#delimiter = Buffer.from(`${this.#lineEnd}--${boundary}`, 'latin1')
  }

  async close(): Promise<void> {
    await this.#source.return?.()
  }

  /**
   * Advances to the next part.
   *
   * @returns false after the last one
   */
  async nextPart(): Promise<boolean> {
    for (let isBehindBody = this.#hasParts; ;) {
      const line = this.#takeLine() ?? (await this.#line())
      const rest = this.#behindMarker(line)
      if (rest !== undefined && this.#endsLine(rest)) {
        this.#hasParts = true
        return true
      }
      if (rest?.startsWith('--') === true && ['', this.#lineEnd].includes(trimStart(rest.slice(2)))) return false
      // Skip the preamble before the first boundary.
      if (!this.#hasParts) continue
      if (!isBehindBody || line !== this.#lineEnd) {
        throw this.#failure(`multipart: expecting a new Part; got line ${JSON.stringify(line)}`)
      }
      isBehindBody = false
    }
  }

  /** Reads the lines up to the empty one, without line ends. */
  async headerLines(): Promise<string[]> {
    const lines: string[] = []
    for (let size = 0; ;) {
      const line = this.#takeLine() ?? (await this.#line())
      const text = line.replace(/\r?\n$/, '')
      if (text === '') break
      size += line.length
      if (size > this.#limit.bytes) throw this.#limit.error()
      lines.push(text)
    }
    this.#isAtStart = true
    this.#isBodyRead = false
    return lines
  }

  /** Reads the rest of the current body, up to the next boundary. Yields all pieces that have arrived at once. */
  async *body(): AsyncGenerator<readonly Buffer[], void, undefined> {
    while (!this.#isBodyRead) {
      const pieces = this.#takeBody()
      if (pieces.length > 0) yield pieces
      if (!this.#isBodyRead) await this.#fill()
    }
  }

  /** Takes the bytes of the current body that have arrived. */
  #takeBody(): Buffer[] {
    const pieces: Buffer[] = []
    do {
      const { length, isEnd } = this.#measureBody()
      this.#isBodyRead = isEnd
      if (length === 0) continue
      this.#isAtStart = false
      pieces.push(this.#take(length))
    } while (!this.#isBodyRead && this.#next())
    return pieces
  }

  async skipBody(): Promise<void> {
    while (!this.#isBodyRead) {
      this.#takeBody()
      if (!this.#isBodyRead) await this.#fill()
    }
  }

  /** Length of the body within the buffer, and whether the boundary follows it. */
  #measureBody(): { length: number; isEnd: boolean } {
    const buffer = this.#buffer
    if (this.#isAtStart) {
      const start = buffer.subarray(0, this.#marker.length)
      const isMarker = start.equals(this.#marker.subarray(0, start.length))
      const end = start.length < this.#marker.length ? undefined : this.#isBoundaryEnd(start.length)
      if (isMarker && end !== false) return { length: 0, isEnd: end === true }
    }
    for (let at = buffer.indexOf(this.#delimiter); at >= 0; at = buffer.indexOf(this.#delimiter, at + 1)) {
      const end = this.#isBoundaryEnd(at + this.#delimiter.length)
      if (end !== false) return { length: at, isEnd: end === true }
    }
    return { length: this.#safeLength(), isEnd: false }
  }

  /**
   * True if a boundary ends at this offset; false if it is the prefix of other text; undefined if more bytes are
   * needed.
   */
  #isBoundaryEnd(at: number): boolean | undefined {
    const first = this.#buffer[at]
    const second = this.#buffer[at + 1]
    if (first === undefined) return undefined
    if (first === DASH) return second === undefined ? undefined : second === DASH
    return SPACES.has(first) || first === LF || first === 0x0d
  }

  /** Length of the buffer without a partial boundary at its end. */
  #safeLength(): number {
    const { length } = this.#buffer
    const [first = LF] = this.#delimiter
    let at = this.#buffer.indexOf(first, Math.max(0, length - this.#delimiter.length + 1))
    while (at >= 0 && !this.#delimiter.subarray(0, length - at).equals(this.#buffer.subarray(at))) {
      at = this.#buffer.indexOf(first, at + 1)
    }
    return at < 0 ? length : at
  }

  #behindMarker(line: string): string | undefined {
    const marker = this.#marker.toString('latin1')
    return line.startsWith(marker) ? line.slice(marker.length) : undefined
  }

  /** True if only white space precedes the line end. The first boundary determines the kind of line end. */
  #endsLine(rest: string): boolean {
    const end = trimStart(rest)
    if (end === '\n' && !this.#hasParts) {
      this.#lineEnd = end
      this.#delimiter = this.#delimiter.subarray(1)
    }
    return end === this.#lineEnd
  }

  /** Takes a line with its end. Awaiting each line of a small file would take longer than reading it. */
  #takeLine(): string | undefined {
    const end = this.#buffer.indexOf(LF)
    return end < 0 ? undefined : this.#take(end + 1).toString('latin1')
  }

  /** Reads a line with its end. Only a closing boundary at the end of the source may lack one. */
  async #line(): Promise<string> {
    for (;;) {
      const line = this.#takeLine()
      if (line !== undefined) return line
      if (this.#buffer.length > this.#limit.bytes) throw this.#limit.error()
      const isClosing = this.#behindMarker(this.#buffer.toString('latin1'))?.startsWith('--') === true
      if (isClosing && !(await this.#more())) return this.#take(this.#buffer.length).toString('latin1')
      if (!isClosing) await this.#fill()
    }
  }

  #take(length: number): Buffer {
    const taken = this.#buffer.subarray(0, length)
    this.#buffer = this.#buffer.subarray(length)
    return taken
  }

  async #fill(): Promise<void> {
    if (!(await this.#more())) throw this.#failure('multipart: NextPart: EOF')
  }

  /** @returns false at the end of the source */
  async #more(): Promise<boolean> {
    while (!this.#next()) {
      const next = await this.#source.next()
      if (next.done === true) return false
      this.#arrived = (next.value instanceof Uint8Array ? [next.value] : next.value).values()
    }
    return true
  }

  /** Adds the next piece to the buffer. @returns false if none has arrived */
  #next(): boolean {
    const next = this.#arrived.next()
    if (next.done === true) return false
    const { buffer, byteOffset, byteLength } = next.value
    const piece = Buffer.from(buffer, byteOffset, byteLength)
    this.#buffer = this.#buffer.length === 0 ? piece : Buffer.concat([this.#buffer, piece])
    return true
  }
}

function trimStart(text: string): string {
  return text.replace(/^[ \t]+/, '')
}
