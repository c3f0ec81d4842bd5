/** Maximum bytes of the concurrent writes. */
const WINDOW_BYTES = 4 << 20

/** Bytes that a write counts at least, which limits the number of writes. */
const MIN_WRITE_BYTES = 8 << 10

interface Write {
  done: Promise<void>
  bytes: number
  then: (() => Promise<void>) | undefined
}

/**
 * Runs several writes concurrently, so that the next blocks are read and hashed meanwhile, and small blocks share a
 * system call.
 */
export class WriteWindow {
  readonly #running: Write[] = []
  #bytes = 0

  /**
   * Adds a write, and waits for the oldest ones while the window is full.
   *
   * @param size - bytes of memory that the write holds
   * @param then - called after the write, in the order in which the writes were added
   */
  async add(done: Promise<void>, size: number, then?: () => Promise<void>): Promise<void> {
    // Errors are handled when the write is the oldest one.
    done.catch(() => {})
    const bytes = Math.max(size, MIN_WRITE_BYTES)
    this.#running.push({ done, bytes, then })
    this.#bytes += bytes
    while (this.#bytes > WINDOW_BYTES) await this.#finishOldest()
  }

  /** Waits for all writes. */
  async end(): Promise<void> {
    while (this.#running.length > 0) await this.#finishOldest()
  }

  async #finishOldest(): Promise<void> {
    const oldest = this.#running.shift()
    this.#bytes -= oldest?.bytes ?? 0
    await oldest?.done
    await oldest?.then?.()
  }
}
