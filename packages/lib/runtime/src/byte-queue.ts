/** Chunks up to this size are copied: a view takes some hundred bytes, and keeps its whole buffer in memory. */
const SMALL_CHUNK = 1024

/** Size of a buffer in which small chunks are coalesced. */
const COALESCED_CHUNK = 16 * 1024

/**
 * Queue length at which small chunks start to be coalesced. A short call or file needs no buffer for its few chunks.
 */
const MIN_QUEUED = 8

/**
 * Queue of bytes that copies only small chunks. Unlike `Uint8ArrayList`, it coalesces them, so that input that arrives
 * byte by byte takes no object for each. Bytes that it has returned are never overwritten.
 */
export class ByteQueue {
  readonly #chunks: Uint8Array[] = []
  #length = 0
  /** Unused end of the buffer for small chunks. */
  #free = new Uint8Array(0)

  /** Queued bytes. */
  get length(): number {
    return this.#length
  }

  /** Appends bytes, which must not change afterwards. */
  push(chunk: Uint8Array): void {
    if (chunk.length === 0) return
    this.#length += chunk.length
    if (chunk.length > SMALL_CHUNK) this.#chunks.push(chunk)
    else if (this.#chunks.length < MIN_QUEUED) this.#chunks.push(new Uint8Array(chunk))
    else this.#coalesce(chunk)
  }

  /** Removes and returns the first chunk; undefined if the queue is empty. */
  shift(): Uint8Array | undefined {
    const chunk = this.#chunks.shift()
    this.#length -= chunk?.length ?? 0
    return chunk
  }

  /** Returns the next bytes, or all if there are fewer. */
  peek(size: number): Uint8Array[] {
    const next: Uint8Array[] = []
    let left = size
    for (const chunk of this.#chunks) {
      if (left <= 0) break
      next.push(chunk.length > left ? chunk.subarray(0, left) : chunk)
      left -= chunk.length
    }
    return next
  }

  /** Removes and returns the next bytes, or all if there are fewer. */
  take(size: number): Uint8Array[] {
    const taken: Uint8Array[] = []
    for (let left = size; left > 0;) {
      const chunk = this.shift()
      if (chunk === undefined) break
      if (chunk.length > left) this.#putBack(chunk.subarray(left))
      taken.push(chunk.subarray(0, left))
      left -= chunk.length
    }
    return taken
  }

  #putBack(chunk: Uint8Array): void {
    this.#chunks.unshift(chunk)
    this.#length += chunk.length
  }

  #coalesce(chunk: Uint8Array): void {
    if (this.#free.length < chunk.length) this.#free = new Uint8Array(COALESCED_CHUNK)
    const { buffer, byteOffset } = this.#free
    this.#free.set(chunk)
    this.#free = this.#free.subarray(chunk.length)
    const last = this.#chunks.at(-1)
    const isAdjacent = last?.buffer === buffer && last.byteOffset + last.length === byteOffset
    if (isAdjacent) this.#chunks.pop()
    const start = isAdjacent ? last.byteOffset : byteOffset
    this.#chunks.push(new Uint8Array(buffer, start, byteOffset + chunk.length - start))
  }
}
