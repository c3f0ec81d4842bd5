import type { Stream } from '@libp2p/interface'
import { UnsupportedProtocolError } from '@libp2p/interface'
import { frame } from '@ipfs-cluster/p2p'
import { MuxedStream } from './muxed-stream.ts'

type Bytes = Parameters<Stream['send']>[0]

/**
 * Multistream-select request for one protocol. The response is identical if the other side supports it
 * (https://github.com/multiformats/multistream-select).
 */
export function protocolRequest(protocol: string): Uint8Array {
  return Buffer.concat(['/multistream/1.0.0', protocol].map((line) => frame(Buffer.from(`${line}\n`))))
}

/**
 * A stream with optimistic protocol negotiation: the request is sent together with the first data instead of waiting for
 * the response, as Go peers do. The reader receives only the bytes that follow the response.
 */
export class OptimisticStream extends MuxedStream {
  readonly #onRefused: () => void
  /** Part of the expected response that has not arrived yet. */
  #missing: Uint8Array

  /**
   * @param request - the result of {@link protocolRequest} for the protocol
   * @param onRefused - called if the other side no longer supports the protocol; the stream is aborted then
   */
  constructor(stream: Stream, protocol: string, request: Uint8Array, onRefused: () => void) {
    super(stream, protocol)
    this.#onRefused = onRefused
    this.#missing = request
    stream.send(request)
  }

  override onData(data: Bytes): void {
    if (this.#missing.length === 0) {
      super.onData(data)
      return
    }
    const bytes = data.subarray()
    const size = Math.min(bytes.length, this.#missing.length)
    if (Buffer.compare(bytes.subarray(0, size), this.#missing.subarray(0, size)) !== 0) {
      this.#refuse()
      return
    }
    this.#missing = this.#missing.subarray(size)
    super.onData(bytes.subarray(size))
  }

  override onRemoteCloseWrite(): void {
    if (this.#missing.length > 0) this.#refuse()
    else super.onRemoteCloseWrite()
  }

  #refuse(): void {
    this.#onRefused()
    this.abort(new UnsupportedProtocolError(`failed to open stream: protocols not supported: [${this.protocol}]`))
  }
}
