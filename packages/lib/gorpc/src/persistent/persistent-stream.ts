import { ClusterError } from '@ipfs-cluster/api'
import { toError } from '@ipfs-cluster/runtime'
import { FrameReader } from '@ipfs-cluster/p2p'
import type { ByteStream } from '@ipfs-cluster/p2p'
import type { Carrier } from './exchange.ts'
import { END, Exchange } from './exchange.ts'
import { FrameWriter } from './frame-writer.ts'

/** Unread bytes of an exchange at which its stream is no longer read. */
const MAX_UNREAD = 64 * 1024

/** Options of a {@link PersistentStream}. */
export interface PersistentStreamInit {
  /** Milliseconds without an exchange after which the stream is closed. */
  idleTimeout: number
  /** Called when an exchange is over for both sides. */
  onIdle?: () => void
  /** Called with each exchange that the other side begins. If absent, only this side begins exchanges. */
  onExchange?: (exchange: ByteStream) => void
  /** Called once, when the stream can carry no further exchange. */
  onClosed: () => void
}

/** A stream that carries one exchange after the other (docs/dev/spec/wire.md#27-persistent-streams). */
export class PersistentStream {
  readonly #stream: ByteStream
  readonly #writer: FrameWriter
  readonly #init: PersistentStreamInit
  readonly #idleTimer: NodeJS.Timeout
  readonly #carrier: Carrier = {
    send: (bytes, options) => this.#writer.send(bytes, options),
    resume: () => this.#wake(),
    endExchange: (hasSentEnd) => this.#endExchange(hasSentEnd),
    abort: (reason) => this.#stream.abort(reason)
  }
  /** The exchange that is not over for this side. */
  #exchange: Exchange | undefined
  /** True until the other side has ended its direction of the last exchange. */
  #isReceiving = false
  #isClosed = false
  #wake = (): void => {}

  constructor(stream: ByteStream, init: PersistentStreamInit) {
    this.#stream = stream
    this.#writer = new FrameWriter(stream)
    this.#init = init
    this.#idleTimer = setTimeout(() => this.closeIfIdle(), init.idleTimeout).unref()
    stream.broken.addEventListener('abort', () => this.#onClosed(), { once: true })
    void this.#receive()
  }

  /** Begins an exchange, if the stream is new or idle. */
  begin(): ByteStream {
    this.#isReceiving = true
    this.#exchange = new Exchange(this.#carrier)
    // A broken stream still yields its buffered frames, which can begin an exchange. No later event would end it.
    const { broken } = this.#stream
    if (broken.aborted) this.#exchange.fail(broken.reason)
    return this.#exchange
  }

  /** Closes the stream unless an exchange is running. */
  closeIfIdle(): void {
    if (this.#exchange !== undefined) return
    void this.#stream.close()
    this.#onClosed()
  }

  async #receive(): Promise<void> {
    // Frames are not buffered here; the reader of an exchange limits its values.
    const frames = new FrameReader(Infinity)
    try {
      for await (const chunk of this.#stream) {
        for (const part of frames.parts(chunk)) {
          if (part.length === 0) this.#receiveEnd()
          else this.#receivePart(part)
          while (this.#hasUnread()) await new Promise<void>((resolve) => (this.#wake = resolve))
        }
      }
      if (this.#exchange !== undefined) throw new ClusterError('ERR_STREAM', 'the peer ended the stream during a call')
      this.closeIfIdle()
    } catch (err) {
      this.#stream.abort(toError(err))
      // A stream that was broken from the start emits no event.
      this.#onClosed()
    }
  }

  #receivePart(part: Uint8Array): void {
    if (!this.#isReceiving) this.#accept()
    this.#exchange?.receive(part)
  }

  #receiveEnd(): void {
    if (!this.#isReceiving) throw new ClusterError('ERR_BAD_ENCODING', 'received an end frame outside an exchange')
    this.#isReceiving = false
    if (this.#exchange === undefined) this.#init.onIdle?.()
    else this.#exchange.receiveEnd()
  }

  /** Accepts an exchange that the other side begins. */
  #accept(): void {
    const { onExchange } = this.#init
    if (onExchange === undefined || this.#exchange !== undefined)
      throw new ClusterError('ERR_BAD_ENCODING', 'an exchange began before the previous exchange ended')
    onExchange(this.begin())
  }

  #hasUnread(): boolean {
    return this.#exchange !== undefined && this.#exchange.unread > MAX_UNREAD
  }

  #endExchange(hasSentEnd: boolean): void {
    this.#exchange = undefined
    this.#idleTimer.refresh()
    // The server sends its end at once, because the caller waits for it. The caller holds its end back, because the
    // server needs it only before the next request.
    if (!hasSentEnd && this.#init.onExchange === undefined) this.#writer.hold(END)
    else if (!hasSentEnd) void this.#writer.send(END).catch(() => {})
    if (!this.#isReceiving) this.#init.onIdle?.()
  }

  #onClosed(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    clearTimeout(this.#idleTimer)
    this.#exchange?.fail(this.#stream.broken.reason)
    this.#wake()
    this.#init.onClosed()
  }
}
