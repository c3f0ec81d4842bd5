/** The batches behind each stream that {@link flatten} has created. */
const sources = new WeakMap<object, AsyncIterable<readonly unknown[]>>()

/** Yields the items of batches one by one. {@link batchesOf} returns the batches again. */
export function flatten<T>(batches: AsyncIterable<readonly T[]>): AsyncGenerator<T, void, void> {
  const items = itemsOf(batches)
  sources.set(items, batches)
  return items
}

async function* itemsOf<T>(batches: AsyncIterable<readonly T[]>): AsyncGenerator<T, void, void> {
  for await (const batch of batches) for (const item of batch) yield item
}

/**
 * Reads a stream of the client in the batches in which it arrives, which saves several promises for each item. Any
 * other stream yields batches of one item. Read either the stream or its batches, not both.
 *
 * @example
 * for await (const pins of batchesOf(client.allocations())) count += pins.length
 */
export function batchesOf<T>(items: AsyncIterable<T> | Iterable<T>): AsyncIterable<readonly T[]> {
  return (sources.get(items) as AsyncIterable<readonly T[]> | undefined) ?? singly(items)
}

async function* singly<T>(items: AsyncIterable<T> | Iterable<T>): AsyncGenerator<readonly T[], void, void> {
  for await (const item of items) yield [item]
}

/** Yields the converted items as one batch, unless it is empty. An error is thrown after the items before it. */
export function* convertBatch<T, U>(items: readonly T[], convert: (item: T) => U): Generator<U[], void, void> {
  const converted: U[] = []
  try {
    for (const item of items) converted.push(convert(item))
  } finally {
    if (converted.length > 0) yield converted
  }
}
