import type { Account } from '@ipfs-cluster/runtime'

/** Passes on data that stays in memory until the request ends. It is charged twice, because it is joined or copied. */
export function charged<T extends string | Uint8Array>(
  source: AsyncIterable<T>,
  memory: Account | undefined
): AsyncGenerator<T, void, undefined> {
  return mapStream(source, (item) => {
    memory?.charge(2 * item.length)
    return item
  })
}

/** Applies a function to each item of a stream. */
export async function* mapStream<T, U>(
  source: AsyncIterable<T> | Iterable<T>,
  transform: (item: T) => U
): AsyncGenerator<U, void, undefined> {
  for await (const item of source) yield transform(item)
}

/**
 * Applies an asynchronous function to all items in parallel, and yields the results in the order in which they arrive.
 * Errors are thrown together at the end.
 *
 * @throws AggregateError if the function fails for any item
 */
export async function* mapUnordered<T, U>(
  items: readonly T[],
  transform: (item: T) => Promise<U>
): AsyncGenerator<U, void, undefined> {
  const errors: unknown[] = []
  const results: U[] = []
  let wake = (): void => {}
  let left = items.length
  const settle = (): void => {
    left--
    wake()
  }
  for (const item of items) {
    transform(item)
      .then(
        (result) => results.push(result),
        (err: unknown) => errors.push(err)
      )
      .finally(settle)
      .catch(() => {})
  }
  while (left > 0 || results.length > 0) {
    const result = results.shift()
    if (result !== undefined) yield result
    else await new Promise<void>((resolve) => (wake = resolve))
  }
  if (errors.length > 0) throw new AggregateError(errors, 'some requests failed')
}
