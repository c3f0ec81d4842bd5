import { randomBytes } from 'node:crypto'
import { INDEX_NAME } from '@ipfs-cluster/api'
import { readContent } from '@ipfs-cluster/client'
import type { AddEntry } from '@ipfs-cluster/client'
import { yieldIfDue } from '@ipfs-cluster/runtime'
import { CachedLink } from '../cache/upload-cache.ts'
import type { Link, UploadCache } from '../cache/upload-cache.ts'
import type { LocalEntry } from '../files/interface.ts'
import { encrypt } from '../format/cipher.ts'
import type { DagBuilder } from '../format/dag-builder.ts'
import { contentOf, Digest, KEYS, objectLink, PRIVATE_ROOT } from '../format/objects.ts'
import type { FileContent, StoredRow } from '../format/objects.ts'
import { boundaryAt, formatIndex, formatPage, formatRow, PAGE_LIMITS, PAGE_NAME } from '../format/pages.ts'
import type { Index, Metadata, Page, Row } from '../format/pages.ts'
import type { BuildContext } from './interface.ts'

export type LocalFile = LocalEntry & { type: 'file' }

/** An age file to upload. Read it to its end before the next one. */
export type AgeFile = AddEntry & { type: 'file'; content: AsyncIterable<Uint8Array> }

export interface WriterInit {
  /** The `counter` is that of the previous version. */
  readonly header: Omit<Index, 'root' | 'pages'>
  /** The private keys that authenticate the index. */
  readonly identities: readonly string[]
  /** Records the mode of the root. Otherwise, it is private. @default false */
  readonly keepsRootMode?: boolean
  /** True if a forger can have chosen the page key, and could then confirm paths by the names of their pages. @default false */
  readonly hasForeignKey?: boolean
  readonly builder: DagBuilder
  /** Absent if all age files have to be new. */
  readonly cache?: UploadCache | undefined
  readonly onEntry?: BuildContext['onEntry']
}

interface OpenPage {
  readonly name: string
  readonly first: string
  readonly rows: string[]
  readonly links: Map<string, Link>
  bytes: number
}

/** The root of an encrypted directory. */
export interface WrittenDirectory {
  readonly root: Link
  readonly index: Index
}

/**
 * Encrypts one tree, and keeps only one page of it in memory. Add its entries in the order of `sortKey`. Each method yields the
 * age files that are not cached, with their paths in the directory.
 */
export class DirectoryWriter {
  readonly #init: WriterInit
  readonly #publicKeys: ReadonlySet<string>
  readonly #key: Uint8Array
  readonly #pages: Page[] = []
  #open: OpenPage | undefined

  constructor(init: WriterInit) {
    this.#init = init
    this.#publicKeys = new Set(init.header.recipients.map(({ key }) => key))
    this.#key = Buffer.from(init.header.key, 'hex')
  }

