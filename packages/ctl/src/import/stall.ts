import { formatGoDuration } from '@ipfs-cluster/api'
import { TransportError } from '@ipfs-cluster/client'
import { abortable } from '@ipfs-cluster/runtime'

/** Longest delay of a timer in milliseconds. A longer one would fire at once. */
const MAX_DELAY = 2 ** 31 - 1

/** Aborts one request if it stalls. Only the time spent waiting for the server counts. */
export class StallTimer {
  readonly #controller = new AbortController()
  readonly #server: string
  readonly #timeout: number
  #timer: NodeJS.Timeout | undefined

  /** @param timeout - milliseconds without progress */
  constructor(server: string, timeout: number) {
    this.#server = server
    this.#timeout = Math.min(timeout, MAX_DELAY)
  }

  get signal(): AbortSignal {
    return this.#controller.signal
  }

  /** Restarts the timer of the current wait. */
  refresh(): void {
    this.#timer?.refresh()
  }

  /** @throws TransportError `ERR_TIMEOUT` if the promise does not settle within the stall timeout */
  async wait<T>(promise: Promise<T>): Promise<T> {
    this.#timer = setTimeout(() => {
      const message = `${this.#server} made no progress for ${formatGoDuration(this.#timeout)} (--stall-timeout)`
      this.#controller.abort(new TransportError('ERR_TIMEOUT', message, { answered: true }))
    }, this.#timeout)
    try {
      return await abortable(promise, { signal: this.signal })
    } finally {
      clearTimeout(this.#timer)
      this.#timer = undefined
    }
  }

  /** Applies {@link wait} to each item. Aborts the request when the iteration ends. */
  async *each<T>(items: AsyncIterable<T>): AsyncGenerator<T, void, void> {
    const iterator = items[Symbol.asyncIterator]()
    try {
      for (;;) {
        const next = await this.wait(iterator.next())
        if (next.done === true) return
        yield next.value
      }
    } finally {
      this.#controller.abort()
    }
  }
}
