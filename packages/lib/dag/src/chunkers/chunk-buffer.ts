import { ByteQueue } from '@ipfs-cluster/runtime'
import { MIN_PART_BYTES } from '../defaults.ts'
import { joined } from '../pieces.ts'
import type { Chunker } from './chunker.ts'

/**
 * Splits content that arrives in pieces of any size into chunks. Copies only small pieces, and
 * buffers one chunk and one piece at most.
 *
 * @example
 * buffer.push(piece)
 * for (let chunk = buffer.next(); chunk !== undefined; chunk = buffer.next()) store(chunk)
 */
export class ChunkBuffer {
  readonly #chunker: Chunker
  readonly #pieces = new ByteQueue()

  constructor(chunker: Chunker) {
    this.#chunker = chunker
  }

  /** Adds content. Chunks share its memory, so the bytes must not change afterwards. */
  push(piece: Uint8Array): void {
    this.#pieces.push(piece)
  }

  /**
   * Returns the next chunk in one or more pieces; undefined while its end is not known.
   *
   * @param isEnd - true if no more content follows
   */
  next(isEnd: boolean = false): Uint8Array[] | undefined {
    const { maxSize } = this.#chunker
    const { length } = this.#pieces
    if (length === 0 || (!isEnd && length < maxSize)) return undefined
    const size = this.#chunker.cut(this.#pieces.peek(maxSize))
    const pieces = this.#pieces.take(size)
    return pieces.length * MIN_PART_BYTES > size ? [joined(pieces)] : pieces
  }
}
