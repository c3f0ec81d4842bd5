/** Bytes after which a batch is sent: one write and one encrypted frame for many small values. */
const BATCH_BYTES = 64 * 1024

/** Coalesces small chunks. Does not delay them: a batch is yielded as soon as the source has to be awaited. */
export async function* batches(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  const iterator = source[Symbol.asyncIterator]()
  let pending: Promise<IteratorResult<Uint8Array>> | undefined
  try {
    for (;;) {
      const batch: Uint8Array[] = []
      let size = 0
      let next: IteratorResult<Uint8Array> | undefined = await (pending ?? iterator.next())
      pending = undefined
      const pause = new Promise<undefined>((resolve) => setImmediate(resolve, undefined))
      while (next !== undefined && next.done !== true) {
        batch.push(next.value)
        size += next.value.length
        if (size >= BATCH_BYTES) break
        pending = iterator.next()
        // The next iteration reports a failure, after this batch.
        next = await Promise.race([pending, pause]).catch(() => undefined)
        if (next !== undefined) pending = undefined
      }
      const [only] = batch
      if (only !== undefined) yield batch.length === 1 ? only : Buffer.concat(batch, size)
      if (next?.done === true) return
    }
  } finally {
    // The return is not awaited, since the source may hang. The source ends with its next item.
    void Promise.resolve(iterator.return?.()).catch(() => {})
  }
}
