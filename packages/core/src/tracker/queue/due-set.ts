/** Bucket width in milliseconds; no retry delay is shorter. */
const BUCKET = 1000

/**
 * Items with a due time, rounded up to seconds. Deletion takes constant time and frees the memory at once, so a million
 * items that come and go leave nothing behind.
 */
export class DueSet<T> {
  readonly #buckets = new Map<number, Set<T>>()
  #first = Infinity

  /** @param at - due time in milliseconds */
  add(item: T, at: number): void {
    const bucket = bucketOf(at)
    const items = this.#buckets.get(bucket) ?? new Set<T>()
    items.add(item)
    this.#buckets.set(bucket, items)
    this.#first = Math.min(this.#first, bucket)
  }

  /** @param at - the time given to {@link add} */
  delete(item: T, at: number): void {
    const bucket = bucketOf(at)
    const items = this.#buckets.get(bucket)
    if (items === undefined) return
    const isDeleted = items.delete(item)
    if (isDeleted && items.size === 0) this.#drop(bucket)
  }

  /** Time of the next due item; undefined if the set is empty. */
  get next(): number | undefined {
    return this.#first === Infinity ? undefined : this.#first * BUCKET
  }

  /** Removes and returns due items, up to the limit. */
  take(now: number, limit: number): T[] {
    const taken: T[] = []
    while (this.#first * BUCKET <= now && taken.length < limit) {
      const items = this.#buckets.get(this.#first) ?? new Set<T>()
      for (const item of items) {
        if (taken.length >= limit) break
        items.delete(item)
        taken.push(item)
      }
      if (items.size === 0) this.#drop(this.#first)
    }
    return taken
  }

  #drop(bucket: number): void {
    this.#buckets.delete(bucket)
    if (bucket !== this.#first) return
    this.#first = Infinity
    for (const other of this.#buckets.keys()) this.#first = Math.min(this.#first, other)
  }
}

function bucketOf(at: number): number {
  return Math.ceil(at / BUCKET)
}
