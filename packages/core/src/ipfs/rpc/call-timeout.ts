import { LinkedAbortController } from '@ipfs-cluster/runtime'

/** The longest delay that a Node timer accepts: about 24 days. */
export const MAX_DELAY = 2 ** 31 - 1

/**
 * `total` covers the whole call, and `idle` each wait for the node within it. `progress` covers the time between two calls of
 * `restart`, for a node that also sends reports without progress.
 */
export type CallTimeoutKind = 'total' | 'idle' | 'progress'

/**
 * Timeout of a call to the IPFS node. Its signal aborts on expiry, or together with the caller's signal. A timeout of
 * kind `idle` can be paused while the node waits for us.
 */
export class CallTimeout {
  readonly #controller: LinkedAbortController
  readonly #kind: CallTimeoutKind
  readonly #timer: NodeJS.Timeout | undefined
  #isPaused = false

  /**
   * @param milliseconds - 0 disables the timeout, not the caller's signal
   * @param createError - creates the error that the call ends with on expiry
   * @throws the reason of the caller's signal if that has aborted
   */
  constructor(kind: CallTimeoutKind, milliseconds: number, caller: AbortSignal | undefined, createError: () => Error) {
    this.#kind = kind
    caller?.throwIfAborted()
    this.#controller = new LinkedAbortController(caller)
    if (milliseconds > 0) {
      const onTimer = (): void => {
        if (!this.#isPaused) this.abort(createError())
      }
      // The timer does not need to keep the process alive, because the connection does.
      this.#timer = setTimeout(onTimer, Math.min(milliseconds, MAX_DELAY)).unref()
    }
  }

  get signal(): AbortSignal {
    return this.#controller.signal
  }

  abort(reason: unknown): void {
    this.#controller.abort(reason)
  }

  /** Restarts the timeout after progress. */
  restart(): void {
    this.#timer?.refresh()
  }

  /** Stops an `idle` timeout until `resume` is called. */
  pause(): void {
    this.#isPaused = this.#kind === 'idle'
  }

  resume(): void {
    if (!this.#isPaused) return
    this.#isPaused = false
    this.restart()
  }

  /** Releases the timer and the caller's signal. Must be called when the call has ended. */
  dispose(): void {
    clearTimeout(this.#timer)
    this.#controller[Symbol.dispose]()
  }
}
