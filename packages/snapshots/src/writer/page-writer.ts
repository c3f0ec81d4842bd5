import { hash } from 'node:crypto'
import { cidToText, INDEX_NAME, quote } from '@ipfs-cluster/api'
import { CONTENT } from '../cache/manifest.ts'
import type { ManifestDraft, ManifestEntry } from '../cache/manifest.ts'
import type { Link } from '../cache/upload-cache.ts'
import { isFatal, reasonOf, SnapshotError } from '../errors.ts'
import { PAGE_LIMITS, pageBoundaryAt } from '../format/boundaries.ts'
import { encryptSize } from '../format/encrypted-size.ts'
import {
  escapeName,
  formatIndex,
  formatPage,
  formatRow,
  malformed,
  MAX_COUNTER,
  PAGE_NAME,
  placeOf
} from '../format/pages.ts'
import type { EntryRow, Index, Page, RowPlace, StoredRow } from '../format/pages.ts'
import type { PagedRow, PageRange } from '../tree/encrypted-directory.ts'
import type { PieceReader, StoredPiece } from '../tree/pieces.ts'
import { splitAliasName } from '../trust/record.ts'
import { contentsOf } from './object-cache.ts'
import type { Digest, LinkedPiece, ObjectCache } from './object-cache.ts'
import { randomId } from './objects.ts'
import type { ObjectStore } from './objects.ts'
import { checkIndex, checkPage, PageOrder } from './read-back.ts'

export interface PageWriterInit {
  /** The header of the new index, except that `counter` is the counter of the previous version. */
  readonly header: Omit<Index, 'time' | 'isIncomplete' | 'root' | 'pages'>
  /** The private keys that authenticate the index. */
  readonly identities: readonly string[]
  readonly store: ObjectStore
  readonly cache: ObjectCache
  /** Receives the entries of all pages that are written. */
  readonly manifest?: ManifestDraft | undefined
  /** Reads the pieces of the version that an edit changes. */
  readonly base?: PieceReader | undefined
}

/** The root of an encrypted directory. */
export interface WrittenDirectory {
  readonly root: Link
  readonly index: Index
  /** Bytes of plaintext of the files, without those in the pages that an edit has linked. */
  readonly bytes: number
}

export interface FinishOptions {
  /** Lets an unchanged tree keep the index of the previous version, and so its CID. @default false */
  readonly canRepeat?: boolean
  /** See `Index.isIncomplete`. @default false */
  readonly isIncomplete?: boolean | undefined
}

interface OpenPage {
  readonly name: string
  /** The rows of the page. A row from the base includes the location of its piece. */
  readonly rows: PagedRow[]
  /** The usage that counts toward the limits of the page, including the rows that still wait for their piece. */
  used: { rows: number; bytes: number }
}

type SmallFile = PagedRow<EntryRow> & { readonly stored: StoredPiece }

/**
 * Collects rows into pages, and writes the index. It keeps only one page in memory. Instead of storing a page or an
 * index that the reader would refuse, it throws a SnapshotError.
 */
export class PageWriter {
  readonly #init: PageWriterInit
  readonly #key: Uint8Array
  readonly #pages: Page[] = []
  readonly #order = new PageOrder()
  #open: OpenPage | undefined
  #bytes = 0
  /** True if the rows of some pages were not read, so that the size of the tree is unknown. */
  #hasLinkedPages = false

  constructor(init: PageWriterInit) {
    this.#init = init
    this.#key = Buffer.from(init.header.key, 'hex')
  }

