import type { MessageStream, StreamMuxerFactory } from '@libp2p/interface'

/**
 * Size of a yamux frame without data: a window update, a ping or a go-away
 * (https://github.com/hashicorp/yamux/blob/master/spec.md).
 */
const CONTROL_FRAME_SIZE = 12

/**
 * Makes yamux drop its control frames once the connection is closed for writing. It sends the first frame of a stream in
 * a microtask, where the error would end the process (docs/upstream/yamux-closed-connection.md).
 */
export function guardYamux(create: () => StreamMuxerFactory): () => StreamMuxerFactory {
  return () => {
    const factory = create()
    return {
      protocol: factory.protocol,
      createStreamMuxer: (connection) => factory.createStreamMuxer(guard(connection))
    }
  }
}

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
