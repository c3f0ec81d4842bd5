import { once } from 'node:events'
import { connect } from 'node:net'
import type { Socket } from 'node:net'

/** Requests that were answered, one after the other by each of several clients. */
export interface Load {
  perSecond: number
  /** Milliseconds that each request took. */
  times: number[]
}

const HEAD_END = '\r\n\r\n'
const LINE_FEED = 10
const CARRIAGE_RETURN = 13

type Method = 'GET' | 'POST' | 'DELETE'

/**
 * Sends a request without a body to each path, from that many clients, each of which sends its next request after its last
 * answer. Speaks HTTP on a bare socket: a client that costs as much as the server would measure itself.
 *
 * @throws Error when an answer is no 200
 */
export async function sendAll(port: number, method: Method, paths: readonly string[], clients: number): Promise<Load> {
  const times: number[] = []
  let next = 0
  const start = performance.now()
  await Promise.all(
    Array.from({ length: clients }, async () => {
      using client = await Client.connect(port)
      while (next < paths.length) {
        const path = paths[next++] ?? ''
        const sent = performance.now()
        await client.send(method, path)
        times.push(performance.now() - sent)
      }
    })
  )
  return { perSecond: paths.length / ((performance.now() - start) / 1000), times }
}

/** A connection that is kept. */
class Client implements Disposable {
  readonly #socket: Socket
  #received = ''
  #settle: { resolve: () => void; reject: (err: Error) => void } | undefined

  private constructor(socket: Socket) {
    this.#socket = socket
    socket.setNoDelay()
    socket.setEncoding('latin1')
    socket.on('data', (text: string) => this.#onText(text))
    socket.on('close', () => this.#settle?.reject(new Error('the connection closed before the response')))
    socket.on('error', (err) => this.#settle?.reject(err))
  }

  static async connect(port: number): Promise<Client> {
    const socket = connect(port, '127.0.0.1')
    await once(socket, 'connect')
    return new Client(socket)
  }

  send(method: Method, path: string): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#settle = { resolve, reject }
      this.#socket.write(`${method} ${path} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 0\r\n\r\n`)
    })
  }

  [Symbol.dispose](): void {
    this.#settle = undefined
    this.#socket.destroy()
  }

  #onText(text: string): void {
    this.#received += text
    const headEnd = this.#received.indexOf(HEAD_END)
    if (headEnd < 0) return
    const length = Number(/\r\ncontent-length: (\d+)/i.exec(this.#received)?.[1] ?? 0)
    if (this.#received.length < headEnd + HEAD_END.length + length) return
    const answer = this.#received
    this.#received = ''
    if (answer.startsWith('HTTP/1.1 200 ')) this.#settle?.resolve()
    else this.#settle?.reject(new Error(`unexpected response: ${answer.slice(0, 500)}`))
  }
}

/** Lines of an answer as they came. */
export interface Listing {
  lines: number
  /** Milliseconds to the first line, and to the end. */
  first: number
  last: number
}

/** Bytes that are read at once, into the same buffer again and again. */
const READ_SIZE = 256 * 1024

/**
 * Counts the lines of an answer. Looks at the bytes of the socket: the HTTP client of Node takes several times as long for a
 * list as the peer that sends it.
 *
 * @throws Error when the answer is neither 200 nor 204
 */
export async function readLines(port: number, path: string): Promise<Listing> {
  const start = performance.now()
  const listing: Listing = { lines: 0, first: 0, last: 0 }
  let status = ''
  let last = 0
  const read = (size: number, buffer: Uint8Array): boolean => {
    const bytes = Buffer.from(buffer.buffer, buffer.byteOffset, size)
    if (status === '') status = bytes.toString('latin1', 0, bytes.indexOf(LINE_FEED))
    for (let at = bytes.indexOf(LINE_FEED); at >= 0; at = bytes.indexOf(LINE_FEED, at + 1)) {
      // Lines of HTTP itself, such as the sizes of chunks, end with a carriage return as well.
      if ((at === 0 ? last : bytes[at - 1]) !== CARRIAGE_RETURN) listing.lines++
    }
    last = bytes[size - 1] ?? last
    if (listing.first === 0 && listing.lines > 0) listing.first = performance.now() - start
    return true
  }
  const socket = connect({ port, host: '127.0.0.1', onread: { buffer: Buffer.alloc(READ_SIZE), callback: read } })
  socket.write(`GET ${path} HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n`)
  await once(socket, 'close')
  if (!/^HTTP\/1.1 20[04] /.test(status)) throw new Error(`${path}: ${status}`)
  listing.last = performance.now() - start
  return listing
}

/** Reads into one buffer, as the HTTP client of Node would take more CPU time than the gateways. */
export async function download(port: number, path: string, size: number): Promise<void> {
  let received = 0
  const callback = (count: number): boolean => {
    received += count
    return true
  }
  const socket = connect({ port, host: '127.0.0.1', onread: { buffer: Buffer.alloc(1 << 20), callback } })
  socket.write(`GET ${path} HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n`)
  await once(socket, 'close')
  if (received <= size) throw new Error(`${path}: received only ${received} of ${size} bytes`)
}
