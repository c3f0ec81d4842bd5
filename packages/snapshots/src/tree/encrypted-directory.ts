import { cidToText, escapeBytes } from '@ipfs-cluster/api'
import { LRUCache } from 'lru-cache'
import { pMapIterable } from 'p-map'
import { invalid, isFatal, reasonOf } from '../errors.ts'
import type { SnapshotError } from '../errors.ts'
import { keyRangeOf, malformed, placeOf, PRIVATE_ROOT, rowKey, sortKey, subtreeKey } from '../format/pages.ts'
import type { EntryRow, Index, Page, Row, RowPlace, StoredRow } from '../format/pages.ts'
import type { Download } from './download.ts'
import type { ByteRange, Protection } from './interface.ts'
import type { PieceReader, StoredPiece } from './pieces.ts'

/**
 * The number of pages that stay in memory, and the number that a loop loads ahead. A page of a large file covers
 * hundreds of megabytes, so few of those are loaded ahead. `MAX_TEXT` limits the bytes of each page.
 */
const PAGES = { kept: 16, ahead: 10, aheadInFile: 2 }

/** A page, with the range of rows that it covers. */
export interface PageRange extends Page {
  /** The first row of the next page; undefined for the last page. */
  readonly next: RowPlace | undefined
}

export interface LoadedPage {
  readonly text: string
  readonly rows: readonly PagedRow[]
}

/** A row, and the location of its piece, if any. */
export interface PagedRow<T extends Row = Row> extends StoredRow<T> {
  readonly stored?: StoredPiece | undefined
}

/** A part of the directory that cannot be read, and the cause. */
export interface Loss {
  readonly subject: string
  readonly error: unknown
}

/** The parsed index. If the index is lost: the error, and the pages that cannot be read either. */
export type Opened =
  | { index: Index; isAuthentic: boolean; ciphertext: Uint8Array }
  | { index?: undefined; isAuthentic: false; error: unknown; lostPages: readonly Loss[] }

export interface DirectoryInit {
  readonly download: Download
  /** The number of the stored format, or 0 for a manifest. */
  readonly format: number
  readonly pieces: PieceReader
  readonly opened: Opened
  /** In the order of their rows. */
  readonly pages: readonly Page[]
  /** Downloads and parses a page. It must prove that the writer of the index could read that page. */
  readonly readPage: (page: Page) => Promise<LoadedPage>
}

/**
 * Reads an encrypted directory. Each call fetches only the pages that it needs, and verifies them against the index.
 */
export class EncryptedDirectory {
  readonly format: number
  readonly pieces: PieceReader
  readonly opened: Opened
  readonly pages: readonly PageRange[]
  readonly #download: Download
  readonly #readPage: DirectoryInit['readPage']
  /** The `rowKey` of the first row of each page. */
  readonly #keys: readonly string[]
  readonly #loaded = new LRUCache<PageRange, Promise<LoadedPage>>({ max: PAGES.kept })

  constructor({ download, format, pieces, opened, pages, readPage }: DirectoryInit) {
    this.#download = download
    this.#readPage = readPage
    this.format = format
    this.pieces = pieces
    this.opened = opened
    this.pages = pages.map((page, i) => ({ ...page, next: pages[i + 1]?.first }))
    this.#keys = pages.map(({ first }) => rowKey(first))
  }

  /** The index, or undefined if its blocks are lost. The pages store full paths, so they remain usable without it. */
  get index(): Index | undefined {
    return this.opened.index
  }

  /** True if a key of the user has written the index. */
  get isAuthentic(): boolean {
    return this.opened.isAuthentic
  }

  get protection(): Protection {
    return { type: 'snapshot', index: this.index, isAuthentic: this.isAuthentic }
  }

  /**
   * True if the root directory links only the encrypted index and the pages that the index lists. Any other entry would
   * be unauthenticated, because the MAC of the index does not cover it.
   */
  async hasOnlyPages(): Promise<boolean> {
    const { entries } = await this.#download.list({ steps: [], cid: this.#download.root })
    const links = new Map(entries.map(({ name, cid }) => [name, cid]))
    return entries.length === this.pages.length + 1 && this.pages.every(({ name, cid }) => cid.equals(links.get(name)))
  }

  /**
   * @returns undefined if there is no such entry
   * @throws SnapshotError if the page of the entry cannot be read
   */
  async lookUp(steps: readonly string[]): Promise<PagedRow<EntryRow> | undefined> {
    const root = this.index?.root ?? { type: 'directory', mode: PRIVATE_ROOT, uid: 0, gid: 0, mtimeNs: undefined }
    if (root.type === 'file' && steps.length === 0) return this.#onlyFile()
    if (steps.length === 0) return { row: { ...root, path: '', size: 0 } }
    return this.#entryAt(steps.join('/'))
  }

  /** Yields the direct entries of a directory. */
  async *rowsIn(top: EntryRow): AsyncGenerator<EntryRow, void, void> {
    const prefix = `${subtreeKey(top.path)}\0`
    for await (const { rows } of this.#loadAll(this.#pagesWith(prefix))) {
      for (const { row } of rows.filter(isEntry)) if (sortKey(row.path).startsWith(prefix)) yield row
    }
    this.#assertNoLostPage()
  }

  /** Yields all entries below a directory, one page at a time, and prefetches the next pages. */
  scan(top: Pick<EntryRow, 'path'>): AsyncIterable<PagedRow<EntryRow>[] | Loss> {
    const start = top.path === '' ? '' : `${top.path}/`
    const read = (page: PageRange): Promise<PagedRow<EntryRow>[] | Loss> =>
      this.#read(page).then(
        ({ rows }) => rows.filter(isEntry).filter(({ row }) => row.path.startsWith(start)),
        (error: unknown) => ({ subject: rangeOf(page), error })
      )
    return mapPages(this.#pagesWith(subtreeKey(top.path)), read)
  }

