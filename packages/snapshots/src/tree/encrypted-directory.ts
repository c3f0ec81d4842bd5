import { cidToText, escapeBytes, INDEX_NAME, OBJECT_NAME, Time } from '@ipfs-cluster/api'
import type { FileInfo } from '@ipfs-cluster/api'
import { readContent } from '@ipfs-cluster/client'
import { CachedLink, UploadCache } from '../cache/upload-cache.ts'
import type { Link } from '../cache/upload-cache.ts'
import { invalid, isFatal, reasonOf, SnapshotError } from '../errors.ts'
import { decrypt } from '../format/cipher.ts'
import type { DagBuilder } from '../format/dag-builder.ts'
import type { KeyFile } from '../format/key-file.ts'
import { Digest, KEYS, objectLink, PRIVATE_ROOT } from '../format/objects.ts'
import type { StoredRow } from '../format/objects.ts'
import { MAX_TEXT, PAGE_NAME, parseIndex, parsePage, sortKey, subtreeKey } from '../format/pages.ts'
import type { Index, Page, Row } from '../format/pages.ts'
import { isEncrypted, peek } from '../format/signature.ts'
import type { Download, Place } from './download.ts'
import type { Item, Sink } from './sink.ts'

/** The years 1 to 9999 in Unix seconds, which RFC 3339 can express. */
const TIME_RANGE = { min: -62_135_596_800n, max: 253_402_300_799n }

/** A page, with the paths that it can have. Without an index, they are unknown. */
interface PageRange extends Omit<Page, 'first'> {
  readonly first?: string | undefined
  /** The first path of the next page. */
  readonly next?: string | undefined
}

export interface LoadedPage {
  readonly text: string
  readonly rows: readonly Row[]
  /** The entries of its directory. */
  readonly objects: ReadonlyMap<string, Link>
}

/** What the index says, or why it cannot be read. */
type Opened =
  | { index: Index; isAuthentic: boolean; text: string; ciphertext: Uint8Array }
  | { index?: undefined; isAuthentic: false; error: unknown }

interface RestoreOptions {
  /** Keeps the mode of an entry that is taken out of a private root. */
  readonly archive: boolean
}

/** Reads an encrypted directory. Each call fetches only the pages that it needs, and verifies them against the index. */
export class EncryptedDirectory {
  readonly #download: Download
  readonly keyFile: KeyFile
  readonly #opened: Opened
  readonly #pages: readonly PageRange[]
  #last: { page: PageRange; loaded: Promise<LoadedPage> } | undefined

  private constructor(download: Download, init: { keyFile: KeyFile; opened: Opened; pages: readonly PageRange[] }) {
    this.#download = download
    this.keyFile = init.keyFile
    this.#opened = init.opened
    this.#pages = init.pages
  }

  /**
   * @param place - that of the index
   * @returns undefined if it is not an age file
   * @throws SnapshotError without a matching key, and for a malformed or newer index
   */
  static async open(
    download: Download,
    place: Place,
    requireKey: () => Promise<KeyFile>
  ): Promise<EncryptedDirectory | undefined> {
    let ciphertext: Buffer | undefined
    try {
      ciphertext = await readAgeFile(download, place)
    } catch (error) {
      const pages = isFatal(error) ? undefined : await findPages(download)
      if (pages === undefined) throw error
      return new EncryptedDirectory(download, {
        keyFile: await requireKey(),
        opened: { isAuthentic: false, error },
        pages
      })
    }
    if (ciphertext === undefined) return undefined
    const keyFile = await requireKey()
    const text = await readText(decrypt(readContent(ciphertext), keyFile), MAX_TEXT.index)
    const { index, isAuthentic } = parseIndex(text, keyFile.privateKeys)
    const pages = index.pages.map((page, i) => ({ ...page, next: index.pages[i + 1]?.first }))
    return new EncryptedDirectory(download, { keyFile, opened: { index, isAuthentic, text, ciphertext }, pages })
  }

  /** Undefined if its blocks are lost. All pages are then read, because each of them has whole paths. */
  get index(): Index | undefined {
    return this.#opened.index
  }

  /** True if a key of the user has written the index. */
  get isAuthentic(): boolean {
    return this.#opened.isAuthentic
  }

  /** @throws SnapshotError if there is no such entry, or its page cannot be read */
  async find(steps: readonly string[]): Promise<Row> {
    const found = await this.lookUp(steps)
    if (found !== undefined) return found.row
    const path = JSON.stringify(steps.join('/'))
    throw new SnapshotError('ERR_NO_ENTRY', `the encrypted directory has no entry ${path}`)
  }

  /** Like {@link find}, with the age file if the page has one. @returns undefined if there is no such entry */
  async lookUp(steps: readonly string[]): Promise<{ row: Row; object?: Place | undefined } | undefined> {
    const path = steps.join('/')
    const root = this.index?.root ?? { mode: PRIVATE_ROOT, uid: 0, gid: 0, mtimeNs: undefined }
    if (path === '') return { row: { ...root, type: 'directory', path, size: 0 } }
    const key = sortKey(path)
    for (const page of this.#pagesBetween(key, key)) {
      const { rows, objects } = await this.#load(page)
      const row = rows.find((each) => each.path === path)
      if (row === undefined) continue
      const link = row.content && objects.get(row.content.object)
      return { row, object: link && { steps: [page.name, row.content.object], cid: link.cid } }
    }
    return undefined
  }

