import { randomUUID } from 'node:crypto'
import type { Entry, ForwardRange, Write } from '@ipfs-cluster/datastore'
import { searchTextOf } from './pin-line.ts'
import { END, PageCodec } from './page.ts'
import type { Page } from './page.ts'

const EMPTY = new Uint8Array(0)

/**
 * Entries of the pages in the datastore. Each change of the pinset has to record the changed pins in the same batch;
 * then every stored page is right for its range of keys, but for the recorded pins.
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

  /** @param prefix - with its trailing slash */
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
   * Records changed pins. Every record has a key of its own, so that a compaction, which deletes those that it has read,
   * never deletes that of a later change.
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

  /** Range of the pages from one on. */
  pageRange(first: string, end: string = END): ForwardRange {
    return { prefix: this.#pages, gte: this.#pages + first, lt: this.#pages + end }
  }

  /** Range of the pages that begin with a key or before it. */
  pageRangeUntil(key: string): ForwardRange {
    return { prefix: this.#pages, lt: `${this.#pages}${key}!` }
  }

  /** Range of the entries of {@link readNames}, from a page on. */
  namesRange(first: string): ForwardRange {
    return { prefix: this.#names, gte: this.#names + first }
  }

  /** @returns undefined if the page is damaged or outdated */
  readPage({ key, value }: Entry): Page | undefined {
    return this.#codec.decode(key.slice(this.#pages.length), value)
  }

  /**
   * Reads entries that are stored beside the pages for searches. Instead of lines they have {@link searchTextOf} them.
   *
   * @param first - where the first of them has to begin
   * @returns the pages up to the first gap, which is also where one is damaged or outdated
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
