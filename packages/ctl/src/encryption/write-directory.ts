import { randomBytes } from 'node:crypto'
import { INDEX_NAME } from '@ipfs-cluster/api'
import { readContent } from '@ipfs-cluster/client'
import type { AddEntry } from '@ipfs-cluster/client'
import { yieldIfDue } from '@ipfs-cluster/runtime'
import type { BuildContext, LocalEntry } from '../add/interface.ts'
import { CachedLink } from '../cache/upload-cache.ts'
import type { Link, UploadCache } from '../cache/upload-cache.ts'
import { encrypt } from './cipher.ts'
import type { DagBuilder } from './dag-builder.ts'
import { contentOf, Digest, KEYS, objectLink } from './objects.ts'
import type { FileContent } from './objects.ts'
import { boundaryAt, formatIndex, formatPage, formatRow, PAGE_LIMITS, PAGE_NAME } from './pages.ts'
import type { Index, Metadata, Page } from './pages.ts'

/** The mode of a root that keeps `get` from showing its content to other accounts. */
export const PRIVATE_ROOT = 0o700

export type LocalFile = LocalEntry & { type: 'file' }

/** An age file to upload. Read it to its end before the next one. */
export type AgeFile = AddEntry & { type: 'file'; content: AsyncIterable<Uint8Array> }

export interface WriterInit {
  /** The `counter` is that of the previous version. */
  readonly header: Omit<Index, 'root' | 'pages'>
  /** The private keys that authenticate the index. */
  readonly identities: readonly string[]
  /** Records the mode of the root. Otherwise, it is private. */
  readonly keepsRootMode: boolean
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

/** Encrypts a tree, and keeps only one page of it in memory. */
export class DirectoryWriter {
  readonly #init: WriterInit
  readonly #publicKeys: ReadonlySet<string>

  constructor(init: WriterInit) {
    this.#init = init
    this.#publicKeys = new Set(init.header.recipients.map(({ key }) => key))
  }

  /**
   * Yields the age files that are not cached, with their paths in the directory.
   *
   * @param tree - the root, and then all entries in the order of `sortKey`. The content of a file must be readable twice
   */
  async *write(tree: AsyncIterable<LocalEntry>): AsyncGenerator<AgeFile, { root: Link; index: Index }, void> {
    const { header, keepsRootMode, builder } = this.#init
    const key = Buffer.from(header.key, 'hex')
    const pages: Page[] = []
    let top: LocalEntry | undefined
    let page: OpenPage | undefined
    for await (const entry of tree) {
      await yieldIfDue()
      if (top === undefined) {
        top = entry
        continue
      }
      const path = entry.name.slice(top.name.length + 1)
      const { name, isBoundary } = boundaryAt(key, path)
      if (
        page === undefined ||
        isBoundary ||
        page.rows.length === PAGE_LIMITS.rows ||
        page.bytes >= PAGE_LIMITS.bytes
      ) {
        if (page !== undefined) pages.push(yield* this.#close(page))
        page = { name, first: path, rows: [], links: new Map(), bytes: 0 }
      }
      const content = entry.type === 'file' ? yield* this.#file(entry, page) : { size: 0 }
      const target = entry.type === 'symlink' ? entry.target : undefined
      const row = formatRow({ type: entry.type, path, ...metadataOf(entry), ...content, target })
      page.rows.push(row)
      page.bytes += Buffer.byteLength(row)
    }
    if (page !== undefined) pages.push(yield* this.#close(page))
    const root = { ...metadataOf(top ?? {}), ...(!keepsRootMode && { mode: PRIVATE_ROOT }) }
    const { index, link } = yield* this.#index({ ...header, root, pages })
    const entries = new Map<string, Link>(pages.map((each) => [each.name, each]))
    return { root: await builder.directory(entries.set(INDEX_NAME, link)), index }
  }

  async *#file(file: LocalFile, page: OpenPage): AsyncGenerator<AgeFile, FileContent, void> {
    const { cache, onEntry } = this.#init
    if (file.size === 0) return { size: 0 }
    let link = await findObject(file, cache)
    onEntry?.(file.name, link && file.size)
    if (link === undefined) {
      const [digest, object] = [new Digest(), randomBytes(16).toString('hex')]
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

  /** An unchanged tree keeps the index of the previous version, and so its CID. */
  async *#index(previous: Index): AsyncGenerator<AgeFile, { index: Index; link: Link }, void> {
    const { identities, cache } = this.#init
    const unchanged = cache?.link(KEYS.text(formatIndex(previous, identities)))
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

function metadataOf({ mode = PRIVATE_ROOT, uid = 0, gid = 0, mtimeNs }: Partial<LocalEntry>): Metadata {
  return { mode: mode & 0o7777, uid, gid, mtimeNs }
}
