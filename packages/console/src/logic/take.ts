/** The maximum number of rows that the console reads from a list without pagination. */
export const MAX_ROWS = 500

/** Reads the start of a stream, and cancels the rest. */
export async function take<T>(items: AsyncIterable<T>, count: number = MAX_ROWS): Promise<T[]> {
  const taken: T[] = []
  for await (const item of items) {
    taken.push(item)
    if (taken.length === count) break
  }
  return taken
}
