import type { AbortOptions } from '../startable.ts'

/** A signal that aborts with any of the given ones, or after the timeout. */
export function withTimeout(milliseconds: number, ...signals: (AbortSignal | undefined)[]): AbortSignal {
  return AbortSignal.any([AbortSignal.timeout(milliseconds), ...signals.filter((signal) => signal !== undefined)])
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
  const end = new AbortController()
  const onAbort = (): void => end.abort(signal?.reason)
  const onTimeout = (): void => end.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'))
  const timer = setTimeout(onTimeout, milliseconds).unref()
  signal?.addEventListener('abort', onAbort, { once: true })
  try {
    return await run(end.signal, () => void timer.refresh())
  } finally {
    clearTimeout(timer)
    signal?.removeEventListener('abort', onAbort)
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
