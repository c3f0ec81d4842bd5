import { ByteQueue } from '@ipfs-cluster/runtime'
import { joined, piecesOf } from '../pieces.ts'
import { ClusterError } from '@ipfs-cluster/api'

/** Maximum length of a varint whose value a number represents exactly. */
const MAX_VARINT_BYTES = 8

/** Reads given numbers of bytes from a stream. Buffers no more than the chunk that contains the last of them. */
export class ByteReader {
  readonly #source: AsyncIterator<Uint8Array | readonly Uint8Array[]>
  readonly #pieces = new ByteQueue()
  /** Bytes up to the end that {@link endAfter} sets. */
  #left = Infinity

  constructor(source: AsyncIterable<Uint8Array | readonly Uint8Array[]>) {
    this.#source = source[Symbol.asyncIterator]()
  }

  /** Bytes that can be read without waiting. */
  get buffered(): number {
    return Math.min(this.#pieces.length, this.#left)
  }

  /** Ignores everything after this number of further bytes. */
  endAfter(bytes: number): void {
    this.#left = bytes
  }

  /**
   * True if no bytes are left.
   *
   * @throws ClusterError `ERR_BAD_CAR` if the stream is truncated
   */
  async isAtEnd(): Promise<boolean> {
    while (this.#left > 0 && this.#pieces.length === 0) {
      if (await this.#fill()) continue
      if (Number.isFinite(this.#left)) throw truncated()
      return true
    }
    return this.#left === 0
  }

  /** @throws ClusterError `ERR_BAD_CAR` if the stream is truncated */
  async read(size: number): Promise<Uint8Array> {
    if (size > this.#left) throw truncated()
    while (this.#pieces.length < size) if (!(await this.#fill())) throw truncated()
    this.#left -= size
    return joined(this.#pieces.take(size))
  }

  /** @throws ClusterError `ERR_BAD_CAR` if the stream is truncated */
  async skip(size: number): Promise<void> {
    while (size > this.#pieces.length) {
      size -= this.#pieces.length
      await this.read(this.#pieces.length)
      if (!(await this.#fill())) throw truncated()
    }
    await this.read(size)
  }

  /** Reads an [unsigned varint](https://github.com/multiformats/unsigned-varint). */
  async readVarint(): Promise<number> {
    let value = 0
    for (let i = 0; i < MAX_VARINT_BYTES; i++) {
      const [byte = 0] = await this.read(1)
      value += (byte & 0x7f) * 2 ** (7 * i)
      if (byte < 0x80) return value
    }
    throw new ClusterError('ERR_BAD_CAR', 'malformed CAR: varint overflows')
  }

  async close(): Promise<void> {
    await this.#source.return?.()
  }

  async #fill(): Promise<boolean> {
    const next: IteratorResult<Uint8Array | readonly Uint8Array[], unknown> = await this.#source.next()
    if (next.done === true) return false
    for (const piece of piecesOf(next.value)) this.#pieces.push(piece)
    return true
  }
}

/** The message of the Go release for all truncated CARs. */
function truncated(): ClusterError {
  return new ClusterError('ERR_BAD_CAR', 'unexpected EOF')
}
