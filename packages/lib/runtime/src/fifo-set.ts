import { PrefixSums } from './prefix-sums.ts'

/** Minimum number of sequence numbers before items are renumbered. */
const MIN_NUMBERS = 1024

/**
 * A queue without duplicates that deletes any item in constant time, and reports the position of each. A million items
 * need the memory of a Map, and 8 to 16 bytes more each.
 */
export class FifoSet<T> implements Iterable<T> {
  /** The items, each with its ascending sequence number. */
  readonly #items = new Map<T, number>()
  // The iterator is reused, because a new one would skip all deleted entries of the Map again for each item.
  #front = this.#items.keys()
  #nextNumber = 0
  /** 1 for each sequence number whose item is queued. */
  #waiting = new PrefixSums(MIN_NUMBERS)

  get size(): number {
    return this.#items.size
  }

  has(item: T): boolean {
    return this.#items.has(item)
  }

  /** Position from the front, 1 for the first; 0 if it is not queued. */
  placeOf(item: T): number {
    const number = this.#items.get(item)
    return number === undefined ? 0 : this.#waiting.before(number) + 1
  }

  /** Appends an item. An item that is already queued keeps its position. */
  push(item: T): void {
    if (this.#items.has(item)) return
    if (this.#nextNumber === this.#waiting.size) this.#renumber()
    this.#waiting.add(this.#nextNumber, 1)
    this.#items.set(item, this.#nextNumber++)
  }

  /** Removes an item at any position. */
  delete(item: T): boolean {
    const number = this.#items.get(item)
    if (number === undefined) return false
    this.#waiting.add(number, -1)
    return this.#items.delete(item)
  }

  /** Removes and returns the first item. */
  shift(): T | undefined {
    let next = this.#front.next()
    if (next.done === true) {
      this.#front = this.#items.keys()
      next = this.#front.next()
    }
    if (next.done === true) return undefined
    this.delete(next.value)
    return next.value
  }

  [Symbol.iterator](): IterableIterator<T> {
    return this.#items.keys()
  }

  /** Renumbers the items. This is rare, because it leaves at least as many free sequence numbers as there are items. */
  #renumber(): void {
    const { size } = this.#items
    // A suspended iterator keeps deleted entries of the Map in memory, so it is replaced.
    this.#front = this.#items.keys()
    this.#nextNumber = 0
    for (const item of this.#items.keys()) this.#items.set(item, this.#nextNumber++)
    this.#waiting = new PrefixSums(Math.max(MIN_NUMBERS, 2 * size), size)
  }
}
