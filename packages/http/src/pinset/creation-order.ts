import type { CreationPlace } from '@ipfs-cluster/core/internal-do-not-import/state'

/** Bytes of pins after which a page ends. Only pins with much metadata reach it. */
export const MAX_PAGE_BYTES: number = 1 << 20

/** Keeps the first `size` items of any number, in sorted order, to find a page in a scan of the whole pinset. */
export class TopK<T> {
  readonly #size: number
  readonly #compare: (a: T, b: T) => number
  readonly #items: T[] = []

  constructor(size: number, compare: (a: T, b: T) => number) {
    this.#size = size
    this.#compare = compare
  }

  /** The items in order. */
  get items(): readonly T[] {
    return this.#items
  }

  add(item: T): void {
    const last = this.#items.at(-1)
    if (this.#items.length < this.#size) this.#items.splice(this.#indexFor(item), 0, item)
    else if (last !== undefined && this.#compare(item, last) < 0) {
      this.#items.pop()
      this.#items.splice(this.#indexFor(item), 0, item)
    }
  }

  #indexFor(item: T): number {
    let low = 0
    let high = this.#items.length
    while (low < high) {
      const middle = (low + high) >>> 1
      const other = this.#items[middle]
      if (other !== undefined && this.#compare(other, item) < 0) low = middle + 1
      else high = middle
    }
    return low
  }
}

/** Order of `listByCreation`: by creation time, then by key. */
export function compareOldest(a: CreationPlace, b: CreationPlace): number {
  return a.created - b.created || (a.key < b.key ? -1 : Number(a.key > b.key))
}

export function compareNewest(a: CreationPlace, b: CreationPlace): number {
  return compareOldest(b, a)
}

/**
 * Cuts a page off a list of pins. Clients request the next page by the time of the last pin, so a page never ends
 * between two pins of the same time, unless all of it has the same time.
 *
 * @param items - newest first, with one more than `limit` if there are more
 */
export function pageOf<T extends Pick<CreationPlace, 'created'>>(items: readonly T[], limit: number): readonly T[] {
  const next = items[limit]
  if (next === undefined) return items
  const page = items.slice(0, limit)
  const cut = page.filter(({ created }) => created !== next.created)
  return cut.length > 0 ? cut : page
}
