import type { ServerResponse } from 'node:http'

/** Bytes up to which small chunks are sent together. */
const MAX_PENDING = 64 << 10

/**
 * Sends the small chunks of one turn of the event loop together. Each chunk of a response has its own framing, and costs
 * the client and a proxy as much as thousands of bytes.
 */
export class ChunkJoiner {
  readonly #response: ServerResponse
  #chunks: Uint8Array[] = []
  #bytes = 0
  #flushing: NodeJS.Immediate | undefined

  constructor(response: ServerResponse) {
    this.#response = response
  }

  /** @returns false if the caller must wait for the event `drain` */
  write(chunk: Uint8Array): boolean {
    if (chunk.length >= MAX_PENDING / 2) {
      this.flush()
      return this.#response.write(chunk)
    }
    this.#chunks.push(chunk)
    this.#bytes += chunk.length
    if (this.#bytes >= MAX_PENDING) this.flush()
    else this.#flushing ??= setImmediate(() => this.flush())
    return !this.#response.writableNeedDrain
  }

  /** Call this method before the response ends. */
  flush(): void {
    clearImmediate(this.#flushing)
    this.#flushing = undefined
    if (this.#bytes > 0) this.#response.write(Buffer.concat(this.#chunks, this.#bytes))
    this.#chunks = []
    this.#bytes = 0
  }

  [Symbol.dispose](): void {
    this.flush()
  }
}

/** Responds with an error in plain text. */
export function refuse(
  response: ServerResponse,
  status: number,
  text: string,
  headers: Record<string, string> = {}
): void {
  response.writeHead(status, {
    'Content-Type': 'text/plain; charset=utf-8',
    'X-Content-Type-Options': 'nosniff',
    ...headers
  })
  response.end(`${text}\n`)
}

/** Resolves once a response can be written to, or the client has disconnected. */
export async function drained(response: ServerResponse): Promise<void> {
  await new Promise<void>((resolve) => {
    const done = (): void => {
      response.off('drain', done).off('close', done)
      resolve()
    }
    response.on('drain', done).on('close', done)
  })
}