  /** Adds a whole tree. @param tree - the root, and then all entries */
  async *write(tree: AsyncIterable<LocalEntry>): AsyncGenerator<AgeFile, WrittenDirectory, void> {
    let top: LocalEntry | undefined
    for await (const entry of tree) {
      if (top === undefined) top = entry
      else yield* this.addEntry(entry.name.slice(top.name.length + 1), entry)
    }
    const root = { ...metadataOf(top ?? {}), ...(this.#init.keepsRootMode !== true && { mode: PRIVATE_ROOT }) }
    return yield* this.finish(root, { canRepeat: true })
  }

  /** @param entry - the content of a file must be readable twice */
  async *addEntry(path: string, entry: LocalEntry): AsyncGenerator<AgeFile, void, void> {
    await yieldIfDue()
    const page = this.#pageFor(path) ?? (yield* this.#begin(path))
    const content = entry.type === 'file' ? yield* this.#file(entry, page) : { size: 0 }
    const target = entry.type === 'symlink' ? entry.target : undefined
    append(page, { type: entry.type, path, ...metadataOf(entry), ...content, target })
  }

  async *addRow({ row, object }: StoredRow): AsyncGenerator<AgeFile, void, void> {
    const page = this.#pageFor(row.path) ?? (yield* this.#begin(row.path))
    if (row.content !== undefined && object !== undefined) page.links.set(row.content.object, object)
    append(page, row)
  }

  /** Links a stored page. The next row starts another one. */
  async *addPage(page: Page): AsyncGenerator<AgeFile, void, void> {
    yield* this.#endPage()
    this.#pages.push(page)
  }

  /** True if a row with this path would be the first of its page. */
  startsPage(path: string): boolean {
    return this.#pageFor(path) === undefined
  }

  /** @param options - with `canRepeat`, an unchanged tree keeps the index of the previous version, and so its CID */
  async *finish(root: Metadata, { canRepeat = false } = {}): AsyncGenerator<AgeFile, WrittenDirectory, void> {
    const { header, builder } = this.#init
    yield* this.#endPage()
    const { index, link } = yield* this.#index({ ...header, root, pages: this.#pages }, canRepeat)
    const entries = new Map<string, Link>(this.#pages.map((each) => [each.name, each]))
    return { root: await builder.directory(entries.set(INDEX_NAME, link)), index }
  }

  /** The open page, unless it ends before a path. */
  #pageFor(path: string): OpenPage | undefined {
    const page = this.#open
    if (page === undefined || page.rows.length === PAGE_LIMITS.rows || page.bytes >= PAGE_LIMITS.bytes) return undefined
    return boundaryAt(this.#key, path).isBoundary ? undefined : page
  }

  async *#begin(first: string): AsyncGenerator<AgeFile, OpenPage, void> {
    yield* this.#endPage()
    const name = this.#init.hasForeignKey === true ? randomName() : boundaryAt(this.#key, first).name
    return (this.#open = { name, first, rows: [], links: new Map(), bytes: 0 })
  }

  async *#endPage(): AsyncGenerator<AgeFile, void, void> {
    if (this.#open !== undefined) this.#pages.push(yield* this.#close(this.#open))
    this.#open = undefined
  }

  async *#file(file: LocalFile, page: OpenPage): AsyncGenerator<AgeFile, FileContent, void> {
    const { cache, onEntry } = this.#init
    if (file.size === 0) return { size: 0 }
    let link = await findObject(file, cache)
    onEntry?.(file.name, link && file.size)
    if (link === undefined) {
      const [digest, object] = [new Digest(), randomName()]
      const stored = yield* this.#store(`${page.name}/${object}`, digest.of(file.content))
      const content = { size: digest.size, content: { sha256: digest.sha256, object } }
      link = objectLink(stored, content)
      cache?.saveLink(KEYS.object(content), link)
    }
    const content = contentOf(link)
    cache?.touchLink(KEYS.object(content))
    if (file.origin !== undefined) cache?.saveFile(file.origin.path, file.origin.stamp(), link)
    page.links.set(content.content?.object ?? '', link)
    // The file was truncated after it was opened.
    return content.size === 0 ? { size: 0 } : content
  }

  /** The rows name their objects by random names, so an unchanged text stands for an unchanged directory. */
  async *#close({ name, first, rows, links }: OpenPage): AsyncGenerator<AgeFile, Page, void> {
    const { builder, cache } = this.#init
    const text = formatPage(rows)
    let link: Link | undefined = cache?.link(KEYS.text(text))
    if (link === undefined) {
      link = await builder.directory(
        links.set(PAGE_NAME, yield* this.#store(`${name}/${PAGE_NAME}`, readContent(text)))
      )
      for (const key of [KEYS.text(text), KEYS.page(link)]) cache?.saveLink(key, CachedLink.of(link))
    }
    cache?.touchLink(KEYS.page(link))
    return { name, first, cid: link.cid, size: link.size }
  }

  async *#index(previous: Index, canRepeat: boolean): AsyncGenerator<AgeFile, { index: Index; link: Link }, void> {
    const { identities, cache } = this.#init
    const unchanged = canRepeat ? cache?.link(KEYS.text(formatIndex(previous, identities))) : undefined
    if (unchanged !== undefined) return { index: previous, link: unchanged }
    const index = { ...previous, counter: previous.counter + 1 }
    const text = formatIndex(index, identities)
    const link = yield* this.#store(INDEX_NAME, readContent(text))
    cache?.saveLink(KEYS.text(text), CachedLink.of(link))
    return { index, link }
  }

  async *#store(name: string, plaintext: AsyncIterable<Uint8Array>): AsyncGenerator<AgeFile, Link, void> {
    const file = this.#init.builder.file(await encrypt(plaintext, this.#publicKeys))
    yield { type: 'file', name, content: file.content }
    return file.finish()
  }
}

/** The age file that has the bytes of a file already. A file whose size none has is not read. */
export async function findObject(
  { cached, origin, size = 0, content }: LocalFile,
  cache: UploadCache | undefined
): Promise<CachedLink | undefined> {
  if (cached !== undefined || cache === undefined) return cached
  // Only this path leads to the object of another writer that `get` has restored here.
  const earlier = origin && cache.file(origin.path)
  if ((earlier && contentOf(earlier).size) !== size && !cache.hasLinks(KEYS.object({ size }))) return undefined
  const digest = new Digest()
  for await (const _ of digest.of(content));
  if (earlier !== undefined && contentOf(earlier).content?.sha256 === digest.sha256) return earlier
  return cache.link(KEYS.object({ size: digest.size, content: { sha256: digest.sha256, object: '' } }))
}

function append(page: OpenPage, row: Row): void {
  const text = formatRow(row)
  page.rows.push(text)
  page.bytes += Buffer.byteLength(text)
}

function randomName(): string {
  return randomBytes(16).toString('hex')
}

function metadataOf({ mode = PRIVATE_ROOT, uid = 0, gid = 0, mtimeNs }: Partial<LocalEntry>): Metadata {
  return { mode: mode & 0o7777, uid, gid, mtimeNs }
}
