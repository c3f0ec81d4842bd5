/**
 * Waits for the first item of a stream without consuming it. If reading the item fails, the returned stream throws the
 * error.
 *
 * @returns undefined for an empty stream
 */
export async function peek<T>(source: AsyncIterable<T>): Promise<AsyncGenerator<T, void, undefined> | undefined> {
  try {
    return await awaitFirst(source)
  } catch (err) {
    return fail(err)
  }
}

/** Like {@link peek}, but throws an error of the first item at once. */
export async function awaitFirst<T>(source: AsyncIterable<T>): Promise<AsyncGenerator<T, void, undefined> | undefined> {
  const iterator = source[Symbol.asyncIterator]()
  const first = await iterator.next()
  return first.done === true ? undefined : resume(first.value, iterator)
}

async function* resume<T>(first: T, rest: AsyncIterator<T>): AsyncGenerator<T, void, undefined> {
  try {
    yield first
    for (;;) {
      const next: IteratorResult<T, unknown> = await rest.next()
      if (next.done === true) return
      yield next.value
    }
  } finally {
    await rest.return?.()
  }
}

/** A stream that throws. */
async function* fail<T>(error: unknown): AsyncGenerator<T, void, undefined> {
  throw error
}
