import type { AbortOptions } from '@ipfs-cluster/runtime'
import { ChunkQueue } from '@ipfs-cluster/p2p'
import type { ByteStream } from '@ipfs-cluster/p2p'

/** The operations that an {@link Exchange} needs from the stream that carries it. */
export interface Carrier {
  /** Sends a frame. An empty frame ends this direction of the exchange. */
  send(bytes: Uint8Array, options?: AbortOptions): Promise<void>
  /** Called when {@link Exchange.unread} has shrunk. */
  resume(): void
  /** Called when the exchange is over for this side, at most once. */
  endExchange(hasSentEnd: boolean): void
  abort(reason: Error): void
}

/** Frame that ends one direction of an exchange. */
export const END = new Uint8Array(0)

/** One call on a persistent stream. Client and server use it like a stream of its own. */
export class Exchange implements ByteStream {
  readonly #carrier: Carrier
  readonly #input: ChunkQueue
  #hasSentEnd = false
  #isClosed = false

  constructor(carrier: Carrier) {
    this.#carrier = carrier
    this.#input = new ChunkQueue(() => carrier.resume())
  }

  get broken(): AbortSignal {
    return this.#input.broken
  }

  /** Bytes that were received but not read. */
  get unread(): number {
    return this.#input.size
  }

  [Symbol.asyncIterator](): AsyncIterator<Uint8Array, void, undefined> {
    return this.#input.read()
  }

  async write(bytes: Uint8Array, options?: AbortOptions): Promise<void> {
    this.broken.throwIfAborted()
    if (bytes.length > 0) await this.#carrier.send(bytes, options)
  }

  async closeWrite(options?: AbortOptions): Promise<void> {
    this.broken.throwIfAborted()
    if (this.#hasSentEnd) return
    this.#hasSentEnd = true
    await this.#carrier.send(END, options)
  }

  async close(): Promise<void> {
    if (this.#isClosed || this.broken.aborted) return
    this.#isClosed = true
    this.#input.end()
    this.#input.clear()
    this.#carrier.endExchange(this.#hasSentEnd)
  }

  abort(reason: Error): void {
    // The stream may carry the next exchange already, so a closed exchange must not abort it.
    if (this.#isClosed) return
    this.#input.fail(reason)
    this.#input.clear()
    this.#carrier.abort(reason)
  }

  receive(bytes: Uint8Array): void {
    this.#input.push(bytes)
  }

  receiveEnd(): void {
    this.#input.end()
  }

  /** Reports that the stream has broken. */
  fail(reason: unknown): void {
    this.#input.fail(reason)
  }
}