  /** True if the next row would be the first of its page. */
  startsPage(place: RowPlace): boolean {
    if (this.#open === undefined) return true
    const { rows, bytes } = this.#open.used
    if (rows === 0) return false
    return rows >= PAGE_LIMITS.rows || bytes >= PAGE_LIMITS.bytes || pageBoundaryAt(this.#key, place).isBoundary
  }

  /** Ends the open page, and starts one for a row. */
  async begin(first: RowPlace): Promise<void> {
    await this.#endPage()
    const { name } = pageBoundaryAt(this.#key, first)
    this.#open = { name, rows: [], used: { rows: 0, bytes: 0 } }
  }

  /** Counts a row toward the open page, before it is appended. */
  reserve({ path, target = '' }: { path: string; target?: string | undefined }): void {
    const { used } = this.#current
    used.rows++
    used.bytes += Buffer.byteLength(escapeName(path + target))
  }

  /** Forgets the rows that were reserved, but not appended. */
  cancelReservations(): void {
    this.#current.used = { rows: 0, bytes: 0 }
    for (const { row } of this.#current.rows) this.reserve(row)
  }

  append(row: PagedRow): void {
    this.#current.rows.push(row)
  }

  /** Stores a new piece in the open page. @param contents - the files or the part that the piece contains */
  async storePiece(contents: readonly Digest[], bytes: Uint8Array): Promise<LinkedPiece> {
    const { store, cache } = this.#init
    const only = contents.length === 1 ? contents[0] : undefined
    const piece = { name: randomId(), size: bytes.length, sha256: only?.sha256 ?? hash('sha256', bytes) }
    const link = await store.put(`${this.#current.name}/${piece.name}`, bytes)
    cache.savePiece(contents, { piece, link })
    return { piece, link }
  }

  /** Links a stored page. The next row starts a new page. */
  async addPage(page: PageRange): Promise<void> {
    await this.#endPage()
    this.#order.addLinked(page)
    this.#hasLinkedPages = true
    this.#pages.push(page)
  }

  async finish(
    root: Index['root'],
    { canRepeat = false, isIncomplete = false }: FinishOptions = {}
  ): Promise<WrittenDirectory> {
    const { header, identities, store, cache } = this.#init
    await this.#endPage()
    const unchanged = { ...header, time: 0, isIncomplete, root, pages: this.#pages }
    const repeated = canRepeat ? await cache.index(unchanged, identities) : undefined
    const { index, link } = repeated ?? (await this.#storeIndex(unchanged))
    const entries = new Map<string, Link>(this.#pages.map((page) => [page.name, page]))
    entries.set(INDEX_NAME, link)
    return { root: await store.directory(entries), index, bytes: this.#bytes }
  }

  get #current(): OpenPage {
    if (this.#open === undefined) throw new Error('no page is open')
    return this.#open
  }

  async #storeIndex(previous: Index): Promise<{ index: Index; link: Link }> {
    const { identities, store, cache } = this.#init
    const counter = Math.min(previous.counter + 1, MAX_COUNTER)
    const index = { ...previous, counter, time: Math.max(0, Math.floor(Date.now() / 1000)) }
    const text = formatIndex(index, identities)
    checkIndex(text)
    const [identity] = identities
    const hasSize = identity !== undefined && index.alias !== '' && !this.#hasLinkedPages
    const size = hasSize ? encryptSize(this.#bytes, splitAliasName(index.alias).name, identity) : undefined
    const link = await store.put(INDEX_NAME, Buffer.from(text), size)
    cache.saveIndex(index, identities, link)
    return { index, link }
  }

  async #endPage(): Promise<void> {
    const first = this.#open?.rows[0]
    const last = this.#open?.rows.at(-1)
    if (first !== undefined && last !== undefined) {
      const { name } = this.#current
      const place = placeOf(first.row)
      this.#order.addWritten(place, placeOf(last.row))
      const rows = await this.#withoutStrayBytes(this.#current.rows)
      const text = formatPage(rows.map(({ row }) => formatRow(row)))
      const known = await this.#init.cache.page(text)
      // A cached page has passed the check when it was written or read.
      if (known === undefined) checkPage(text, place)
      const { cid, size } = known ?? (await this.#storePage(name, text, rows))
      this.#pages.push({ name, first: place, cid, size, sha256: hash('sha256', text) })
      for (const { row } of rows) {
        if (row.type === 'part') continue
        this.#bytes += row.size
        this.#init.manifest?.add(manifestEntryOf(row))
      }
    }
    this.#open = undefined
  }

  async #storePage(name: string, text: string, rows: readonly StoredRow[]): Promise<Link> {
    const { store, cache } = this.#init
    const entries = new Map([[PAGE_NAME, await store.put(`${name}/${PAGE_NAME}`, Buffer.from(text))]])
    for (const { row, link } of rows)
      if (row.piece !== undefined && link !== undefined) entries.set(row.piece.name, link)
    const link = await store.directory(entries)
    cache.savePage(text, link)
    return link
  }

  /** Rewrites each piece of the base that has lost a file to an edit or to another page. */
  async #withoutStrayBytes(rows: readonly PagedRow[]): Promise<StoredRow[]> {
    const replaced = new Map<PagedRow, StoredRow>()
    const small = rows.filter((each): each is SmallFile => each.row.type === 'file' && each.stored !== undefined)
    for (const files of Map.groupBy(small, ({ stored }) => cidToText(stored.cid)).values())
      for (const [file, row] of await this.#repack(files)) replaced.set(file, row)
    return rows.map((each) => replaced.get(each) ?? each)
  }

  /**
   * @param files - the files that share one piece
   * @returns their new rows, or none if the files still fill the piece
   */
  async #repack(files: readonly SmallFile[]): Promise<[SmallFile, StoredRow][]> {
    const piece = files[0]?.stored
    const rows = files.map(({ row }) => row)
    if (piece === undefined || contentsOf(piece, rows) !== undefined) return []
    // Equal pieces of one page are one object, so several rows can have the same bytes.
    const rangeOf = ({ offset, size }: EntryRow): string => `${offset} ${size}`
    const distinct = [...new Map(rows.map((row) => [rangeOf(row), row])).values()]
    const linked = await this.#copy(piece, distinct)
    const offsets = new Map<string, number>()
    let end = 0
    for (const row of distinct) {
      offsets.set(rangeOf(row), end)
      end += row.size
    }
    return files.map((file) => {
      const row = { ...file.row, piece: linked.piece, offset: offsets.get(rangeOf(file.row)) }
      return [file, { row, link: linked.link }]
    })
  }

  /** Stores some files of a piece of the base as a new piece. */
  async #copy(piece: StoredPiece, rows: readonly EntryRow[]): Promise<LinkedPiece> {
    const { base, cache } = this.#init
    if (base === undefined) throw new Error('only an edit has stored rows')
    if (rows.reduce((sum, { size }) => sum + size, 0) > piece.size) throw malformed('the files of a piece overlap')
    const bytes = await base.readOne(piece).catch((error: unknown) => {
      if (isFatal(error)) throw error
      const problem = `cannot read the piece that ${quote(rows[0]?.path ?? '')} shares with the edited path: ${reasonOf(error)}`
      const advice = 'The alias is unchanged. Restore its intact files, and add the whole directory.'
      throw new SnapshotError('ERR_INVALID_CONTENT', problem, { advice })
    })
    const slices = rows.map(({ offset = 0, size }) => bytes.subarray(offset, offset + size))
    // The hashes in the rows of another writer prove nothing, so they must not become keys of the cache.
    const contents = slices.map(digestOf)
    return (await cache.piece(contents)) ?? this.storePiece(contents, Buffer.concat(slices))
  }
}

function manifestEntryOf({ type, path, mode, sha256 = CONTENT.emptyFile, target = '' }: EntryRow): ManifestEntry {
  const contents = { file: sha256, directory: CONTENT.directory, symlink: CONTENT.symlink(target) }
  return { path, content: contents[type], mode }
}

export function digestOf(bytes: Uint8Array): Digest {
  return { size: bytes.length, sha256: hash('sha256', bytes) }
}
