/** Maximum number of concurrent writes. */
const SIZE = 16

interface Write {
  done: Promise<void>
  then: (() => Promise<void>) | undefined
}

/** Runs several writes concurrently, so that the next blocks are read and hashed meanwhile. */
export class WriteWindow {
  readonly #running: Write[] = []

  /**
   * Adds a write, and waits for the oldest one if too many are running.
   *
   * @param then - called after the write, in the order in which the writes were added
   */
  async add(done: Promise<void>, then?: () => Promise<void>): Promise<void> {
    // Errors are handled when the write is the oldest one.
    done.catch(() => {})
    this.#running.push({ done, then })
    if (this.#running.length > SIZE) await this.#finishOldest()
  }

  /** Waits for all writes. */
  async end(): Promise<void> {
    while (this.#running.length > 0) await this.#finishOldest()
  }

  async #finishOldest(): Promise<void> {
    const oldest = this.#running.shift()
    await oldest?.done
    await oldest?.then?.()
  }
}
