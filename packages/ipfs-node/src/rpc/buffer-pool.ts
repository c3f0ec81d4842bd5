const INITIAL_SIZE = 256 << 10

export interface PooledBuffer {
  bytes: Uint8Array
  /** Call when the bytes are not used any more. */
  release: () => void
}

/** Reads blocks from a request into reused buffers: allocating one for each block would cost more than all the rest. */
export class BufferPool {
  readonly #maxSize: number
  readonly #tooLarge: () => Error
  readonly #free: Uint8Array[] = []

  /**
   * @param maxSize - maximum size of a block, in bytes
   * @param tooLarge - creates the error for larger ones
   */
  constructor(maxSize: number, tooLarge: () => Error) {
    this.#maxSize = maxSize
    this.#tooLarge = tooLarge
  }

  async read(content: AsyncIterable<Uint8Array>): Promise<PooledBuffer> {
    let buffer = this.#free.pop() ?? new Uint8Array(INITIAL_SIZE)
    let length = 0
    for await (const chunk of content) {
      const size = length + chunk.length
      if (size > this.#maxSize) throw this.#tooLarge()
      if (size > buffer.length) buffer = enlarge(buffer, Math.max(size, buffer.length * 2))
      buffer.set(chunk, length)
      length = size
    }
    const used = buffer
    return { bytes: used.subarray(0, length), release: () => void this.#free.push(used) }
  }
}

function enlarge(buffer: Uint8Array, size: number): Uint8Array {
  const larger = new Uint8Array(size)
  larger.set(buffer)
  return larger
}
