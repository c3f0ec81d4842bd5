import { Duplex } from 'node:stream'
import type { PeerId } from '@ipfs-cluster/api'
import type { ByteStream } from '@ipfs-cluster/core/network'
import { toError } from '@ipfs-cluster/runtime'

/** libp2p stream with the parts of a socket that node:http uses. */
export class StreamSocket extends Duplex {
  /** ID of the remote peer, under the name that access logs read. */
  readonly remoteAddress: PeerId
  readonly #stream: ByteStream
  readonly #incoming: AsyncIterator<Uint8Array, void, undefined>
  #idleTimer: NodeJS.Timeout | undefined

  constructor(stream: ByteStream, peer: PeerId) {
    super({ allowHalfOpen: true })
    this.remoteAddress = peer
    this.#stream = stream
    this.#incoming = stream[Symbol.asyncIterator]()
    stream.broken.addEventListener('abort', () => this.destroy())
  }

  /** Returns `libp2p`, where a TCP socket returns `IPv4` or `IPv6`. */
  get remoteFamily(): string {
    return 'libp2p'
  }

  /** Emits `timeout` after a number of milliseconds without traffic. 0 disables the timeout. */
  setTimeout(milliseconds: number, listener?: () => void): this {
    clearTimeout(this.#idleTimer)
    this.#idleTimer = milliseconds > 0 ? setTimeout(() => this.emit('timeout'), milliseconds).unref() : undefined
    if (listener !== undefined) this.once('timeout', listener)
    return this
  }

  /** Closes when all written data has been handed to the stream. */
  destroySoon(): void {
    if (this.writable) this.end()
    if (this.writableFinished) this.destroy()
    else this.once('finish', () => this.destroy())
  }

  override _read(): void {
    this.#pull().catch((err: unknown) => this.destroy(toError(err)))
  }

  override _write(chunk: Uint8Array, _encoding: string, done: (err?: Error) => void): void {
    this.#idleTimer?.refresh()
    // The chunk is copied, because the stream keeps unsent data, but the writer may free the chunk after `done`.
    this.#stream.write(Buffer.from(chunk)).then(
      () => {
        this.#idleTimer?.refresh()
        done()
      },
      (err: unknown) => done(toError(err))
    )
  }

  override _final(done: (err?: Error) => void): void {
    this.#stream.closeWrite().then(
      () => done(),
      (err: unknown) => done(toError(err))
    )
  }

  override _destroy(err: Error | null, done: (err: Error | null) => void): void {
    this.setTimeout(0)
    // A clean end closes the stream, because an abort could overtake data that the stream has already accepted.
    if (err === null && this.writableLength === 0) void this.#stream.close()
    else this.#stream.abort(err ?? new Error('the connection was closed'))
    done(err)
  }

  async #pull(): Promise<void> {
    const next = await this.#incoming.next()
    this.#idleTimer?.refresh()
    if (!this.destroyed) this.push(next.done === true ? null : next.value)
  }
}
