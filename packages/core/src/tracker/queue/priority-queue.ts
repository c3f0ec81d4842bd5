import { FifoSet } from '@ipfs-cluster/runtime'

/**
 * A queue with a few priority levels, each first in, first out and bounded.
 *
 * @example
 * const queue = new PriorityQueue<string>({ levels: 2, limit: 1000 })
 * queue.push('old', 1)
 * queue.push('new', 0)
 * queue.shift() // 'new'
 */
export class PriorityQueue<T> implements Iterable<T> {
  readonly #levels: readonly FifoSet<T>[]
  readonly #limit: number

  /** `limit` is the maximum number of items per level. */
  constructor(options: { levels: number; limit: number }) {
    this.#levels = Array.from({ length: options.levels }, () => new FifoSet<T>())
    this.#limit = options.limit
  }

  get size(): number {
    return this.#levels.reduce((sum, level) => sum + level.size, 0)
  }

  sizeOf(level: number): number {
    return this.#levels[level]?.size ?? 0
  }

  /**
   * @param level - 0 goes first
   * @param force - ignores the limit, for items that were accepted before
   * @returns false if the level is full; the item is not queued then
   */
  push(item: T, level: number, force: boolean = false): boolean {
    const queue = this.#levels[level]
    if (queue === undefined) throw new RangeError(`the queue has no level ${level}`)
    if (!force && queue.size >= this.#limit && !queue.has(item)) return false
    queue.push(item)
    return true
  }

  /** Removes an item at any position. */
  delete(item: T): boolean {
    return this.#levels.some((level) => level.delete(item))
  }

  /**
   * Removes and returns the next item.
   *
   * @param preferred - a level that goes before all others this time
   */
  shift(preferred: number = 0): T | undefined {
    if (this.sizeOf(preferred) > 0) return this.#levels[preferred]?.shift()
    for (const level of this.#levels) {
      if (level.size > 0) return level.shift()
    }
    return undefined
  }

  /** Returns the first item of each level that is not empty. */
  heads(): T[] {
    return this.#levels.flatMap((level) => {
      const [head] = level
      return head === undefined ? [] : [head]
    })
  }

  /** Position of an item, 1 for the next; 0 if it is not queued. */
  placeOf(item: T): number {
    let before = 0
    for (const level of this.#levels) {
      const place = level.placeOf(item)
      if (place > 0) return before + place
      before += level.size
    }
    return 0
  }

  /** The items in the order in which they would leave. */
  *[Symbol.iterator](): IterableIterator<T> {
    for (const level of this.#levels) yield* level
  }
}
