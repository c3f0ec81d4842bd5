import type { ServerResponse } from 'node:http'

/** Responses that are being produced, each with the controller that aborts it. */
export class InFlight {
  readonly #aborts = new Set<AbortController>()
  #onIdle: (() => void) | undefined

  /**
   * Tracks a response until it is written or the client disconnects.
   *
   * @param timeout - milliseconds after which the connection is reset, or 0 for no limit
   * @returns a controller that aborts when the client disconnects
   */
  track(response: ServerResponse, timeout: number): AbortController {
    const abort = new AbortController()
    this.#aborts.add(abort)
    const timer = timeout > 0 ? setTimeout(() => response.destroy(), timeout) : undefined
    response.on('close', () => {
      clearTimeout(timer)
      this.#aborts.delete(abort)
      if (!response.writableFinished) abort.abort(new Error('the client disconnected'))
      if (this.#aborts.size === 0) this.#onIdle?.()
    })
    return abort
  }

  abortAll(reason: Error): void {
    for (const abort of this.#aborts) abort.abort(reason)
  }

  /** Resolves when no response is in flight, or after a number of milliseconds. */
  async idle(timeout: number): Promise<void> {
    if (this.#aborts.size === 0) return
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#onIdle = resolve
    const timer = setTimeout(resolve, timeout)
    await promise
    clearTimeout(timer)
  }
}
