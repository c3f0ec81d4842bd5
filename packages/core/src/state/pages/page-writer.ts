import type { Write } from '@ipfs-cluster/datastore'
import { keyOfLine } from './pin-line.ts'
import { behind, LINE_FEED, PAGE_SIZE } from './page.ts'
import type { Page } from './page.ts'
import type { CurrentPage } from './page-reader.ts'
import type { PinPages } from './pin-pages.ts'

/** Collects the writes that replace outdated pages with current pages of similar sizes. */
export class PageWriter {
  readonly #pages: PinPages
  /** Contiguous pages that will be written as one page or several. */
  #joined: CurrentPage[] = []
  #joinedSize = 0
  #writes: Write[] = []
  #size = 0

  constructor(pages: PinPages) {
    this.#pages = pages
  }

  /** Bytes of the collected writes. */
  get size(): number {
    return this.#size
  }

  /** Adds the next page. A small page is joined with the pages that follow it. */
  add(page: CurrentPage): void {
    if (page.origin === 'stored' && this.#joined.length === 0) return
    this.#joined.push(page)
    this.#joinedSize += page.lines.length
    if (this.#joinedSize >= PAGE_SIZE / 2) this.#writeJoined()
  }

  /** Returns the writes for all added pages. */
  take(): readonly Write[] {
    this.#writeJoined()
    const writes = this.#writes
    this.#writes = []
    this.#size = 0
    return writes
  }

  #writeJoined(): void {
    const joined = this.#joined
    const [start] = joined
    const last = joined.at(-1)
    if (start === undefined || last === undefined) return
    this.#joined = []
    this.#joinedSize = 0
    const lines = joined.length === 1 ? start.lines : Buffer.concat(joined.map((page) => page.lines))
    this.#size += lines.length
    this.#writes.push(
      ...joined.slice(1).flatMap(({ first }) => this.#pages.deletePage(first)),
      ...split({ first: start.first, end: last.end, lines }).flatMap((page) => this.#pages.writePage(page)),
      // Damaged pins have no line, so they count as changed.
      ...this.#pages.changeWrites(joined.flatMap(({ unreadable }) => unreadable.map(({ key }) => key)))
    )
  }
}

/** Cuts a page into several of about {@link PAGE_SIZE}. */
function split({ first, end, lines }: Page): Page[] {
  const count = Math.round(lines.length / PAGE_SIZE)
  const pages: Page[] = []
  let start = 0
  for (let i = 1; i < count; i++) {
    const cut = lines.indexOf(LINE_FEED, Math.floor((i * lines.length) / count)) + 1
    if (cut === start || cut === lines.length) continue
    const bound = behind(keyOfLine(lines, cut))
    pages.push({ first, end: bound, lines: lines.subarray(start, cut) })
    first = bound
    start = cut
  }
  return [...pages, { first, end, lines: lines.subarray(start) }]
}
