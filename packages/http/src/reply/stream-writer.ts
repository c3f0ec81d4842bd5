import { once } from 'node:events'
import type { ServerResponse } from 'node:http'
import { FRAME_PREFIX_SIZE } from '@ipfs-cluster/api'
import type { ClosingRecord } from '@ipfs-cluster/api'
import { yieldIfDue } from '@ipfs-cluster/runtime'
import { STREAM_BUFFER, STREAM_CHUNK } from './defaults.ts'
import type { LineBytes } from './reply.ts'

/**
 * Writes lines or bytes to a response, no faster than the client reads. Small pieces that follow each other quickly
 * share a chunk; a piece is sent at once if the next one takes time.
 */
export class StreamWriter {
  readonly #response: ServerResponse
  readonly #onOpen: () => void
  readonly #isFramed: boolean
  /** Pending text. A stream consists of either text or bytes. */
  #pendingText = ''
  #pendingBytes: Uint8Array[] = []
  #pendingLength = 0
  #isScheduled = false
  #isOpen = false
  #bytes = 0

  /**
   * @param onOpen - writes the head; called before the first piece
   * @param options - `isFramed` writes the format of `FRAMED_STREAM_TYPE`
   */
  constructor(response: ServerResponse, onOpen: () => void, { isFramed = false } = {}) {
    this.#response = response
    this.#onOpen = onOpen
    this.#isFramed = isFramed
  }

  /** Bytes written so far, without framing. */
  get bytes(): number {
    return this.#bytes
  }

  /** Writes the head, unless it is written already. */
  open(): void {
    if (this.#isOpen) return
    this.#isOpen = true
    this.#onOpen()
  }

  /** Writes all pieces. @throws the error of the source, or the reason of the signal */
  async writeAll(
    pieces: AsyncIterable<string | LineBytes> | AsyncIterable<Uint8Array>,
    signal: AbortSignal
  ): Promise<void> {
    try {
      for await (const piece of pieces) {
        signal.throwIfAborted()
        this.open()
        this.#add(piece)
        // Slow sources need backpressure too, because a client that reads nothing must not exhaust the memory.
        if (this.#isFull) await drained(this.#response, signal)
        await yieldIfDue()
      }
    } finally {
      this.#flush()
    }
  }

  /** Ends the frames of a framed stream. */
  writeClosingRecord(record: ClosingRecord): void {
    this.#response.write(Buffer.concat([framePrefix(0), Buffer.from(JSON.stringify(record))]))
  }

  get #isFull(): boolean {
    return this.#response.writableNeedDrain && this.#response.writableLength >= STREAM_BUFFER
  }

  /** Queues a piece. Large pieces are not copied, because node:http sends all writes of one tick in one system call. */
  #add(piece: string | LineBytes | Uint8Array): void {
    if (typeof piece === 'string') this.#pendingText += piece
    else if ('release' in piece) {
      this.#flush()
      return this.#write(piece.bytes, () => piece.release())
    } else if (piece.length >= STREAM_CHUNK) {
      this.#flush()
      return this.#write(piece)
    } else this.#pendingBytes.push(piece)
    this.#pendingLength += piece.length
    if (this.#pendingLength >= STREAM_CHUNK) this.#flush()
    else this.#schedule()
  }

  /** Flushes in the next iteration of the event loop: until then, pieces that are ready join the chunk. */
  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    setImmediate(() => {
      this.#isScheduled = false
      this.#flush()
    })
  }

  #flush(): void {
    if (this.#pendingLength === 0) return
    const chunk = this.#pendingText === '' ? Buffer.concat(this.#pendingBytes) : this.#pendingText
    this.#pendingText = ''
    this.#pendingBytes = []
    this.#pendingLength = 0
    if (!this.#response.destroyed) this.#write(chunk)
  }

  #write(chunk: string | Uint8Array, onSent?: () => void): void {
    const size = Buffer.byteLength(chunk)
    this.#bytes += size
    if (this.#isFramed && size > 0) this.#response.write(framePrefix(size))
    this.#response.write(chunk, onSent)
  }
}

function framePrefix(size: number): Buffer {
  const prefix = Buffer.allocUnsafe(FRAME_PREFIX_SIZE)
  prefix.writeUInt32BE(size)
  return prefix
}

/** Resolves when a response accepts more data. @throws the reason of the signal */
async function drained(response: ServerResponse, signal: AbortSignal): Promise<void> {
  await once(response, 'drain', { signal }).catch((err: unknown) => {
    signal.throwIfAborted()
    throw err
  })
}
