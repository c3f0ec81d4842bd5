import { randomUUID } from 'node:crypto'
import type { Entry, ForwardRange, Write } from '@ipfs-cluster/datastore'
import { searchTextOf } from './pin-line.ts'
import { END, PageCodec } from './page.ts'
import type { Page } from './page.ts'

const EMPTY = new Uint8Array(0)

/**
 * The datastore entries of the pages. Each change of the pinset must record the changed pins in the same batch. Every
 * stored page is then correct for its range of keys, except for the recorded pins.
 */
export class PinPages {
  /** Set once this process has loaded pins without making their pages. */
  hasGaps = false
  readonly #pages: string
  readonly #names: string
  readonly #changes: string
  readonly #codec: PageCodec
  /** Distinguishes changes of this process from earlier ones. */
  readonly #id = randomUUID().slice(0, 8)
  #changeCount = 0

  /** @param prefix - key prefix, with its trailing slash */
  constructor(prefix: string, codec: PageCodec = new PageCodec()) {
    this.#pages = `${prefix}pages/`
    this.#names = `${prefix}names/`
    this.#changes = `${prefix}changes/`
    this.#codec = codec
  }

  /** Number of changes that this process has recorded. */
  get changeCount(): number {
    return this.#changeCount
  }

  /**
   * Records changed pins. Every record gets a unique key, so that a compaction, which deletes the records that it has
   * read, never deletes the record of a later change.
   */
  changeWrites(keys: readonly string[]): Write[] {
    return keys.map((key) => ({
      type: 'put',
      key: `${this.#changes}${key}/${this.#id}${this.#changeCount++}`,
      value: EMPTY
    }))
  }

  /** Range of the records of changed pins in a range of keys. */
  changeRange(first: string, end: string): ForwardRange {
    return { prefix: this.#changes, gte: this.#changes + first, lt: this.#changes + end }
  }

  /** Key of the pin that a record is about. */
  changedPin(record: string): string {
    return record.slice(this.#changes.length, record.lastIndexOf('/'))
  }

  /** Returns the key range of the pages from `first` onward. */
  pageRange(first: string, end: string = END): ForwardRange {
    return { prefix: this.#pages, gte: this.#pages + first, lt: this.#pages + end }
  }

  /** Range of the pages that begin with a key or before it. */
  pageRangeUntil(key: string): ForwardRange {
    return { prefix: this.#pages, lt: `${this.#pages}${key}!` }
  }

  /** Returns the key range of the entries for {@link readNames}, from `first` onward. */
  namesRange(first: string): ForwardRange {
    return { prefix: this.#names, gte: this.#names + first }
  }

  /** @returns undefined if the page is damaged or outdated */
  readPage({ key, value }: Entry): Page | undefined {
    return this.#codec.decode(key.slice(this.#pages.length), value)
  }

  /**
   * Reads the search entries that are stored beside the pages. They contain the result of {@link searchTextOf} instead
   * of lines.
   *
   * @param first - the key at which the first entry must begin
   * @returns the pages up to the first gap. A damaged or outdated entry counts as a gap
   */
  readNames(entries: readonly Entry[], first: string): Page[] {
    const pages: Page[] = []
    for (const { key, value } of entries) {
      const page = this.#codec.decode(key.slice(this.#names.length), value)
      if (page?.first !== (pages.at(-1)?.end ?? first)) break
      pages.push(page)
    }
    return pages
  }

  writePage(page: Page): Write[] {
    const names = { ...page, lines: searchTextOf(page.lines) }
    return [
      { type: 'put', key: this.#pages + page.first, value: this.#codec.encode(page) },
      { type: 'put', key: this.#names + page.first, value: this.#codec.encode(names) }
    ]
  }

  deletePage(first: string): Write[] {
    return [
      { type: 'del', key: this.#pages + first },
      { type: 'del', key: this.#names + first }
    ]
  }
}
