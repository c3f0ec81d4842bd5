import type { AbortOptions } from '../startable.ts'

/** A signal that aborts with any of the given ones, or after the timeout. */
export function withTimeout(milliseconds: number, ...signals: (AbortSignal | undefined)[]): AbortSignal {
  return AbortSignal.any([AbortSignal.timeout(milliseconds), ...signals.filter((signal) => signal !== undefined)])
}

/**
 * A controller that also aborts with a parent signal, until it is disposed of. Use it for frequent calls in place of
 * `AbortSignal.any`, whose weak references cost several times as much, and last until a full garbage collection.
 */
export class LinkedAbortController extends AbortController implements Disposable {
  readonly #parent: AbortSignal | undefined
  readonly #onAbort = (): void => this.abort(this.#parent?.reason)

  constructor(parent: AbortSignal | undefined) {
    super()
    this.#parent = parent
    if (parent?.aborted === true) this.#onAbort()
    else parent?.addEventListener('abort', this.#onAbort, { once: true })
  }

  [Symbol.dispose](): void {
    this.#parent?.removeEventListener('abort', this.#onAbort)
  }
}

/**
 * Calls `run` with a signal that aborts with the given one, or after the timeout. Unlike {@link withTimeout} it
 * releases its timer when the run ends: for frequent and mostly short runs. The run can call `renew` to restart the timeout.
 */
export async function withDeadline<T>(
  milliseconds: number,
  signal: AbortSignal | undefined,
  run: (signal: AbortSignal, renew: () => void) => Promise<T>
): Promise<T> {
  signal?.throwIfAborted()
  using end = new LinkedAbortController(signal)
  const onTimeout = (): void => end.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'))
  const timer = setTimeout(onTimeout, milliseconds).unref()
  try {
    return await run(end.signal, () => void timer.refresh())
  } finally {
    clearTimeout(timer)
  }
}

/** Awaits a promise that cannot be aborted itself; after an abort the promise is ignored. */
export async function abortable<T>(promise: Promise<T>, { signal }: AbortOptions): Promise<T> {
  if (signal === undefined) return promise
  if (signal.aborted) {
    // Avoids an unhandled rejection, which would end the process.
    promise.catch(() => undefined)
    throw signal.reason
  }
  return new Promise<T>((resolve, reject) => {
    const onAbort = (): void => reject(signal.reason as Error)
    signal.addEventListener('abort', onAbort, { once: true })
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', onAbort))
  })
}
