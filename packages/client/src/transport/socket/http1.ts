import { TransportError } from '../../errors.ts'

/** Returns the next bytes, or undefined at the end. */
export interface ByteSource {
  next(): Promise<Uint8Array | undefined>
}

/** Status and headers of a response; names in lower case, one value per line. */
export interface ResponseHead {
  readonly status: number
  readonly headers: ReadonlyMap<string, readonly string[]>
}

/** Longest line of a head, chunk size or trailer. Trailers may contain long error messages. */
const MAX_LINE = 64 * 1024
const MAX_HEADER_LINES = 256
const LF = 0x0a
const decoder = new TextDecoder()

/**
 * Parses the response of a connection with a single request (HTTP/1.1, RFC 9112). Buffers one chunk, and a line that
 * spans chunks.
 */
export class ResponseReader {
  readonly #source: ByteSource
  #chunk: Uint8Array = new Uint8Array(0)
  #trailers: ReadonlyMap<string, readonly string[]> = new Map()

  constructor(source: ByteSource) {
    this.#source = source
  }

  /** Reads the head. Skips interim responses (100 Continue, 103 Early Hints). */
  async head(): Promise<ResponseHead> {
    for (;;) {
      const status = await this.#statusLine()
      const headers = await this.#fields()
      if (status >= 200) return { status, headers }
    }
  }

  /** Reads the content by its framing. Throws if the connection ends early. */
  async *body(head: ResponseHead): AsyncGenerator<Uint8Array, void, void> {
    if (head.status === 204 || head.status === 304) return
    if (head.headers.get('transfer-encoding')?.at(-1)?.trim().toLowerCase().endsWith('chunked') === true) {
      yield* this.#chunked()
      return
    }
    const length = head.headers.get('content-length')?.[0]
    if (length === undefined) yield* this.#untilClose()
    else yield* this.#exactly(parseLength(length, /^\d{1,15}$/, 10))
  }

  /** Lines of a trailer; empty until the content has been read. */
  trailer(name: string): string[] {
    return [...(this.#trailers.get(name) ?? [])]
  }

  async #statusLine(): Promise<number> {
    const line = await this.#line()
    const match = /^HTTP\/1\.[01] (\d{3})(?: |$)/.exec(line)
    if (match === null) {
      const shown = JSON.stringify(line.length > 200 ? `${line.slice(0, 200)}...` : line)
      throw badResponse(`net/http: HTTP/1.x transport connection broken: malformed HTTP response ${shown}`)
    }
    return Number(match[1])
  }

  async #fields(): Promise<Map<string, string[]>> {
    const fields = new Map<string, string[]>()
    for (let count = 0; count < MAX_HEADER_LINES; count++) {
      const line = await this.#line()
      if (line === '') return fields
      const colon = line.indexOf(':')
      if (colon < 1) throw badResponse(`net/http: malformed header line ${JSON.stringify(line)}`)
      const name = line.slice(0, colon).toLowerCase()
      const value = line.slice(colon + 1).trim()
      const lines = fields.get(name)
      if (lines === undefined) fields.set(name, [value])
      else lines.push(value)
    }
    throw badResponse('net/http: too many header lines')
  }

  async *#chunked(): AsyncGenerator<Uint8Array, void, void> {
    for (;;) {
      const [size = ''] = (await this.#line()).split(';')
      const length = parseLength(size.trim(), /^[0-9a-fA-F]{1,12}$/, 16)
      if (length === 0) break
      yield* this.#exactly(length)
      if ((await this.#line()) !== '') throw badResponse('malformed chunked encoding')
    }
    this.#trailers = await this.#fields()
  }

  async *#exactly(length: number): AsyncGenerator<Uint8Array, void, void> {
    for (let left = length; left > 0;) {
      if (this.#chunk.length === 0) await this.#pull()
      const part = this.#chunk.subarray(0, left)
      this.#chunk = this.#chunk.subarray(part.length)
      left -= part.length
      yield part
    }
  }

  async *#untilClose(): AsyncGenerator<Uint8Array, void, void> {
    for (let part: Uint8Array | undefined = this.#chunk; part !== undefined; part = await this.#source.next()) {
      if (part.length > 0) yield part
    }
  }

  /** Reads a line, and strips its line end. */
  async #line(): Promise<string> {
    const parts: Uint8Array[] = []
    let length = 0
    for (;;) {
      if (this.#chunk.length === 0) await this.#pull()
      const end = this.#chunk.indexOf(LF)
      const part = end < 0 ? this.#chunk : this.#chunk.subarray(0, end)
      length += part.length
      if (length > MAX_LINE) throw badResponse('net/http: line too long')
      parts.push(part)
      this.#chunk = end < 0 ? new Uint8Array(0) : this.#chunk.subarray(end + 1)
      if (end >= 0) return decodeLine(parts)
    }
  }

  async #pull(): Promise<void> {
    const chunk = await this.#source.next()
    if (chunk === undefined) throw badResponse('unexpected EOF')
    this.#chunk = chunk
  }
}

function decodeLine(parts: readonly Uint8Array[]): string {
  const bytes = parts.length === 1 ? (parts[0] ?? new Uint8Array(0)) : Buffer.concat(parts)
  const text = decoder.decode(bytes)
  return text.endsWith('\r') ? text.slice(0, -1) : text
}

function parseLength(text: string, form: RegExp, radix: number): number {
  if (!form.test(text)) throw badResponse(`net/http: bad length ${JSON.stringify(text)}`)
  return Number.parseInt(text, radix)
}

function badResponse(reason: string): TransportError {
  return new TransportError('ERR_BAD_RESPONSE', reason)
}
