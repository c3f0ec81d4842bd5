import type { AbortOptions, ConnectionProtector, MessageStream, MultiaddrConnection } from '@libp2p/interface'
import { byteStream } from '@libp2p/utils'

/** First message of an unencrypted connection: the header of multistream-select with its length. */
const GREETING = Buffer.from('\x13/multistream/1.0.0\n')

/**
 * The protector of a host without a cluster secret. If a dialer uses a secret, the host sends its greeting before it
 * closes the connection, as a Go peer does. js-libp2p would close the connection silently, which the dialer cannot
 * distinguish from a broken link.
 */
export const noSecret: ConnectionProtector = {
  async protect(connection: MultiaddrConnection, options?: AbortOptions): Promise<MessageStream> {
    if (connection.direction === 'outbound') return connection
    const bytes = byteStream(connection)
    const first = (await bytes.read(options))?.subarray()
    if (first === undefined) throw new Error('the other side closed the connection')
    const size = Math.min(first.length, GREETING.length)
    if (GREETING.subarray(0, size).equals(first.subarray(0, size))) {
      bytes.unwrap().unshift(first)
      return connection
    }
    connection.send(GREETING)
    throw new Error('the other side has a cluster secret')
  }
}
