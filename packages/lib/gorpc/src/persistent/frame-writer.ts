import type { AbortOptions } from '@ipfs-cluster/runtime'
import { frame, frameHeader } from '@ipfs-cluster/p2p'
import type { ByteStream } from '@ipfs-cluster/p2p'

/** Size above which a frame is not copied to be written together with its length. */
const MAX_COPIED = 4096

/** Writes frames to a persistent stream, one after the other. */
export class FrameWriter {
  readonly #stream: ByteStream
  #held = new Uint8Array(0)

  constructor(stream: ByteStream) {
    this.#stream = stream
  }

  /** Waits while the send buffer of the stream is full. */
  async send(bytes: Uint8Array, options?: AbortOptions): Promise<void> {
    const isSmall = bytes.length <= MAX_COPIED
    const first = isSmall ? frame(bytes) : frameHeader(bytes.length)
    const held = this.#held
    this.#held = new Uint8Array(0)
    await this.#stream.write(held.length > 0 ? Buffer.concat([held, first]) : first, options)
    if (!isSmall) await this.#stream.write(bytes, options)
  }

  /** Sends a small frame together with the next one, which saves a packet. */
  hold(bytes: Uint8Array): void {
    this.#held = Uint8Array.from(frame(bytes))
  }
}
