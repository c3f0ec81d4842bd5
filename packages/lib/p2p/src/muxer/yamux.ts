import { STREAM_OPTIONS } from '@ipfs-cluster/p2p'
import type { MessageStream, StreamMuxer, StreamMuxerFactory } from '@libp2p/interface'
import { yamux } from '@libp2p/yamux'
import type { YamuxMuxerInit } from '@libp2p/yamux'

/**
 * Size of a yamux frame without data: a window update, a ping or a go-away
 * (https://github.com/hashicorp/yamux/blob/master/spec.md).
 */
const CONTROL_FRAME_SIZE = 12

export interface YamuxInit extends Pick<
  YamuxMuxerInit,
  'maxInboundStreams' | 'maxOutboundStreams' | 'maxEarlyStreams'
> {
  /**
   * Bytes to which the window of a stream can grow. The other side can make each stream buffer as many. To change it
   * for one stream, set its `maxReadBufferLength`.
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

/** The ping has no timeout, because yamux aborts the connection when the response to an abandoned ping arrives. */
export function ping(muxer: PingingMuxer): void {
  muxer.ping().catch(() => {})
}

/**
 * Makes yamux drop its control frames once the connection is closed for writing. It sends the first frame of a stream in
 * a microtask, where the error would end the process (docs/upstream/yamux-closed-connection.md).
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
