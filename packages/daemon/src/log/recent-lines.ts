import type { LogLine } from '@ipfs-cluster/api'

/** Number of lines that are kept. */
const SIZE = 1000

/** The number of characters of a message that are kept. */
const MAX_LENGTH = 2000

/** The last lines of the log, for clients that read or follow it. */
export class RecentLines {
  readonly #ring: LogLine[] = []
  readonly #listeners = new Set<() => void>()
  /** Number of lines so far, which is the position of the next one. */
  #count = 0

  push(line: LogLine): void {
    const { message } = line
    const isLong = message.length > MAX_LENGTH
    // The text is copied, because a substring would keep the whole message in memory.
    const kept = isLong ? { ...line, message: Buffer.from(message.slice(0, MAX_LENGTH)).toString() } : line
    this.#ring[this.#count % SIZE] = kept
    this.#count++
    for (const wake of this.#listeners) wake()
  }

  /**
   * Yields the kept lines, then new lines if `follow` is set. A slow reader gets one line that counts the lines it
   * missed.
   */
  async *read({ follow, signal }: { follow: boolean; signal: AbortSignal }): AsyncGenerator<LogLine> {
    let position = Math.max(0, this.#count - SIZE)
    let resume = (): void => {}
    const wake = (): void => resume()
    this.#listeners.add(wake)
    signal.addEventListener('abort', wake)
    try {
      for (;;) {
        for (; position < this.#count; position++) {
          const oldest = this.#count - SIZE
          if (position < oldest) yield missed(oldest - position)
          position = Math.max(position, this.#count - SIZE)
          const line = this.#ring[position % SIZE]
          if (line !== undefined) yield line
        }
        if (!follow || signal.aborted) return
        await new Promise<void>((resolve) => (resume = resolve))
      }
    } finally {
      this.#listeners.delete(wake)
      signal.removeEventListener('abort', wake)
    }
  }
}

function missed(count: number): LogLine {
  const message = `log lines dropped because the client is reading too slowly: ${count}`
  return { time: new Date().toISOString(), level: 'warn', component: 'log', message, traceId: '', spanId: '' }
}
