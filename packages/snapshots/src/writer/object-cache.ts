/** The keys and values under which the upload cache stores the parts of encrypted directories. */
import { hash } from 'node:crypto'
import { cidToText } from '@ipfs-cluster/api'
import { CachedLink } from '../cache/upload-cache.ts'
import type { Link, UploadCache } from '../cache/upload-cache.ts'
import type { LocalEntry } from '../files/interface.ts'
import { formatIndex } from '../format/pages.ts'
import type { EntryRow, Index, Piece, StoredRow } from '../format/pages.ts'
import { mapPages } from '../tree/encrypted-directory.ts'
import type { EncryptedDirectory } from '../tree/encrypted-directory.ts'
import type { DagBuilder } from './dag-builder.ts'

/** Identifies bytes of plaintext. */
export interface Digest {
  readonly size: number
  readonly sha256: string
}

export interface LinkedPiece {
  readonly piece: Piece
  readonly link: Link
}

export interface CachedFile extends Digest {
  /** For a large file, a random ID of the list of its pieces, so that two runs cannot mix their lists. */
  readonly list: string
}

const KEYS = {
  /** The key of a piece, derived from the files or the part of a file that it contains. */
  piece: (contents: readonly Digest[]): string =>
    `piece ${hash('sha256', contents.map(({ size, sha256 }) => `${size} ${sha256}`).join())}`,
  part: (list: string, offset: number): string => `part ${list} ${offset}`,
  /** The key of a page directory or an index, derived from its plaintext. */
  text: (text: string): string => `text ${hash('sha256', text)}`,
  /** The key that marks a page directory whose pieces are all cached. */
  page: ({ cid }: Link): string => `page ${cidToText(cid)}`
}

/** Looks up the objects of earlier runs. Without an upload cache, every lookup misses, so that all objects are new. */
export class ObjectCache {
  readonly #read: UploadCache | undefined
  readonly #written: UploadCache | undefined

  constructor(cache?: UploadCache, { isReadOnly = false } = {}) {
    this.#read = cache
    this.#written = isReadOnly ? undefined : cache
  }

  async piece(contents: readonly Digest[]): Promise<LinkedPiece | undefined> {
    return linkedPiece(await this.#object(KEYS.piece(contents)))
  }

  savePiece(contents: readonly Digest[], linked: LinkedPiece): void {
    this.#written?.saveLink(KEYS.piece(contents), pieceLink(linked))
  }

  /** The piece that begins at a position of a large file. */
  part(list: string, offset: number): LinkedPiece | undefined {
    const linked = linkedPiece(this.#read?.link(KEYS.part(list, offset)))
    if (linked !== undefined) this.#read?.touchLink(KEYS.piece([linked.piece]))
    return linked
  }

  savePart(list: string, offset: number, linked: LinkedPiece): void {
    this.#written?.saveLink(KEYS.part(list, offset), pieceLink(linked))
  }

  /** Makes the next run read a file, even if it looks unchanged. */
  forgetFile({ origin }: LocalEntry): void {
    if (origin !== undefined) this.#written?.deleteFile(origin.path)
  }

  /** @param link - the link of a piece of the file. If a holder lacks that piece, the next run reads the file again. */
  saveFile({ origin }: LocalEntry, link: Link, { size, sha256, list }: CachedFile): void {
    if (origin !== undefined)
      this.#written?.saveFile(origin.path, origin.stamp(), CachedLink.of(link, String(size), sha256, list))
  }

  /**
   * Finds a page by its text. Rows refer to pieces by random names, so the same text implies the same page directory.
   */
  async page(text: string): Promise<Link | undefined> {
    const link = await this.#object(KEYS.text(text))
    if (link !== undefined) this.#read?.touchLink(KEYS.page(link))
    return link
  }

  savePage(text: string, link: Link): void {
    for (const key of [KEYS.text(text), KEYS.page(link)]) this.#written?.saveLink(key, CachedLink.of(link))
  }

  /** Finds an index that differs at most in its time. */
  async index(index: Index, identities: readonly string[]): Promise<{ index: Index; link: Link } | undefined> {
    const link = await this.#object(indexKey(index, identities))
    return link && { index: { ...index, time: Number(link.details[0]) }, link }
  }

  saveIndex(index: Index, identities: readonly string[], link: Link): void {
    this.#written?.saveLink(indexKey(index, identities), CachedLink.of(link, String(index.time)))
  }

  /** Finds an object that the previous version may have. After a miss, the object is uploaded again. */
  #object(key: string): Promise<CachedLink | undefined> | undefined {
    const cache = this.#read
    return cache?.withImports(() => cache.link(key))
  }
}

/**
 * Adds the pieces and pages of a version that the user has written to a cache.
 *
 * @param init - `onError` is called for a page that cannot be read
 */
export async function importVersion(
  cache: UploadCache,
  directory: EncryptedDirectory,
  {
    builder,
    identities,
    onError
  }: { builder: DagBuilder; identities: readonly string[]; onError: (error: unknown) => void }
): Promise<void> {
  const { opened } = directory
  if (!opened.isAuthentic) return
  const unknown = directory.pages.filter((page) => !cache.hasLinks(KEYS.page(page)))
  const loads = mapPages(unknown, async (page) => ({ page, loaded: await directory.load(page).catch(onError) }))
  for await (const { page, loaded } of loads) {
    if (loaded === undefined) continue
    const pages = [KEYS.text(loaded.text), KEYS.page(page)].map((key) => [key, CachedLink.of(page)] as const)
    cache.importLinks([...pieceLinksOf(loaded.rows), ...pages])
  }
  // Nothing authenticates the link to the index, so it is built again.
  const link = CachedLink.of(await builder.file(opened.ciphertext), String(opened.index.time))
  cache.importLinks([[indexKey(opened.index, identities), link]])
}

export function cachedFileOf({ details: [size, sha256 = '', list = ''] }: CachedLink): CachedFile {
  return { size: Number(size), sha256, list }
}

/**
 * Returns the files of a shared piece in order, except files that repeat the bytes of another. Undefined if they leave
 * a gap.
 */
export function contentsOf(piece: Piece, rows: readonly EntryRow[]): Digest[] | undefined {
  const byOffset = new Map(rows.map((row) => [row.offset, row]))
  const contents: Digest[] = []
  for (let offset = 0; offset < piece.size;) {
    const { size, sha256 } = byOffset.get(offset) ?? {}
    if (size === undefined || sha256 === undefined) return undefined
    contents.push({ size, sha256 })
    offset += size
  }
  return contents
}

function* pieceLinksOf(rows: readonly StoredRow[]): Generator<[string, CachedLink], void, void> {
  for (const group of Map.groupBy(rows, ({ row }) => row.piece?.name).values()) {
    const piece = group[0]?.row.piece
    const link = group[0]?.link
    if (piece === undefined || link === undefined) continue
    const files = group.map(({ row }) => row).filter((row) => row.type !== 'part')
    const contents = files.length === 0 ? [piece] : contentsOf(piece, files)
    if (contents !== undefined) yield [KEYS.piece(contents), pieceLink({ piece, link })]
  }
}

function indexKey(index: Index, identities: readonly string[]): string {
  return KEYS.text(formatIndex({ ...index, time: 0 }, identities))
}

function pieceLink({ piece, link }: LinkedPiece): CachedLink {
  return CachedLink.of(link, piece.name, String(piece.size), piece.sha256)
}

function linkedPiece(link: CachedLink | undefined): LinkedPiece | undefined {
  if (link === undefined) return undefined
  const [name = '', size, sha256 = ''] = link.details
  return { piece: { name, size: Number(size), sha256 }, link }
}
