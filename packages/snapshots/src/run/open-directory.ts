/** Opens an encrypted directory of any format. This module loads the ciphers, so import it dynamically. */
import { hash } from 'node:crypto'
import { compareText, INDEX_NAME, MANIFEST_NAME, OBJECT_NAME } from '@ipfs-cluster/api'
import { invalid, isFatal } from '../errors.ts'
import { bytesDecrypter } from '../format/cipher.ts'
import { CURRENT_FORMAT } from '../format/directory-format.ts'
import type { DirectoryFormat } from '../format/directory-format.ts'
import type { KeyFile } from '../format/key-file.ts'
import { MAX_TEXT, PAGE_NAME, placeOf, rowKey, writersOf } from '../format/pages.ts'
import type { Page } from '../format/pages.ts'
import { FORMAT_1, olderIndexFormat, olderPageFormat, openManifest, WholeFileTree } from '../legacy/index.ts'
import type { Download, Entry, Place } from '../tree/download.ts'
import { EncryptedDirectory, mapPages } from '../tree/encrypted-directory.ts'
import type { LoadedPage, Loss, Opened, PagedRow } from '../tree/encrypted-directory.ts'
import { EncryptedTree } from '../tree/encrypted-tree.ts'
import { PieceReader, readAgeObject, readObject } from '../tree/pieces.ts'

/**
 * @param place - the result of `findIndex`
 * @returns undefined for a plain directory that has an entry of that name
 * @throws SnapshotError without a matching key, and for an index that is malformed or in an unknown format
 */
export async function openDirectory(
  download: Download,
  place: Place,
  requireKey: () => Promise<KeyFile>
): Promise<EncryptedTree | undefined> {
  if (place.steps[0] === MANIFEST_NAME) return openManifest(download, place, requireKey)
  let ciphertext: Buffer | undefined
  try {
    ciphertext = await readAgeObject(download, place, MAX_TEXT.index)
  } catch (error) {
    const entries = isFatal(error) ? undefined : await findPages(download)
    if (entries === undefined) throw error
    return openWithoutIndex(new PageReader(download, await requireKey()), entries, error)
  }
  if (ciphertext === undefined) return undefined
  const keyFile = await requireKey()
  const plaintext = await bytesDecrypter(keyFile)(ciphertext)
  const format = olderIndexFormat(plaintext) ?? CURRENT_FORMAT
  const { text, index } = format.decodeIndex(plaintext)
  const writers = writersOf(text, keyFile.privateKeys)
  const isAuthentic = writers.length > 0
  // Format 1 has no hashes of its pages, so the holder of one key could link the private pages of another.
  const keys = format === FORMAT_1 && isAuthentic ? { ...keyFile, privateKeys: writers } : keyFile
  return treeOf(new PageReader(download, keys), format, { index, isAuthentic, ciphertext }, index.pages)
}

function treeOf(reader: PageReader, format: DirectoryFormat, opened: Opened, pages: readonly Page[]): EncryptedTree {
  const { download, keyFile } = reader
  async function readPage(page: Page): Promise<LoadedPage> {
    const loaded = await reader.read(page, () => format)
    if (format !== FORMAT_1 && hash('sha256', loaded.text) !== page.sha256)
      throw invalid('the page does not match the hash in the index, so the index is forged')
    return loaded
  }
  const pieces = new PieceReader(download, keyFile)
  const directory = new EncryptedDirectory({ download, format: format.number, pieces, opened, pages, readPage })
  return format === FORMAT_1
    ? new WholeFileTree(download, directory, keyFile)
    : new EncryptedTree(download.root, directory)
}

/** Sorts the pages by reading the first row of each. @param error - why the index cannot be read */
async function openWithoutIndex(reader: PageReader, entries: readonly Entry[], error: unknown): Promise<EncryptedTree> {
  let format: DirectoryFormat | undefined
  async function read(entry: Entry): Promise<Page | Loss | undefined> {
    try {
      const { text, rows } = await reader.read(entry, (data) => (format ??= olderPageFormat(data) ?? CURRENT_FORMAT))
      return rows[0] && { ...entry, sha256: hash('sha256', text), first: placeOf(rows[0].row) }
    } catch (failure) {
      if (isFatal(failure)) throw failure
      return { subject: `the entries of the page ${entry.name}`, error: failure }
    }
  }
  const results = (await Array.fromAsync(mapPages(entries, read))).filter((result) => result !== undefined)
  const pages = results.filter((result) => 'first' in result)
  const lostPages = results.filter((result) => 'error' in result)
  pages.sort((a, b) => compareText(rowKey(a.first), rowKey(b.first)))
  return treeOf(reader, format ?? CURRENT_FORMAT, { isAuthentic: false, error, lostPages }, pages)
}

/** Lists the entries beside a lost index. Returns undefined unless they all look like page directories. */
async function findPages(download: Download): Promise<Entry[] | undefined> {
  const { entries } = await download.list({ steps: [], cid: download.root })
  const pages = entries.filter(({ name }) => name !== INDEX_NAME)
  return pages.every(({ name }) => OBJECT_NAME.test(name)) ? pages : undefined
}

class PageReader {
  readonly download: Download
  readonly keyFile: KeyFile
  readonly #decrypt: ReturnType<typeof bytesDecrypter>

  constructor(download: Download, keyFile: KeyFile) {
    this.download = download
    this.keyFile = keyFile
    this.#decrypt = bytesDecrypter(keyFile)
  }

  /** Downloads a page, and locates the pieces of its rows. */
  async read({ name, cid }: Entry, formatOf: (plaintext: Uint8Array) => DirectoryFormat): Promise<LoadedPage> {
    const { entries } = await this.download.list({ steps: [name], cid })
    const links = new Map(entries.map((entry) => [entry.name, entry]))
    const linkOf = (object: string): Entry => {
      const link = links.get(object)
      if (link === undefined) throw invalid(`the page directory has no ${object}`)
      return link
    }
    const ciphertext = this.download.read({ steps: [name, PAGE_NAME], cid: linkOf(PAGE_NAME).cid })
    const plaintext = await this.#decrypt(await readObject(ciphertext, MAX_TEXT.page))
    const { text, rows } = formatOf(plaintext).decodePage(plaintext)
    const located = rows.map((row): PagedRow => {
      if (row.piece === undefined) return { row }
      const link = linkOf(row.piece.name)
      return { row, link, stored: { ...row.piece, page: name, cid: link.cid } }
    })
    return { text, rows: located }
  }
}
