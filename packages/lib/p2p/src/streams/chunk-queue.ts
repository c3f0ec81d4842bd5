import { ByteQueue, toError } from '@ipfs-cluster/runtime'

/** Receive buffer of a byte stream: unread chunks, the end, and the failure. */
export class ChunkQueue {
  readonly #onShrink: () => void
  readonly #broken = new AbortController()
  #chunks = new ByteQueue()
  #hasEnded = false
  #wake = (): void => {}

  /** @param onShrink - called when the queue has shrunk */
  constructor(onShrink: () => void) {
    this.#onShrink = onShrink
  }

  /** Unread bytes. */
  get size(): number {
    return this.#chunks.length
  }

  /** Aborts with the reason of {@link fail}. */
  get broken(): AbortSignal {
    return this.#broken.signal
  }

  /** Adds a received chunk; ignored after the end. */
  push(chunk: Uint8Array): void {
    if (this.#hasEnded || this.broken.aborted || chunk.length === 0) return
    this.#chunks.push(chunk)
    this.#wake()
  }

  /** Marks the end of the input; buffered chunks can still be read. */
  end(): void {
    this.#hasEnded = true
    this.#wake()
  }

  /** Breaks the stream. Buffered chunks can still be read, then the reason is thrown. */
  fail(reason: unknown): void {
    if (this.broken.aborted) return
    this.#broken.abort(toError(reason))
    this.#wake()
  }

  /** Discards the buffered chunks. */
  clear(): void {
    this.#chunks = new ByteQueue()
    this.#onShrink()
  }

  async *read(): AsyncGenerator<Uint8Array, void, undefined> {
    for (;;) {
      const chunk = this.#chunks.shift()
      if (chunk !== undefined) {
        this.#onShrink()
        yield chunk
      } else if (this.#hasEnded) {
        return
      } else {
        this.broken.throwIfAborted()
        await new Promise<void>((resolve) => (this.#wake = resolve))
      }
    }
  }
}
