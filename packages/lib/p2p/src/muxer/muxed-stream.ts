import { followLowerStream, libp2pByteStream, PAUSE_ABOVE } from '@ipfs-cluster/p2p'
import type { AbortOptions, Stream } from '@libp2p/interface'
import { AbstractStream } from '@libp2p/utils'
import type { SendResult } from '@libp2p/utils'
import { DHT_PROTOCOL, MAX_DHT_BYTES } from './defaults.ts'

type Bytes = Parameters<Stream['send']>[0]

/** Counters for the bytes in one direction of a stream. */
export interface ByteCounters {
  in: { add(bytes: number): void }
  out: { add(bytes: number): void }
}

/** A stream of yamux whose bytes are counted, and whose iterator also works for streams that have ended already. */
export class MuxedStream extends AbstractStream {
  readonly #stream: Stream
  #counters: ByteCounters | undefined
  #received = 0
  /** Called after bytes were received or sent, which may have changed {@link buffered}. */
  onTraffic: (() => void) | undefined

  constructor(stream: Stream, protocol = '') {
    const { id, log, direction, inactivityTimeout, maxReadBufferLength } = stream
    super({ id, protocol, log, direction, inactivityTimeout, maxReadBufferLength })
    this.#stream = stream
    stream.addEventListener('message', ({ data }) => this.onData(data))
    stream.addEventListener('remoteCloseWrite', () => this.#onRemoteEnd())
    // The stream may have ended while yamux buffered it for the first listener.
    if (stream.remoteWriteStatus === 'closed') queueMicrotask(() => this.#onRemoteEnd())
    followLowerStream(this, stream)
    for (const event of ['drain', 'idle'] as const) this.addEventListener(event, () => this.onTraffic?.())
  }

  /** Unread and unsent bytes. The reader of a paused stream has a full buffer of its own. */
  get buffered(): number {
    const own = this.readBufferLength + this.writeBufferLength + (this.readStatus === 'paused' ? PAUSE_ABOVE : 0)
    return own + this.#stream.readBufferLength + this.#stream.writeBufferLength
  }

  /** Bytes received so far. */
  get received(): number {
    return this.#received
  }

  /** Starts counting, once the protocol is negotiated. */
  count(counters: ByteCounters): void {
    // Data that arrived together with the negotiation is buffered already.
    counters.in.add(this.readBufferLength)
    this.#counters = counters
    this.#checkReceived()
  }

  /** The iterator of libp2p waits forever if the other side ended the stream before the first read. */
  override async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array, void, undefined> {
    yield* libp2pByteStream(this)
  }

  override onData(data: Bytes): void {
    this.#counters?.in.add(data.byteLength)
    this.#received += data.byteLength
    super.onData(data)
    this.#checkReceived()
    this.onTraffic?.()
  }

  override send(data: Bytes): boolean {
    const canSendMore = super.send(data)
    this.onTraffic?.()
    return canSendMore
  }

  override sendData(data: Exclude<Bytes, Uint8Array>): SendResult {
    const sentBytes = data.byteLength
    this.#counters?.out.add(sentBytes)
    return { sentBytes, canSendMore: this.#stream.send(data) }
  }

  override async sendCloseWrite(options?: AbortOptions): Promise<void> {
    await this.#stream.close(options)
  }

  override async sendCloseRead(options?: AbortOptions): Promise<void> {
    await this.#stream.closeRead(options)
  }

  override sendReset(err: Error): void {
    this.#stream.abort(err)
  }

  /** Reads the rest of a paused stream first, which would be lost with it. */
  override onTransportClosed(err?: Error): void {
    this.sendResume()
    super.onTransportClosed(err)
  }

  override sendPause(): void {
    if (this.#stream.readStatus === 'readable') this.#stream.pause()
  }

  override sendResume(): void {
    if (this.#stream.readStatus === 'paused') this.#stream.resume()
  }

  #checkReceived(): void {
    if (this.protocol !== DHT_PROTOCOL || this.#received <= MAX_DHT_BYTES[this.direction]) return
    this.abort(new Error('too many bytes on a DHT stream'))
  }

  /** Passes the end on after the last message, which has yet to come if the stream is paused. */
  #onRemoteEnd(): void {
    if (this.#stream.readBufferLength === 0) this.onRemoteCloseWrite()
    else this.#stream.addEventListener('end', () => this.onRemoteCloseWrite(), { once: true })
  }
}
