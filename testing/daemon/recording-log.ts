import type { ComponentLogger, Logger } from '@ipfs-cluster/runtime'

/** A log that records its messages, with a method to wait for one. */
export class RecordingLog implements ComponentLogger {
  readonly messages: string[] = []
  readonly #listeners = new Set<() => void>()

  forComponent(): Logger {
    const keep = (message: string): void => {
      this.messages.push(message)
      for (const listener of this.#listeners) listener()
    }
    return { error: keep, warn: keep, info: keep, debug: keep }
  }

  /** Resolves with the nth message that matches. */
  async logged(pattern: RegExp, times = 1): Promise<string> {
    return new Promise((resolve) => {
      const check = (): void => {
        const found = this.messages.filter((message) => pattern.test(message))
        if (found.length < times) return
        this.#listeners.delete(check)
        resolve(found[times - 1]!)
      }
      this.#listeners.add(check)
      check()
    })
  }
}
