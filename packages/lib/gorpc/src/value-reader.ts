import { ClusterError } from '@ipfs-cluster/api'
import * as msgpack from './msgpack/index.ts'

/** An encoded value. */
export interface RawValue {
  bytes: Uint8Array
  /** The offset of the value in the stream. */
  position: number
}

/** Reads msgpack values from a stream one by one. */
export class ValueReader {
  readonly #chunks: AsyncIterator<Uint8Array, void>
  readonly #framer = new msgpack.MsgpackFramer()
  readonly #maxTotal: number
  #position = 0

  /** @param maxTotal - maximum bytes of all values together */
  constructor(stream: AsyncIterable<Uint8Array, void>, maxTotal = Infinity) {
    this.#maxTotal = maxTotal
    this.#chunks = stream[Symbol.asyncIterator]()
  }

  /**
   * The next value; undefined at the end of the stream.
   *
   * @param maxBytes - a function if the limit can change while the value arrives
   * @throws ClusterError `ERR_BAD_ENCODING` if it is malformed or longer than `maxBytes`, `ERR_STREAM` if the stream
   * ends within it, and the stream's reason if it breaks
   */
  async next(maxBytes: number | (() => number)): Promise<RawValue | undefined> {
    for (;;) {
      const value = this.nextBuffered(typeof maxBytes === 'number' ? maxBytes : maxBytes())
      if (value !== undefined) return value
      const chunk = await this.#chunks.next()
      if (chunk.done !== true) this.#framer.push(chunk.value)
      else if (this.#framer.pending === 0) return undefined
      else throw new ClusterError('ERR_STREAM', 'unexpected EOF')
    }
  }

  /**
   * Like {@link next} without waiting; undefined if the value is incomplete.
   *
   * @throws ClusterError `ERR_BAD_ENCODING` if the value is malformed, or the peer exceeds a size limit
   */
  nextBuffered(maxBytes: number): RawValue | undefined {
    const bytes = this.#framer.next(maxBytes)
    if (bytes === undefined) return undefined
    const position = this.#position
    this.#position += bytes.length
    if (this.#position > this.#maxTotal)
      throw new ClusterError('ERR_BAD_ENCODING', `the peer sent more than ${this.#maxTotal} bytes`)
    return { bytes, position }
  }

  /**
   * Reads raw bytes between two values, in chunks.
   *
   * @throws ClusterError `ERR_STREAM` if the stream ends before `size` bytes
   */
  async *take(size: number): AsyncGenerator<Uint8Array, void, undefined> {
    let left = size
    let chunk = this.#framer.rest()
    while (chunk.length < left) {
      if (chunk.length > 0) yield chunk
      left -= chunk.length
      const next = await this.#chunks.next()
      if (next.done === true) throw new ClusterError('ERR_STREAM', 'unexpected EOF')
      chunk = next.value
    }
    this.#framer.push(chunk.subarray(left))
    if (left > 0) yield chunk.subarray(0, left)
  }

  /** Discards the rest of the stream, and resolves at its end. */
  async drain(): Promise<void> {
    while ((await this.#chunks.next()).done !== true);
  }
}

/** @throws ClusterError if the value has another type */
export function decodeValue<T>(codec: msgpack.MsgpackCodec<T>, { bytes, position }: RawValue): T {
  return msgpack.decodeMsgpack(codec, bytes, position)
}
