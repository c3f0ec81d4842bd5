import { toError } from '@ipfs-cluster/runtime'

/**
 * Chunks up to this size are coalesced while they wait, since a stream of single bytes would cost an object for each.
 */
const SMALL_CHUNK = 1024
const COALESCED_CHUNK = 16 * 1024

/** Waiting chunks from which on that is done: the few of a short call are not worth a buffer. */
const MIN_WAITING = 8

/** Receive buffer of a byte stream: unread chunks, the end, and the failure. */
export class ChunkQueue {
  readonly #onShrink: () => void
  readonly #broken = new AbortController()
  #chunks: Uint8Array[] = []
  /** Buffer of coalesced chunks, of which the last chunk may be a view, and its fill level. */
  #coalesced = { buffer: new Uint8Array(0), end: 0 }
  #size = 0
  #hasEnded = false
  #wake = (): void => {}

  /** @param onShrink - called when the queue has shrunk */
  constructor(onShrink: () => void) {
    this.#onShrink = onShrink
  }

  /** Unread bytes. */
  get size(): number {
    return this.#size
  }

  /** Aborts with the reason of {@link fail}. */
  get broken(): AbortSignal {
    return this.#broken.signal
  }

  /** Adds a received chunk; ignored after the end. */
  push(chunk: Uint8Array): void {
    if (this.#hasEnded || this.broken.aborted || chunk.length === 0) return
    if (chunk.length > SMALL_CHUNK || this.#chunks.length < MIN_WAITING) this.#chunks.push(chunk)
    else this.#coalesce(chunk)
    this.#size += chunk.length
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
    this.#chunks = []
    this.#size = 0
    this.#onShrink()
  }

  /** Appends a small chunk to the last one, if that is coalesced too. */
  #coalesce(chunk: Uint8Array): void {
    const last = this.#chunks.at(-1)
    const { buffer, end } = this.#coalesced
    const isOpen = last?.buffer === buffer.buffer && end + chunk.length <= buffer.length
    const target = isOpen ? this.#coalesced : { buffer: new Uint8Array(COALESCED_CHUNK), end: 0 }
    const start = isOpen ? end - last.length : 0
    target.buffer.set(chunk, target.end)
    target.end += chunk.length
    this.#coalesced = target
    if (isOpen) this.#chunks.pop()
    this.#chunks.push(target.buffer.subarray(start, target.end))
  }

  async *read(): AsyncGenerator<Uint8Array, void, undefined> {
    for (;;) {
      const chunk = this.#chunks.shift()
      if (chunk !== undefined) {
        this.#size -= chunk.length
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
