/**
 * Maps a stream with an asynchronous function, running up to `concurrency` calls at a time. Results are yielded in the
 * order of the items, as soon as they are available. At most `concurrency` items are in progress or waiting to be
 * consumed.
 */
export async function* mapAhead<T, U>(
  source: AsyncIterable<T>,
  concurrency: number,
  map: (item: T) => Promise<U>
): AsyncGenerator<U, void, undefined> {
  const iterator = source[Symbol.asyncIterator]()
  const results: Promise<U>[] = []
  let item: Promise<IteratorResult<T>> | undefined = watched(iterator.next())
  try {
    for (;;) {
      const [oldest] = results
      if (item === undefined && oldest === undefined) return
      if (
        oldest !== undefined &&
        (item === undefined || results.length >= concurrency || !(await isFirst(item, oldest)))
      ) {
        yield await oldest
        void results.shift()
        continue
      }
      const next: IteratorResult<T> | undefined = await item
      if (next === undefined || next.done === true) item = undefined
      else {
        results.push(watched(map(next.value)))
        item = watched(iterator.next())
      }
    }
  } finally {
    await Promise.allSettled([iterator.return?.(), ...results])
  }
}

/** Prevents an unhandled rejection: the error is thrown when the promise is awaited later. */
function watched<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => {})
  return promise
}

/** Whether the first promise settles before the second. */
async function isFirst(first: Promise<unknown>, second: Promise<unknown>): Promise<boolean> {
  const settled = (promise: Promise<unknown>, answer: boolean): Promise<boolean> =>
    promise.then(
      () => answer,
      () => answer
    )
  return Promise.race([settled(first, true), settled(second, false)])
}
