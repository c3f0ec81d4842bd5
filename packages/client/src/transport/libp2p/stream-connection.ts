import type { ByteStream } from '@ipfs-cluster/p2p'
import { TransportError } from '../../errors.ts'
import type { Connection } from '../socket/connection.ts'

/** A connection over a stream to a peer. */
export class StreamConnection implements Connection {
  readonly #stream: ByteStream
  readonly #chunks: AsyncIterator<Uint8Array, void, undefined>

  constructor(stream: ByteStream) {
    this.#stream = stream
    this.#chunks = stream[Symbol.asyncIterator]()
  }

  async next(): Promise<Uint8Array | undefined> {
    try {
      return (await this.#chunks.next()).value ?? undefined
    } catch (cause) {
      if (isReset(cause)) throw new TransportError('ERR_UNREACHABLE', 'stream reset', { cause })
      throw cause
    }
  }

  async write(bytes: Uint8Array): Promise<boolean> {
    try {
      await this.#stream.write(bytes)
      return true
    } catch {
      // The reader gets the cause, after the response if there is one.
      return false
    }
  }

  destroy(cause: unknown = new Error('the request has ended')): void {
    this.#stream.abort(cause instanceof Error ? cause : new Error(String(cause)))
  }
}

function isReset(cause: unknown): boolean {
  return cause instanceof Error && 'code' in cause && cause.code === 'ERR_STREAM'
}
