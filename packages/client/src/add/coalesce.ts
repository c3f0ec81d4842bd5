/** Maximum size of a joined chunk, in bytes. */
const CHUNK = 64 * 1024

/** Pieces of at least this size are yielded unchanged, because copying them would cost more than a write. */
const LARGE = 32 * 1024

/**
 * Joins small pieces to chunks of up to 64 KiB, to save writes. Yields a partial chunk as soon as the source has to
 * wait for data.
 */
export async function* coalesce(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
  const iterator = source[Symbol.asyncIterator]()
  let chunk = new Uint8Array(0)
  let used = 0
  let turn = Promise.resolve(undefined)
  let timer: ReturnType<typeof setTimeout> | undefined
  const flush = (): Uint8Array => {
    // A pending timer retains every piece that has won the race against it.
    clearTimeout(timer)
    const joined = chunk.subarray(0, used)
    chunk = chunk.subarray(used)
    used = 0
    return joined
  }
  try {
    for (;;) {
      const next = iterator.next()
      // The timer wins only when the source waits for I/O. The buffered bytes are then sent without waiting for more.
      let result = await (used === 0 ? next : Promise.race([next, turn]))
      if (result === undefined) {
        // The pending read may reject before the consumer requests the next chunk.
        next.catch(() => undefined)
        yield flush()
        result = await next
      }
      if (result.done === true) break
      const piece = result.value
      if (piece.length === 0) continue
      if (used > 0 && (piece.length >= LARGE || used + piece.length > chunk.length)) yield flush()
      if (piece.length >= LARGE) {
        yield piece
        continue
      }
      if (used === 0) {
        if (chunk.length < LARGE) chunk = new Uint8Array(CHUNK)
        turn = new Promise((resolve) => (timer = setTimeout(resolve, 0, undefined)))
      }
      chunk.set(piece, used)
      used += piece.length
    }
    if (used > 0) yield flush()
  } finally {
    // The cleanup is not awaited, because the source may be blocked forever.
    iterator.return?.().catch(() => undefined)
  }
}
