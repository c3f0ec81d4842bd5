import { once } from 'node:events'
import type { ServerResponse } from 'node:http'
import { STREAM_BUDGET, STREAM_BUFFER, STREAM_CHUNK } from './defaults.ts'
import { EventLoopBudget } from './event-loop-budget.ts'
import type { LineBytes } from './reply.ts'

/** Shared by all responses of the process. */
const budget = new EventLoopBudget(STREAM_BUDGET)

/**
 * Writes lines to a response, no faster than the client reads. Lines that follow each other quickly share a chunk; a line
 * is sent at once if the next one takes time.
 */
export class LineWriter {
  readonly #response: ServerResponse
  readonly #onOpen: () => void
  #pending = ''
  #isScheduled = false
  #isOpen = false
  #bytes = 0

  /** @param onOpen - writes the head; called before the first line */
  constructor(response: ServerResponse, onOpen: () => void) {
    this.#response = response
    this.#onOpen = onOpen
  }

  /** Bytes written so far. */
  get bytes(): number {
    return this.#bytes
  }

  /** Writes the head now. */
  open(): void {
    this.#isOpen = true
    this.#onOpen()
  }

  /** Writes all lines. @throws the error of the source, or the reason of the signal */
  async writeAll(lines: AsyncIterable<string | LineBytes>, signal: AbortSignal): Promise<void> {
    try {
      for await (const line of lines) {
        signal.throwIfAborted()
        if (!this.#isOpen) this.open()
        if (typeof line === 'string') this.#append(line)
        else this.#writeBytes(line)
        // Slow lines need it too: a client that reads none of them must not fill the memory.
        if (this.#isFull) await drained(this.#response, signal)
        if (budget.isExhausted) await budget.renew()
      }
    } finally {
      this.#flush()
    }
  }

  get #isFull(): boolean {
    return this.#response.writableNeedDrain && this.#response.writableLength >= STREAM_BUFFER
  }

  /** Does not copy the bytes: node:http sends all that is written in one tick by one system call. */
  #writeBytes(lines: LineBytes): void {
    this.#flush()
    this.#bytes += lines.bytes.length
    this.#response.write(lines.bytes, () => lines.release())
  }

  #append(line: string): void {
    this.#pending += line
    if (this.#pending.length >= STREAM_CHUNK) this.#flush()
    else this.#schedule()
  }

  /** Flushes in the next iteration of the event loop: until then, lines that are ready join the chunk. */
  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    setImmediate(() => {
      this.#isScheduled = false
      this.#flush()
    })
  }

  #flush(): void {
    if (this.#pending === '') return
    const text = this.#pending
    this.#pending = ''
    if (this.#response.destroyed) return
    this.#bytes += Buffer.byteLength(text)
    this.#response.write(text)
  }
}

/** Resolves when a response takes more data. @throws the reason of the signal */
export async function drained(response: ServerResponse, signal: AbortSignal): Promise<void> {
  await once(response, 'drain', { signal }).catch((err: unknown) => {
    signal.throwIfAborted()
    throw err
  })
}