  /** The entries of a directory, or else the entry itself. */
  async *list(top: Row): AsyncGenerator<FileInfo, void, void> {
    if (top.type !== 'directory') return yield infoOf(top)
    for await (const row of this.rowsIn(top)) yield infoOf(row)
  }

  /** The rows of the entries of a directory. */
  async *rowsIn(top: Row): AsyncGenerator<Row, void, void> {
    const prefix = `${subtreeKey(top.path)}\0`
    for (const page of this.#pagesWith(prefix))
      yield* (await this.#load(page)).rows.filter(({ path }) => sortKey(path).startsWith(prefix))
  }

  /** All rows in their order, except those of the pages that another version has too. */
  async *rowsNotIn(other: EncryptedDirectory): AsyncGenerator<Row, void, void> {
    if (this.#opened.index === undefined) throw this.#opened.error
    const shared = new Set(other.#pages.map(({ cid }) => cidToText(cid)))
    for (const page of this.#pages) if (!shared.has(cidToText(page.cid))) yield* (await this.#load(page)).rows
  }

  /** The rows of the page at a position of the index. */
  async rowsAt(position: number): Promise<StoredRow[]> {
    const page = this.#pages[position]
    if (page === undefined) return []
    const { rows, objects } = await this.#load(page)
    return rows.map((row) => ({ row, object: row.content && objects.get(row.content.object) }))
  }

  /** Restores an entry, with all entries below it. */
  async restore(top: Row, sink: Sink, options: RestoreOptions): Promise<void> {
    const isPrivate = !options.archive && ((this.index?.root.mode ?? 0) & 0o077) === 0
    const root = { ...top, mode: top.mode & (isPrivate ? 0o700 : 0o777) }
    if (top.type !== 'directory') {
      const page = this.#last?.page
      if (page !== undefined) await this.#restoreRows(page, [{ ...root, path: '' }], sink)
      return
    }
    await sink.directory(itemOf({ ...root, path: '' }))
    if (this.#opened.index === undefined) sink.fail(INDEX_NAME, this.#opened.error)
    const start = top.path === '' ? '' : `${top.path}/`
    for (const page of this.#pagesWith(subtreeKey(top.path))) {
      const loaded = await this.#read(page).catch((error: unknown) => sink.fail(rangeOf(page), error))
      const rows = loaded?.rows.filter(({ path }) => path.startsWith(start)) ?? []
      const relative = rows.map((row) => ({ ...row, path: row.path.slice(start.length) }))
      if (relative.length > 0) await this.#restoreRows(page, relative, sink)
    }
  }

  /**
   * Makes a cache know the objects and pages of a version that the user has written.
   *
   * @param onError - is called for a page that cannot be read
   */
  async exportTo(cache: UploadCache, builder: DagBuilder, onError: (error: unknown) => void): Promise<void> {
    if (!this.#opened.isAuthentic) return
    for (const page of this.#pages) {
      if (cache.hasLinks(KEYS.page(page))) continue
      const loaded = await this.#load(page).catch(onError)
      if (loaded === undefined) continue
      const objects = loaded.rows.flatMap((row) => {
        const link = row.content && loaded.objects.get(row.content.object)
        return link === undefined ? [] : [[KEYS.object(row), objectLink(link, row)] as const]
      })
      cache.importLinks([
        ...objects,
        ...[KEYS.text(loaded.text), KEYS.page(page)].map((key) => [key, CachedLink.of(page)] as const)
      ])
    }
    // Nothing authenticates the link to the index, so it is built again.
    const { content, finish } = builder.file(readContent(this.#opened.ciphertext))
    for await (const _ of content);
    cache.importLinks([[KEYS.text(this.#opened.text), CachedLink.of(await finish())]])
  }

  async #restoreRows(page: PageRange, rows: readonly Row[], sink: Sink): Promise<void> {
    const { objects } = await this.#read(page)
    const absent: { name: string; row: Row; link: Link }[] = []
    for (const row of rows) {
      const { type, path, size, content, target = '' } = row
      try {
        if (type === 'directory') await sink.directory(itemOf(row))
        else if (type === 'symlink') await sink.symlink({ ...itemOf(row), target })
        else if (content === undefined) await sink.file({ ...itemOf(row), size, content: readContent([]) })
        else if (sink.plan(path, { ...itemOf(row), size, sha256: content.sha256 }) !== 'skip') {
          const link = objects.get(content.object)
          if (link === undefined) throw invalid('its page lacks the age file')
          absent.push({ name: content.object, row, link })
        }
      } catch (error) {
        sink.fail(path, error)
      }
    }
    for (const [{ row, link }, stream] of this.#download.each([page.name], absent)) {
      try {
        await sink.file({ ...itemOf(row), size: row.size, content: this.decryptFile(row, stream.file(link.cid)) })
      } catch (error) {
        stream.close()
        sink.fail(row.path, error)
      }
    }
  }

  /** A writer can name any object in a row, so only the hash ties one to it. */
  async *decryptFile(
    { size, content }: Row,
    ciphertext: AsyncIterable<Uint8Array>
  ): AsyncGenerator<Uint8Array, void, void> {
    const digest = new Digest()
    for await (const chunk of digest.of(decrypt(ciphertext, this.keyFile))) {
      if (digest.size > size) break
      yield chunk
    }
    if (digest.sha256 !== content?.sha256 || digest.size !== size)
      throw invalid('the file does not match the hash in its page')
  }

  #pagesWith(prefix: string): PageRange[] {
    // No byte of a name is as high.
    return this.#pagesBetween(prefix, `${prefix}\uffff`)
  }

  #pagesBetween(from: string, to: string): PageRange[] {
    return this.#pages.filter(
      ({ first, next }) => (first === undefined || sortKey(first) <= to) && (next === undefined || sortKey(next) > from)
    )
  }

  /** Like {@link #read}, with the range of the page in its error. */
  #load(page: PageRange): Promise<LoadedPage> {
    return this.#read(page).catch((error: unknown) => {
      throw isFatal(error) ? error : invalid(`cannot read ${escapeBytes(rangeOf(page))}: ${reasonOf(error)}`)
    })
  }

  #read(page: PageRange): Promise<LoadedPage> {
    if (this.#last?.page === page) return this.#last.loaded
    const loaded = this.#fetch(page)
    this.#last = { page, loaded }
    // The next attempt can succeed.
    loaded.catch(() => {
      if (this.#last?.loaded === loaded) this.#last = undefined
    })
    return loaded
  }

  async #fetch({ name, cid, first, next }: PageRange): Promise<LoadedPage> {
    const { entries } = await this.#download.list({ steps: [name], cid })
    const objects = new Map(entries.map((entry) => [entry.name, entry]))
    const link = objects.get(PAGE_NAME)
    if (link === undefined) throw invalid(`the page directory has no ${PAGE_NAME}`)
    const ciphertext = this.#download.read({ steps: [name, PAGE_NAME], cid: link.cid })
    const text = await readText(decrypt(ciphertext, this.keyFile), MAX_TEXT.page)
    const rows = parsePage(text)
    const isBeyond = next !== undefined && sortKey(rows.at(-1)?.path ?? '') >= sortKey(next)
    if (isBeyond || (first !== undefined && rows[0]?.path !== first))
      throw invalid('the page has other paths than the index')
    return { text, rows, objects }
  }
}

/** @returns undefined for any other entry */
async function readAgeFile(download: Download, { steps, cid }: Place): Promise<Buffer | undefined> {
  using stream = download.open({ below: steps })
  const node = await stream.node(cid)
  const content = node.type === 'file' ? await peek(stream.content(node)) : undefined
  return content !== undefined && isEncrypted(content) ? await readAll(content, 2 * MAX_TEXT.index) : undefined
}

/** The entries beside a lost index. Undefined unless they all look like page directories. */
async function findPages(download: Download): Promise<PageRange[] | undefined> {
  const { entries } = await download.list({ steps: [], cid: download.root })
  const pages = entries.filter(({ name }) => name !== INDEX_NAME)
  return pages.every(({ name }) => OBJECT_NAME.test(name)) ? pages : undefined
}

async function readAll(content: AsyncIterable<Uint8Array>, limit: number): Promise<Buffer> {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of content) {
    if ((size += chunk.length) > limit)
      throw invalid('the encrypted directory is malformed: its index or a page is too large')
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}

async function readText(content: AsyncIterable<Uint8Array>, limit: number): Promise<string> {
  return (await readAll(content, limit)).toString()
}

function rangeOf({ name, first, next }: PageRange): string {
  if (first === undefined) return `the entries of the page ${name}`
  return `the entries from "${first}" ${next === undefined ? 'to the end' : `up to "${next}"`}`
}

function itemOf({ path, mode, uid, gid, mtimeNs }: Row): Item {
  return { path, mode, mtimeNs, owner: { uid, gid } }
}

function infoOf({ path, type, size, mode, mtimeNs, target = '' }: Row): FileInfo {
  const fraction = (((mtimeNs ?? 0n) % 1_000_000_000n) + 1_000_000_000n) % 1_000_000_000n
  const seconds = mtimeNs === undefined ? TIME_RANGE.min : (mtimeNs - fraction) / 1_000_000_000n
  const mtime =
    seconds > TIME_RANGE.min && seconds <= TIME_RANGE.max ? new Time(Number(seconds), Number(fraction)) : Time.ZERO
  return {
    name: escapeBytes(path.slice(path.lastIndexOf('/') + 1)),
    type,
    size,
    mode,
    mtime,
    target: escapeBytes(target)
  }
}
