import { STREAM_OPTIONS } from '@ipfs-cluster/p2p'
import type { MessageStream, Stream, StreamMuxer, StreamMuxerFactory } from '@libp2p/interface'
import { yamux } from '@libp2p/yamux'
import type { YamuxMuxerInit } from '@libp2p/yamux'

/**
 * Size of a yamux frame without data: a window update, a ping or a go-away
 * (https://github.com/hashicorp/yamux/blob/master/spec.md).
 */
const CONTROL_FRAME_SIZE = 12

/**
 * The first window of a bulk stream has this many bytes for each millisecond of a round trip, which yamux then doubles.
 * A nearby peer needs no larger window, and more data in flight would only delay the other streams.
 */
const BULK_WINDOW = { bytesPerMillisecond: 32 << 10, max: 4 << 20 }

/** The members of the library's stream that its options cannot set (docs/upstream/README.md). */
interface YamuxWindow {
  recvWindow: number
  /** Milliseconds; -1 until the first ping has returned. */
  getRTT(): number
  sendWindowUpdate(): void
}

export interface YamuxInit extends Pick<
  YamuxMuxerInit,
  'maxInboundStreams' | 'maxOutboundStreams' | 'maxEarlyStreams'
> {
  /**
   * Bytes to which the window of a stream can grow. The other side can make each stream buffer as many. To raise it
   * for one stream, see {@link expectBulk}.
   *
   * @default 16 MiB
   */
  maxWindow?: number
}

/** A muxer that can measure the round-trip time. */
export interface PingingMuxer extends StreamMuxer {
  ping(): Promise<number>
}

export interface YamuxFactory extends StreamMuxerFactory {
  createStreamMuxer(connection: MessageStream): PingingMuxer
}

/**
 * Builds every yamux muxer of the programs. It sends one ping, and nothing while the connection is idle: yamux enlarges
 * the window of a stream only after a ping has measured the round-trip time. Without it, a stream moves at most 256 KiB
 * in each round trip.
 *
 * The initial window is not an option. The library also assumes it of the other side, which Go peers would refuse.
 */
export function createYamux(init: YamuxInit = {}): () => YamuxFactory {
  const { maxWindow = STREAM_OPTIONS.maxReadBufferLength, ...limits } = init
  const factory = yamux({ ...limits, enableKeepAlive: false, streamOptions: { maxReadBufferLength: maxWindow } })()
  return () => ({
    protocol: factory.protocol,
    createStreamMuxer(connection) {
      const muxer = factory.createStreamMuxer(guard(connection))
      ping(muxer)
      return muxer
    }
  })
}

/**
 * Prepares a new stream of {@link createYamux} for a large download. Its window starts at the size that the distance of
 * the peer needs, instead of doubling for five round trips, and can grow to 16 MiB. Call it only for a stream that this
 * side has opened, because the other side can then make it buffer that much.
 */
export function expectBulk(stream: Stream): void {
  stream.maxReadBufferLength = STREAM_OPTIONS.maxReadBufferLength
  const window = stream as Stream & YamuxWindow
  const needed = Math.min(Math.floor(window.getRTT() * BULK_WINDOW.bytesPerMillisecond), BULK_WINDOW.max)
  if (needed <= window.recvWindow) return
  window.recvWindow = needed
  window.sendWindowUpdate()
}

/** The ping has no timeout, because yamux aborts the connection when the response to an abandoned ping arrives. */
export function ping(muxer: PingingMuxer): void {
  muxer.ping().catch(() => {})
}

/**
 * Makes yamux drop its control frames once the connection is closed for writing. It sends the first frame of a stream in
 * a microtask, where the error would end the process (docs/upstream/README.md).
 */
function guard(connection: MessageStream): MessageStream {
  const send: MessageStream['send'] = (frame) => {
    try {
      return connection.send(frame)
    } catch (err) {
      const isClosed = (err as Error).name === 'StreamStateError'
      if (isClosed && frame.byteLength === CONTROL_FRAME_SIZE) return false
      throw err
    }
  }
  return new Proxy(connection, {
    get(target, key) {
      const value: unknown = key === 'send' ? send : Reflect.get(target, key)
      // Methods need the connection itself, which has private fields.
      return typeof value === 'function' && key !== 'send' && key !== 'log' ? (value.bind(target) as unknown) : value
    }
  })
}
