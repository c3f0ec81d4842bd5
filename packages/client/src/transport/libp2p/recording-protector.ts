import { privateStream } from '@ipfs-cluster/p2p/encryption'
import type { AbortOptions, ConnectionProtector, MessageStream, MultiaddrConnection } from '@libp2p/interface'

/** Time limit for the exchange of nonces in milliseconds, unless the caller passes a signal. */
const TIMEOUT = 3000

/**
 * Encrypts connections of a private network, and records whether one was established. If a handshake fails on an
 * established connection, the other side uses a different secret; libp2p itself reports only a broken connection.
 */
export class RecordingProtector implements ConnectionProtector {
  hasConnected = false
  readonly #secret: Uint8Array | undefined

  /** @param secret - 32 bytes; undefined if there is no private network */
  constructor(secret: Uint8Array | undefined) {
    this.#secret = secret
  }

  async protect(
    connection: MultiaddrConnection,
    options: AbortOptions = { signal: AbortSignal.timeout(TIMEOUT) }
  ): Promise<MessageStream> {
    this.hasConnected = true
    return this.#secret === undefined ? connection : privateStream(connection, { secret: this.#secret }, options)
  }
}
