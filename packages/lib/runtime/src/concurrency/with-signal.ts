/** Iterates until the signal aborts, which also ends the wait for a pending item. */
export async function* withSignal<T>(
  source: AsyncIterable<T>,
  signal: AbortSignal
): AsyncGenerator<T, void, undefined> {
  const iterator = source[Symbol.asyncIterator]()
  let isDone = false
  // All items share one listener, since adding and removing one per item would be expensive.
  let abort = (_reason: unknown): void => {}
  const onAbort = (): void => abort(signal.reason)
  signal.addEventListener('abort', onAbort, { once: true })
  try {
    for (;;) {
      signal.throwIfAborted()
      const next = await new Promise<IteratorResult<T, unknown>>((resolve, reject) => {
        abort = reject
        iterator.next().then(resolve, reject)
      })
      if (next.done === true) {
        isDone = true
        return
      }
      yield next.value
    }
  } catch (err) {
    // After its own failure the source has ended; after an abort it may hang, so its end is not awaited.
    isDone = !signal.aborted
    throw err
  } finally {
    signal.removeEventListener('abort', onAbort)
    if (!isDone) void Promise.resolve(iterator.return?.()).catch(() => {})
  }
}
