import type { AbortOptions } from '../startable.ts'

/**
 * Runs an operation, and also a fallback if the operation fails or is slow. The first result aborts the other call.
 *
 * @param fallback - its errors are ignored, as is the result undefined
 * @param options - `delay` is the time in milliseconds after which the operation counts as slow
 * @throws the error of the operation, if the fallback has no result either
 */
export async function hedge<T>(
  operation: (signal: AbortSignal) => Promise<T>,
  fallback: (signal: AbortSignal) => Promise<T | undefined>,
  { delay, signal: outer }: AbortOptions & { delay: number }
): Promise<T> {
  const ended = new AbortController()
  const signal = outer === undefined ? ended.signal : AbortSignal.any([outer, ended.signal])
  const slow = Promise.withResolvers<void>()
  const timer = setTimeout(slow.resolve, delay)
  const running = operation(signal)
  running.catch(() => slow.resolve())
  let hasFallback = false
  const second = slow.promise.then(async () => {
    hasFallback = !signal.aborted
    return (hasFallback ? await fallback(signal).catch(() => undefined) : undefined) ?? running
  })
  try {
    return await Promise.race([running.catch(() => second), second])
  } finally {
    clearTimeout(timer)
    if (hasFallback) ended.abort()
  }
}
