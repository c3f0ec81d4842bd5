/** The `Bun` global, which is undefined in Node.js. */
const { Bun } = globalThis as { Bun?: { gc(isSync: boolean): void } }

/**
 * Collects garbage at intervals. A large buffer that waits in a pipeline outlives the collections of young objects, and
 * Bun would let about 70 MiB of such buffers accumulate before a full collection.
 *
 * @param interval - bytes between two collections
 * @returns a function that receives the size of each buffer that is no longer needed
 */
export function garbageCounter(interval: number): (bytes: number) => void {
  let uncollected = 0
  return (bytes) => {
    uncollected += bytes
    if (uncollected < interval) return
    uncollected = 0
    Bun?.gc(true)
  }
}
