/** Rows that the console reads of a list without pages. */
export const MAX_ROWS = 500

/** Reads the start of a stream, and cancels the rest. */
export async function take<T>(items: AsyncIterable<T>, count: number = MAX_ROWS): Promise<T[]> {
  const taken: T[] = []
  for await (const item of items) if (taken.push(item) === count) break
  return taken
}
