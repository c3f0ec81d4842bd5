/** Receives a response as it arrives. Errors that it throws end the call. */
export interface ResponseHandler {
  onStatus(status: number): void
  /** @param chunk - part of the content, which may be kept */
  onData(chunk: Buffer): void
  /** @param trailers - lines with their line ends */
  onEnd(trailers: string): void
}

/** Longest head, chunk size or trailers in bytes. Trailers may contain long error messages. */
const MAX_TEXT = 64 * 1024

const LINE_END = '\r\n'
const BLANK_LINE = '\r\n\r\n'
const STATUS_LINE = /^HTTP\/1\.([01]) (\d{3})[ \r]/
const CHUNKED = /\r\ntransfer-encoding:[^\r]*chunked[ \t]*\r/i
const CONTENT_LENGTH = /\r\ncontent-length:[ \t]*(\d{1,15})[ \t]*\r/i
const CLOSE = /\r\nconnection:[^\r]*\bclose\b/i
const CHUNK_SIZE = /^\r\n([\da-f]{1,12})[ \t]*(?:;|$)/i

/* oxlint-disable typescript/unbound-method -- the methods are states, and are only called as `this.#parse()` */

/** Parses the response to a POST request (HTTP/1.1, RFC 9112). */
export class ResponseParser {
  readonly #handler: ResponseHandler
  /** Parses the next part, and returns where it ends; -1 if it is incomplete. */
  #parse: (bytes: Buffer, at: number) => number = this.#head
  /** Beginning of a part that is incomplete. */
  #rest: Buffer = Buffer.alloc(0)
  /** Bytes of the content, or of its current chunk, that have not arrived yet. */
  #left = 0
  #isChunked = false
  #isKeptAlive = false
  #isDone = false

  constructor(handler: ResponseHandler) {
    this.#handler = handler
  }

  /** True if the response has ended. */
  get isDone(): boolean {
    return this.#isDone
  }

  /** True if the server accepts another request on the same connection. */
  get isKeptAlive(): boolean {
    return this.#isKeptAlive
  }

  /**
   * @param received - overwritten after the call
   * @throws Error if the response is malformed
   */
  push(received: Buffer): void {
    const bytes = this.#rest.length === 0 ? received : Buffer.concat([this.#rest, received])
    let at = 0
    for (let end = 0; end >= 0 && at < bytes.length && !this.#isDone;) {
      end = this.#parse(bytes, at)
      if (end >= 0) at = end
    }
    this.#rest = Buffer.from(bytes.subarray(at))
    if (this.#rest.length > MAX_TEXT) throw malformed('too long')
    // Nobody has asked for what follows a response.
    if (this.#isDone && this.#rest.length > 0) this.#isKeptAlive = false
  }

  /** The connection has ended, and with it a response of unknown length. */
  endConnection(): void {
    if (this.#left === Infinity) this.#end('')
  }

  #head(bytes: Buffer, at: number): number {
    const end = bytes.indexOf(BLANK_LINE, at, 'latin1')
    if (end < 0) return -1
    const text = bytes.toString('latin1', at, end + LINE_END.length)
    const [, minorVersion, code] = STATUS_LINE.exec(text) ?? []
    if (code === undefined) throw malformed(text)
    const next = end + BLANK_LINE.length
    const status = Number(code)
    // Interim responses, such as 103 Early Hints.
    if (status < 200) return next
    this.#handler.onStatus(status)
    this.#isKeptAlive = minorVersion === '1' && !CLOSE.test(text)
    this.#isChunked = CHUNKED.test(text)
    if (this.#isChunked) {
      this.#parse = this.#chunkSize
      return end + LINE_END.length
    }
    this.#parse = this.#content
    this.#left = status === 204 ? 0 : Number(CONTENT_LENGTH.exec(text)?.[1] ?? Infinity)
    if (this.#left === 0) this.#end('')
    return next
  }

  #content(bytes: Buffer, at: number): number {
    const end = Math.min(at + this.#left, bytes.length)
    this.#handler.onData(Buffer.from(bytes.subarray(at, end)))
    this.#left -= end - at
    if (this.#left === 0) {
      if (this.#isChunked) this.#parse = this.#chunkSize
      else this.#end('')
    }
    return end
  }

  /** @param at - position of the line end before the size: that of the head or of the last chunk */
  #chunkSize(bytes: Buffer, at: number): number {
    const end = bytes.indexOf(LINE_END, at + LINE_END.length, 'latin1')
    if (end < 0) return -1
    const text = bytes.toString('latin1', at, end)
    const size = CHUNK_SIZE.exec(text)?.[1]
    if (size === undefined) throw malformed(text)
    this.#left = Number.parseInt(size, 16)
    this.#parse = this.#left === 0 ? this.#trailers : this.#content
    return this.#left === 0 ? end : end + LINE_END.length
  }

  #trailers(bytes: Buffer, at: number): number {
    const end = bytes.indexOf(BLANK_LINE, at, 'latin1')
    if (end < 0) return -1
    this.#end(bytes.toString('utf8', at, end + LINE_END.length))
    return end + BLANK_LINE.length
  }

  #end(trailers: string): void {
    this.#isDone = true
    this.#handler.onEnd(trailers)
  }
}

function malformed(text: string): Error {
  return new Error(`malformed HTTP response: ${JSON.stringify(text.slice(0, 200))}`)
}
