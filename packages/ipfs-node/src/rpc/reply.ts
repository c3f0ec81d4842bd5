import type { ServerResponse } from 'node:http'
import { exceededLimit } from '@ipfs-cluster/api'
import { isOverBudget } from '@ipfs-cluster/runtime'
import { KuboError, messageOf } from '../errors.ts'
import { ChunkJoiner, drained } from '../http/write.ts'

const EXPOSED_HEADERS = 'X-Stream-Output, X-Chunked-Output, X-Content-Length'

/**
 * Response to a request, in a format of Kubo's HTTP API: a JSON document, JSON lines, or bytes. An error before the
 * first byte results in status 500 and a JSON body; a later one is sent in the trailer `X-Stream-Error`. All writes
 * apply backpressure.
 */
export class Reply {
  readonly #response: ServerResponse
  readonly #drainBody: () => Promise<unknown>
  readonly #output: ChunkJoiner
  #bytes = 0

  /** @param drainBody - discards the unread request body, before the connection is closed */
  constructor(response: ServerResponse, drainBody: () => Promise<unknown>) {
    this.#response = response
    this.#drainBody = drainBody
    this.#output = new ChunkJoiner(response)
  }

  /** Size of the body so far, in bytes. */
  get bytes(): number {
    return this.#bytes
  }

  /** Responds with one JSON document. */
  async once(value: unknown): Promise<void> {
    this.#head(200, { 'Content-Type': 'application/json' })
    await this.#write(`${JSON.stringify(value)}\n`)
  }

  /** Adds a JSON line. */
  async emit(value: unknown): Promise<void> {
    this.#beginLines()
    await this.#write(`${JSON.stringify(value)}\n`)
  }

  /** Responds with bytes. @param options.length - size of the content in bytes, for the progress bars of clients */
  async stream(
    source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
    options: { contentType?: string; length?: number } = {}
  ): Promise<void> {
    await this.#send(source, {
      'Content-Type': options.contentType ?? 'text/plain',
      'X-Stream-Output': '1',
      ...(options.length === undefined ? {} : { 'X-Content-Length': String(options.length) })
    })
  }

  /** Responds with one JSON document that is too large for memory. */
  async document(source: AsyncIterable<Uint8Array>): Promise<void> {
    await this.#send(source, { 'Content-Type': 'application/json' })
  }

  async #send(
    source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
    headers: Record<string, string>
  ): Promise<void> {
    for await (const chunk of source) {
      // The status waits for the first bytes, so that a missing block results in the status 500.
      this.#head(200, headers)
      await this.#write(chunk)
    }
    this.#head(200, headers)
  }

  /** Ends the response. If nothing was written, the body is an empty stream of JSON lines. */
  async end(): Promise<void> {
    if (!this.#response.headersSent) this.#beginLines()
    await this.#close()
  }

  /** Ends the response with an error. */
  async fail(err: unknown): Promise<void> {
    const message = messageOf(err)
    if (this.#response.destroyed) return
    if (!this.#response.headersSent) {
      const code = err instanceof KuboError ? err.rpcCode : 0
      this.#head(statusOf(err), { 'Content-Type': 'application/json' })
      await this.#write(`${JSON.stringify({ Message: message, Code: code, Type: 'error' })}\n`)
    } else {
      this.#response.addTrailers({ 'X-Stream-Error': message.replace(/[^\t\x20-\x7e]+/g, ' ') })
    }
    await this.#close()
  }

  async #close(): Promise<void> {
    this.#output.flush()
    // The end of the response closes the connection unless it is kept alive, so the request body is drained first.
    if (!this.#response.shouldKeepAlive) await this.#drainBody()
    this.#response.end()
  }

  #beginLines(): void {
    this.#head(200, { 'Content-Type': 'application/json', 'X-Chunked-Output': '1' })
  }

  #head(status: number, headers: Record<string, string>): void {
    if (this.#response.headersSent) return
    this.#response.writeHead(status, {
      'Access-Control-Allow-Headers': EXPOSED_HEADERS,
      'Access-Control-Expose-Headers': EXPOSED_HEADERS,
      Trailer: 'X-Stream-Error',
      'Transfer-Encoding': 'chunked',
      Vary: 'Origin',
      ...headers
    })
  }

  /** @throws Error if the client has disconnected */
  async #write(chunk: string | Uint8Array): Promise<void> {
    if (this.#response.destroyed) throw new Error('the client has disconnected')
    const bytes = typeof chunk === 'string' ? Buffer.from(chunk) : chunk
    this.#bytes += bytes.length
    if (!this.#output.write(bytes)) await drained(this.#response)
  }
}

function statusOf(err: unknown): number {
  if (isOverBudget(err)) return err.status
  const exceeded = exceededLimit(err)
  if (exceeded !== undefined) return exceeded.status
  return err instanceof KuboError && err.rpcCode === 1 ? 400 : 500
}
