import type { CreationPlace } from '@ipfs-cluster/core/internal-do-not-import/state'

/** Bytes of pins after which a page ends. Only pins with a lot of metadata reach this limit. */
export const MAX_PAGE_BYTES: number = 1 << 20

/**
 * Keeps the first `size` items in sort order out of any number of items, to find a page in a scan of the whole pinset.
 */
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
  return a.created - b.created || compareKeys(a.key, b.key)
}

function compareKeys(a: string, b: string): number {
  if (a === b) return 0
  return a < b ? -1 : 1
}

export function compareNewest(a: CreationPlace, b: CreationPlace): number {
  return compareOldest(b, a)
}

/**
 * Takes one page from a list of pins. Clients request the next page by the time of the last pin, so a page never ends
 * between two pins with the same time, unless all pins on the page share that time.
 *
 * @param items - the pins, newest first. Pass one more than `limit` if there is another page
 */
export function pageOf<T extends Pick<CreationPlace, 'created'>>(items: readonly T[], limit: number): readonly T[] {
  const next = items[limit]
  if (next === undefined) return items
  const page = items.slice(0, limit)
  const cut = page.filter(({ created }) => created !== next.created)
  return cut.length > 0 ? cut : page
}
