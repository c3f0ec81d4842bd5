import type {
  AbortOptions,
  Connection,
  CreateStreamOptions,
  Stream,
  StreamMuxer,
  StreamMuxerEvents,
  StreamMuxerFactory,
  StreamMuxerStatus
} from '@libp2p/interface'
import { TypedEventEmitter } from '@libp2p/interface'
import { KEEP_ALIVE_INTERVAL } from './defaults.ts'
import { CoalescingConnection } from './coalescing-connection.ts'
import { keepAlive } from './keep-alive.ts'
import { MuxedStream } from './muxed-stream.ts'
import { OptimisticStream, protocolRequest } from './optimistic-stream.ts'
import { createYamux } from './yamux.ts'
import type { YamuxInit } from './yamux.ts'

/**
 * Yamux for many short calls: it coalesces writes, negotiates protocols optimistically, and aborts dead connections
 * (docs/dev/decisions/0014-rpc-write-coalescing.md).
 *
 * @param keepAliveInterval - milliseconds between pings
 */
export function coalescingYamux(
  init: YamuxInit,
  keepAliveInterval: number = KEEP_ALIVE_INTERVAL
): () => StreamMuxerFactory {
  const factory = createYamux(init)()
  return () => ({
    protocol: factory.protocol,
    createStreamMuxer: (connection) => {
      const coalescing = new CoalescingConnection(connection)
      const muxer = factory.createStreamMuxer(coalescing)
      keepAlive(muxer, coalescing, keepAliveInterval)
      return new CoalescingMuxer(muxer, coalescing)
    }
  })
}

/** Access to the muxer of a connection. */
export interface MuxerControl {
  /** The decrypted bytes below the muxer. Pausing it applies back-pressure to the whole connection. */
  readonly connection: CoalescingConnection
  /** Calls the observer with each present and future stream. */
  observeStreams(observer: (stream: MuxedStream) => void): void
}

/** Muxers by their array of streams: libp2p hides the muxer of a connection, but shares that array between the two. */
const muxers = new WeakMap<readonly Stream[], MuxerControl>()

/** @returns undefined unless the connection uses {@link coalescingYamux} */
export function muxerOf({ streams }: Pick<Connection, 'streams'>): MuxerControl | undefined {
  return muxers.get(streams)
}

/** Wraps the streams of a yamux muxer. */
class CoalescingMuxer extends TypedEventEmitter<StreamMuxerEvents> implements StreamMuxer {
  readonly streams: MuxedStream[] = []
  readonly protocol: string
  readonly #muxer: StreamMuxer
  readonly #connection: CoalescingConnection
  /** Requests for the protocols that the other side has confirmed on this connection. */
  readonly #confirmed = new Map<string, Uint8Array>()
  #observer: ((stream: MuxedStream) => void) | undefined
  #isAccepting = false

  constructor(muxer: StreamMuxer, connection: CoalescingConnection) {
    super()
    this.protocol = muxer.protocol
    this.#muxer = muxer
    this.#connection = connection
    muxers.set(this.streams, {
      connection,
      observeStreams: (observer) => {
        this.#observer = observer
        for (const stream of this.streams.slice()) observer(stream)
      }
    })
  }

  get status(): StreamMuxerStatus {
    return this.#muxer.status
  }

  override addEventListener(...args: Parameters<StreamMuxer['addEventListener']>): void {
    super.addEventListener(...args)
    if (this.#isAccepting) return
    this.#isAccepting = true
    // The listener is added only now, because yamux buffers the streams that arrive while it has no listener.
    this.#muxer.addEventListener('stream', ({ detail }) => {
      const stream = this.#track(new MuxedStream(detail))
      if (stream.status !== 'aborted') this.safeDispatchEvent('stream', { detail: stream })
    })
  }

  /** Negotiates the first streams of a protocol as usual, and later ones optimistically. */
  async createStream(options: CreateStreamOptions = {}): Promise<Stream> {
    const { protocol } = options
    const lower = await this.#muxer.createStream(options)
    const request = protocol === undefined ? undefined : this.#confirmed.get(protocol)
    if (protocol !== undefined && request !== undefined) {
      return this.#track(new OptimisticStream(lower, protocol, request, () => this.#confirmed.delete(protocol)))
    }
    const stream = this.#track(new MuxedStream(lower))
    // libp2p sets the protocol of a stream when it is negotiated.
    stream.addEventListener('close', () => {
      if (protocol !== undefined && stream.protocol === protocol)
        this.#confirmed.set(protocol, protocolRequest(protocol))
    })
    return stream
  }

  async close(options?: AbortOptions): Promise<void> {
    try {
      await Promise.all(this.streams.map((stream) => stream.close(options)))
      await this.#muxer.close(options)
    } finally {
      this.#connection.flush()
    }
  }

  abort(err: Error): void {
    this.#muxer.abort(err)
    this.#connection.flush()
  }

  #track(stream: MuxedStream): MuxedStream {
    this.streams.push(stream)
    stream.addEventListener('close', () => this.streams.splice(this.streams.indexOf(stream), 1))
    this.#observer?.(stream)
    return stream
  }
}
