/** Collects items in batches of at least `size`, as `sizeOf` measures them; the last batch may be smaller. */
export async function* inBatches<T>(
  items: Iterable<T> | AsyncIterable<T>,
  size: number,
  sizeOf: (item: T) => number
): AsyncGenerator<readonly T[], void, undefined> {
  let batch: T[] = []
  let collected = 0
  for await (const item of items) {
    batch.push(item)
    collected += sizeOf(item)
    if (collected < size) continue
    yield batch
    batch = []
    collected = 0
  }
  if (batch.length > 0) yield batch
}
