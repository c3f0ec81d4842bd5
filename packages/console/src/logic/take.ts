/** Reads a stream. With a count, reads only its start, and cancels the rest. */
export async function take<T>(items: AsyncIterable<T>, count: number = Infinity): Promise<T[]> {
  const taken: T[] = []
  for await (const item of items) {
    taken.push(item)
    if (taken.length === count) break
  }
  return taken
}
