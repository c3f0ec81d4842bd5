import { ClusterError } from '@ipfs-cluster/api'
import * as varint from 'uint8-varint'

/** Maximum bytes of a length varint. */
const MAX_HEADER = 5

const EMPTY = new Uint8Array(0)

/**
 * Decodes frames, which are messages with a varint length prefix, from chunks of any size. Use either {@link parts} or
 * {@link messages} for a stream. Unlike `LengthPrefixedDecoder` of `@libp2p/utils`, it keeps no chunks, and reports the
 * memory of an incomplete message.
 */
export class FrameReader {
  readonly #maxSize: number
  readonly #reserve: ((length: number) => void) | undefined
  /** Bytes of an incomplete length prefix. */
  #headerBytes = 0
  /** Length of the current message, and the number of its bytes that have not arrived. */
  #length = 0
  #missing = 0
  /** Start of the current message, with spare capacity. */
  #buffer: Uint8Array = EMPTY

  /**
   * @param maxSize - maximum size of a message, in bytes
   * @param reserve - called with the length of each message, which then gets a buffer of its own in one allocation. If
   * absent, memory grows only as bytes arrive, and a message can be a view of a chunk.
   */
  constructor(maxSize: number, reserve?: (length: number) => void) {
    this.#maxSize = maxSize
    this.#reserve = reserve
  }

  /** Received bytes of an incomplete frame; 0 between frames. */
  get pending(): number {
    return this.#missing > 0 ? varint.encodingLength(this.#length) + this.#length - this.#missing : this.#headerBytes
  }

  /**
   * Yields the parts of messages in a chunk, as views. An empty part stands for an empty message.
   *
   * @throws ClusterError `ERR_BAD_ENCODING` if a length is malformed or too large
   */
  *parts(chunk: Uint8Array): Generator<Uint8Array, void, undefined> {
    for (let start = 0; start < chunk.length;) {
      if (this.#missing === 0) {
        this.#readLength(chunk[start++] ?? 0)
        if (this.pending > 0) continue
      }
      const part = chunk.subarray(start, start + this.#missing)
      this.#missing -= part.length
      start += part.length
      yield part
    }
  }

  /** Yields the messages that a chunk completes. @throws like {@link parts} */
  *messages(chunk: Uint8Array): Generator<Uint8Array, void, undefined> {
    for (const part of this.parts(chunk)) {
      const message = part.length === this.#length && this.#reserve === undefined ? part : this.#append(part)
      if (this.#missing > 0) return
      this.#buffer = EMPTY
      yield message
    }
  }

  #readLength(byte: number): void {
    if (this.#headerBytes === 0) this.#length = 0
    this.#length += (byte & 0x7f) * 128 ** this.#headerBytes++
    if (this.#length > this.#maxSize) {
      throw malformed(`message too large: at least ${this.#length} bytes, but the limit is ${this.#maxSize}`)
    }
    if (byte < 0x80) {
      this.#headerBytes = 0
      this.#missing = this.#length
      this.#reserve?.(this.#length)
    } else if (this.#headerBytes === MAX_HEADER) {
      throw new ClusterError('ERR_BAD_ENCODING', 'malformed length prefix: too long, more than five bytes')
    }
  }

  #append(part: Uint8Array): Uint8Array {
    const end = this.#length - this.#missing
    if (end > this.#buffer.length) {
      const grown =
        this.#reserve === undefined
          ? new Uint8Array(Math.min(2 * end, this.#length))
          : Buffer.allocUnsafeSlow(this.#length)
      grown.set(this.#buffer)
      this.#buffer = grown
    }
    this.#buffer.set(part, end - part.length)
    return this.#buffer
  }
}

/**
 * Decodes length-prefixed messages, as used by bitswap and our own protocols. A message can be a view of a
 * larger chunk: copy what you keep.
 *
 * @param maxSize - largest accepted message in bytes; buffers little more than one message
 * @param onBuffered - called after each chunk with the bytes of the incomplete message
 * @throws ClusterError `ERR_BAD_ENCODING` if a message is larger, or the stream ends within one
 */
export async function* readFrames(
  source: AsyncIterable<Uint8Array>,
  maxSize: number,
  onBuffered?: (bytes: number) => void
): AsyncGenerator<Uint8Array, void, undefined> {
  const frames = new FrameReader(maxSize)
  for await (const chunk of source) {
    for (const message of frames.messages(chunk)) yield message
    onBuffered?.(frames.pending)
  }
  if (frames.pending > 0) throw malformed('the stream ended within a message')
}

/** Prefixes a message with its length. */
export function frame(message: Uint8Array): Uint8Array {
  const start = varint.encodingLength(message.length)
  const framed = new Uint8Array(start + message.length)
  framed.set(message, start)
  return varint.encode(message.length, framed)
}

/** The length that precedes a message, for long messages that should not be copied. */
export function frameHeader(length: number): Uint8Array {
  return varint.encode(length)
}

function malformed(reason: string): ClusterError {
  return new ClusterError('ERR_BAD_ENCODING', `malformed stream: ${reason}`)
}
