/**
 * Reads a flat directory of age files with one manifest (docs/dev/spec/encryption.md#manifest). Nothing authenticates
 * it.
 */
import { compareText, MANIFEST_NAME, OBJECT_NAME } from '@ipfs-cluster/api'
import { invalid } from '../errors.ts'
import { bytesDecrypter } from '../format/cipher.ts'
import type { KeyFile } from '../format/key-file.ts'
import { checkOrder, malformed, placeOf, sortKey } from '../format/pages.ts'
import type { EntryRow, Index, Page } from '../format/pages.ts'
import type { Download, Place } from '../tree/download.ts'
import { EncryptedDirectory } from '../tree/encrypted-directory.ts'
import type { PagedRow } from '../tree/encrypted-directory.ts'
import { PieceReader, readAgeObject } from '../tree/pieces.ts'
import { parseRow } from './format-1.ts'
import { WholeFileTree } from './whole-file-tree.ts'

/** The maximum size of a manifest in bytes, which its writer has enforced. */
const MAX_SIZE = 256 << 20

const HEADER = /^ipfs-cluster-manifest 1 [0-9a-f]{64}$/

/** The fields before the path of a row, and the `./` with which that path begins. */
const PATH_START = /^((?:[^\t]*\t){8})\.\//

/** The rows are divided into pages in memory, because a lookup searches a whole page. */
const PAGE_ROWS = 1000

/** A manifest belongs to no alias and no history. */
const NO_HEADER = { alias: '', owner: '', history: '', counter: 0, time: 0, key: '', options: '', recipients: [] }

/**
 * @param place - the location of the manifest
 * @returns undefined for a plain directory that has an entry of that name
 * @throws SnapshotError without a matching key, and for a manifest that is malformed
 */
export async function openManifest(
  download: Download,
  place: Place,
  requireKey: () => Promise<KeyFile>
): Promise<WholeFileTree | undefined> {
  // A lost shard of the directory costs only the files that it links.
  const { entries } = await download.list({ steps: [], cid: download.root }, () => {})
  if (entries.some(({ name }) => name !== MANIFEST_NAME && !OBJECT_NAME.test(name))) return undefined
  const ciphertext = await readAgeObject(download, place, MAX_SIZE)
  if (ciphertext === undefined) return undefined
  const keyFile = await requireKey()
  const { root, rows } = parseManifest(Buffer.from(await bytesDecrypter(keyFile)(ciphertext)).toString())

  const links = new Map(entries.map(({ name, cid }) => [name, cid]))
  const located = (row: EntryRow): PagedRow => {
    const cid = row.piece && links.get(row.piece.name)
    return { row, stored: row.piece && cid && { ...row.piece, page: '', cid } }
  }
  const pages = rows.flatMap((row, i): Page | [] =>
    i % PAGE_ROWS === 0 ? { name: String(i), cid: place.cid, size: 0, sha256: '', first: placeOf(row) } : []
  )
  const index: Index = { ...NO_HEADER, isIncomplete: false, root: { ...root, type: 'directory' }, pages }
  const directory = new EncryptedDirectory({
    download,
    format: 0,
    pieces: new PieceReader(download, keyFile),
    opened: { index, isAuthentic: false, ciphertext },
    pages,
    readPage: async ({ name }) => ({ text: '', rows: rows.slice(Number(name), Number(name) + PAGE_ROWS).map(located) })
  })
  return new WholeFileTree(download, directory, keyFile)
}

/** @returns the rows in the order of pages @throws SnapshotError if the text is malformed */
function parseManifest(text: string): { root: EntryRow; rows: EntryRow[] } {
  const [header = '', top = '', ...lines] = text.split('\n')
  if (!HEADER.test(header) || lines.pop() !== '') throw malformed('the manifest has an unknown format')
  if (!top.startsWith('directory\t') || !top.endsWith('\t.')) throw malformed('the manifest has no root directory')
  const rows = lines
    .map((line) => {
      if (!PATH_START.test(line)) throw invalid('the manifest has a path outside of its root')
      const row = parseRow(line.replace(PATH_START, '$1'))
      return { row, key: sortKey(row.path) }
    })
    .sort((a, b) => compareText(a.key, b.key))
    .map(({ row }) => row)
  checkOrder(rows.map(placeOf))
  // The path of the root is no valid name, so a row with another name supplies its metadata.
  return { root: parseRow(`${top}root`), rows }
}