  /** Yields all entries in order, except those in pages that another version shares. */
  async *rowsNotIn(other: EncryptedDirectory): AsyncGenerator<EntryRow, void, void> {
    if (this.opened.index === undefined) throw this.opened.error
    const shared = new Set(other.pages.map(({ cid }) => cidToText(cid)))
    const own = this.#pagesWith('').filter(({ cid }) => !shared.has(cidToText(cid)))
    for await (const { rows } of this.#loadAll(own)) yield* rows.filter(isEntry).map(({ row }) => row)
  }

  /**
   * Yields the pieces of a large file that overlap a byte range, each with its offset in the file.
   *
   * @throws SnapshotError if a page cannot be read, or the pieces leave a gap
   */
  async *partsOf(
    { path, size }: EntryRow,
    { first, last }: ByteRange = { first: 0, last: size - 1 }
  ): AsyncGenerator<{ piece: StoredPiece; offset: number }, void, void> {
    let position = first
    const pages = this.#pagesBetween(rowKey({ path, position: first }), rowKey({ path, position: last }))
    for await (const { rows } of mapPages(pages, (page) => this.load(page), PAGES.aheadInFile)) {
      for (const { row, stored: piece } of rows) {
        if (row.type !== 'part' || row.path !== path || piece === undefined) continue
        const end = row.offset + piece.size
        if (end <= first || position > last) continue
        const isNext = position === first ? row.offset <= first : row.offset === position
        if (!isNext || end > size) throw this.#gap()
        yield { piece, offset: row.offset }
        position = end
      }
    }
    if (position <= last) throw this.#gap()
  }

  /** @throws SnapshotError with the range of the page if it cannot be read */
  load(page: PageRange): Promise<LoadedPage> {
    return this.#read(page).catch((error: unknown) => {
      throw isFatal(error) ? error : unreadable({ subject: rangeOf(page), error })
    })
  }

  #loadAll(pages: readonly PageRange[]): AsyncIterable<LoadedPage> {
    return mapPages(pages, (page) => this.load(page))
  }

  async #onlyFile(): Promise<PagedRow<EntryRow>> {
    const found = await this.#entryAt(this.pages[0]?.first.path ?? '')
    if (found?.row.type !== 'file') throw malformed('its root is a file that has no row')
    return found
  }

  async #entryAt(path: string): Promise<PagedRow<EntryRow> | undefined> {
    // The row of an entry is the last one with its path, so it is in the page at the end of the key range.
    const [, key] = keyRangeOf(path)
    const [page] = this.#pagesBetween(key, key)
    const rows = page === undefined ? [] : (await this.load(page)).rows
    const found = rows.find((paged): paged is PagedRow<EntryRow> => paged.row.path === path && isEntry(paged))
    if (found === undefined) this.#assertNoLostPage()
    return found
  }

  /** Throws if a page is lost together with the index, because that page may have contained any path. */
  #assertNoLostPage(): void {
    const [loss] = this.opened.index === undefined ? this.opened.lostPages : []
    if (loss !== undefined) throw unreadable(loss)
  }

  #gap(): SnapshotError {
    this.#assertNoLostPage()
    return malformed('the pieces of the file do not add up to its size')
  }

  /** Returns the pages that can contain entries with a key prefix, except pages that contain only parts of one file. */
  #pagesWith(prefix: string): PageRange[] {
    // U+FFFF sorts after every byte of a name.
    return this.#pagesBetween(prefix, `${prefix}\uffff`).filter(({ first, next }) => first.path !== next?.path)
  }

  #pagesBetween(from: string, to: string): PageRange[] {
    const start = this.#keys.findLastIndex((key) => key <= from)
    const end = this.#keys.findLastIndex((key) => key <= to)
    return this.pages.slice(Math.max(0, start), end + 1)
  }

  #read(page: PageRange): Promise<LoadedPage> {
    const known = this.#loaded.get(page)
    if (known !== undefined) return known
    const loaded = this.#fetch(page)
    this.#loaded.set(page, loaded)
    // A failure is not cached, because the next attempt can succeed.
    loaded.catch(() => this.#loaded.delete(page))
    return loaded
  }

  async #fetch(page: PageRange): Promise<LoadedPage> {
    const loaded = await this.#readPage(page)
    const keyAt = (i: number): string | undefined => {
      const row = loaded.rows.at(i)?.row
      return row && rowKey(placeOf(row))
    }
    const isBeyond = page.next !== undefined && (keyAt(-1) ?? '') >= rowKey(page.next)
    if (isBeyond || keyAt(0) !== rowKey(page.first)) throw invalid('the page has other paths than the index')
    return loaded
  }
}

/** Yields the results of reading pages, in order. The next reads run meanwhile, so that their round trips overlap. */
export function mapPages<T, R>(
  pages: readonly T[],
  read: (page: T) => Promise<R>,
  ahead: number = PAGES.ahead
): AsyncIterable<R> {
  return pMapIterable(pages, read, { concurrency: ahead }) as AsyncIterable<R>
}

function isEntry(paged: PagedRow): paged is PagedRow<EntryRow> {
  return paged.row.type !== 'part'
}

function unreadable({ subject, error }: Loss): SnapshotError {
  return invalid(`cannot read ${escapeBytes(subject)}: ${reasonOf(error)}`)
}

function rangeOf({ first, next }: PageRange): string {
  return `the entries from "${first.path}" ${next === undefined ? 'to the end' : `up to "${next.path}"`}`
}
