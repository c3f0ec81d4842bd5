import { Duplex } from 'node:stream'
import type { ByteStream } from '@ipfs-cluster/p2p'
import { toError } from '@ipfs-cluster/runtime'
import { TransportError } from '../../errors.ts'

/** A stream to a peer as a connection for `node:http`. A reset takes effect after the bytes that preceded it. */
export class StreamConnection extends Duplex {
  readonly #stream: ByteStream
  readonly #chunks: AsyncIterator<Uint8Array, void, undefined>

  constructor(stream: ByteStream) {
    // Read-ahead is disabled, because a failure would discard the buffered bytes.
    super({ readableHighWaterMark: 0 })
    this.#stream = stream
    this.#chunks = stream[Symbol.asyncIterator]()
  }

  override _read(): void {
    this.#chunks.next().then(
      ({ value }) => this.push(value ?? null),
      (cause: unknown) =>
        this.destroy(isReset(cause) ? new TransportError('ERR_UNREACHABLE', 'stream reset', { cause }) : toError(cause))
    )
  }

  override _write(chunk: Uint8Array, _encoding: string, done: () => void): void {
    // A failed write never calls `done`, which stalls the upload. The reader gets the cause, after the response if
    // there is one.
    this.#stream.write(chunk).then(done, () => {})
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#stream.abort(error ?? new Error('the request has ended'))
    done(error)
  }
}

function isReset(cause: unknown): boolean {
  return cause instanceof Error && 'code' in cause && cause.code === 'ERR_STREAM'
}
