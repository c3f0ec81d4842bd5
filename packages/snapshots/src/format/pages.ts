/** Formats and parses the index and the pages of an encrypted directory (docs/dev/spec/encryption.md). Pure. */
import { createHmac, hkdfSync, timingSafeEqual } from 'node:crypto'
import { cidToText, escapeBytes, nameFromBytes, tryParseCid } from '@ipfs-cluster/api'
import { describeNewerFormat } from '@ipfs-cluster/api/version'
import type { CID } from 'multiformats/cid'
import type { Link } from '../cache/upload-cache.ts'
import { invalid, SnapshotError } from '../errors.ts'
import { isFileName, sortableName } from '../system-path.ts'
import { decimalSeconds } from './signature.ts'

/** The name of the file in a page directory that stores the rows. */
export const PAGE_NAME = 'page.age'

/** The mode of a private root, which hides restored content from other accounts. */
export const PRIVATE_ROOT = 0o700

/** The maximum plaintext size of a piece of file content, in bytes. */
export const MAX_PIECE_SIZE: number = 2 << 20

/**
 * The maximum size in bytes of the text that a reader accepts. An index of that size covers about 200 million entries.
 */
export const MAX_TEXT = { index: 64 << 20, page: 2 << 20 }

/** The maximum number of lines of an index. A parsed line takes far more memory than an empty one takes in the text. */
const MAX_INDEX_LINES = 400_000

/** The highest counter of an index. A writer who has reached it on purpose must not stop the other writers. */
export const MAX_COUNTER = 999_999_999_999_999

/** The format that this version writes. Any new line or field needs a new format, and a reader in `legacy` for this one. */
export const ENCRYPTION_FORMAT = 4

const HEADERS = { index: `ipfs-cluster-index ${ENCRYPTION_FORMAT}`, page: `ipfs-cluster-page ${ENCRYPTION_FORMAT}` }

const METADATA = String.raw`([0-7]{1,4})\t(\d{1,10})\t(\d{1,10})\t(-|-?\d{1,19}\.\d{9})`
const PIECE = String.raw`([0-9a-f]{32})\t([1-9]\d{0,6})\t([0-9a-f]{64})\t(\d{1,15})`
const ENTRY_ROW = new RegExp(
  String.raw`^(file|directory|symlink)\t${METADATA}\t(\d{1,15})\t(?:-|([0-9a-f]{64}))\t(?:-\t-\t-\t-|${PIECE})\t([^\t]+)(?:\t([^\t]+))?$`
)
const PART_START = `part${'\t-'.repeat(6)}`
const PART_ROW = new RegExp(String.raw`^${PART_START}\t${PIECE}\t([^\t]+)$`)
const INDEX = new RegExp(
  [
    `^${HEADERS.index}`,
    String.raw`alias\t(?<alias>[^\t\n]*)`,
    String.raw`owner\t(?<owner>[^\t\n]*)`,
    String.raw`history\t(?<history>[0-9a-f]{32})`,
    String.raw`counter\t(?<counter>\d{1,15})`,
    String.raw`time\t(?<time>\d{1,12})`,
    String.raw`incomplete\t(?<incomplete>[01])`,
    String.raw`key\t(?<key>[0-9a-f]{64})`,
    String.raw`options\t(?<options>[^\t\n]*)`,
    String.raw`root\t(?<type>file|directory)\t(?<metadata>${METADATA})\n`
  ].join('\n')
)
const INDEX_LINES = {
  recipient: /^recipient\t(age1\w+)\t([^\t]+)$/,
  page: /^page\t([0-9a-f]{32})\t(\w+)\t(\d{1,15})\t([0-9a-f]{64})\t(\d{1,15})\t([^\t]+)$/,
  mac: /^mac\t([0-9a-f]{64})$/
}

const ESCAPES: Readonly<Record<string, string>> = { '\\': '\\\\', '\t': '\\t', '\n': '\\n' }
const UNESCAPES = Object.fromEntries(Object.entries(ESCAPES).map(([character, text]) => [text, character]))

/** A public key, and why it can decrypt a version. */
export interface Recipient {
  readonly key: string
  /** `writer` for a key of the writing machine, `named` for a key that was typed, and `user:NAME` for a user's key. */
  readonly role: string
}

export interface Metadata {
  readonly mode: number
  readonly uid: number
  readonly gid: number
  /** Nanoseconds since the Unix epoch; undefined if no time is stored. */
  readonly mtimeNs: bigint | undefined
}

/** An object that stores file content. `size` (in bytes) and `sha256` describe its plaintext. */
export interface Piece {
  /** Name of its age file in the page directory. */
  readonly name: string
  readonly size: number
  readonly sha256: string
}

/** A file, a directory or a symbolic link. */
export interface EntryRow extends Metadata {
  readonly type: 'file' | 'directory' | 'symlink'
  /** A path such as `a/b`; empty for the root, which has no row in a page. See `nameFromBytes`. */
  readonly path: string
  /** Bytes of plaintext. */
  readonly size: number
  /** The hash of the content. Set only for a file that is not empty. */
  readonly sha256?: string | undefined
  /** The piece that stores a small file. The content of any other file is in the part rows before its row. */
  readonly piece?: Piece | undefined
  /** The offset of a small file in its piece. */
  readonly offset?: number | undefined
  /** The target of a symbolic link. */
  readonly target?: string | undefined
}

/** One piece of a large file. */
export interface PartRow {
  readonly type: 'part'
  readonly path: string
  readonly piece: Piece
  /** The offset of the piece in the file. */
  readonly offset: number
}

export type Row = EntryRow | PartRow

/** A row, and the link to its piece, if any. */
export interface StoredRow<T extends Row = Row> {
  readonly row: T
  readonly link?: Link | undefined
}

/** Identifies a row, and decides its order. */
export interface RowPlace {
  readonly path: string
  /** The number of bytes of the file that the preceding rows cover. */
  readonly position: number
}

export interface Page {
  /** The name of the page directory. */
  readonly name: string
  readonly cid: CID
  /** Cumulative size of its blocks in bytes. */
  readonly size: number
  /**
   * The hash of the page's text. An index can link any page that the reader can decrypt, so the writer of the index
   * must prove knowledge of the text.
   */
  readonly sha256: string
  readonly first: RowPlace
}

export interface Index {
  /** The alias name as the writer typed it; empty without an alias. */
  readonly alias: string
  /** The user who owns the alias, as the writer typed it, or else as the peer reported it. Empty for none. */
  readonly owner: string
  /** A random ID in hex that all versions of one history share. */
  readonly history: string
  /** A number that is higher than the counter of every earlier version that the writer had seen. */
  readonly counter: number
  /** Unix seconds of the last change, on the clock of the writer. 0 if the format stores no time. */
  readonly time: number
  /** True if the tree lacks paths that its writer could not read. */
  readonly isIncomplete: boolean
  /** The *page key* in hex. It determines the boundaries of pages and pieces, and the names of the pages. */
  readonly key: string
  /** The import options, as a query of `POST /add`. */
  readonly options: string
  /** The metadata of the root. If the root is a file, the pages contain only the rows of that file. */
  readonly root: Metadata & { readonly type: 'file' | 'directory' }
  readonly recipients: readonly Recipient[]
  readonly pages: readonly Page[]
}

/** Returns a key that sorts rows by their parent path, segment by segment, and then by their name. */
export function sortKey(path: string): string {
  const end = path.lastIndexOf('/') + 1
  return sortableName(`${path.slice(0, end).replaceAll('/', '\0')}\0${path.slice(end)}`)
}

/** Returns the {@link sortKey} prefix of all rows below a directory. Append `\0` to match only its direct entries. */
export function subtreeKey(path: string): string {
  return path === '' ? '' : sortableName(`${path.replaceAll('/', '\0')}\0`)
}

/** Returns a key that sorts rows by the {@link sortKey} of their paths, and then by their positions. */
export function rowKey({ path, position }: RowPlace): string {
  return `${sortKey(path)}\0${String(position).padStart(16, '0')}`
}

/** The lowest and the highest {@link rowKey} that a path can have. */
export function keyRangeOf(path: string): [from: string, to: string] {
  return [rowKey({ path, position: 0 }), rowKey({ path, position: Number.MAX_SAFE_INTEGER })]
}

export function placeOf(row: Row): RowPlace {
  if (row.type === 'part') return { path: row.path, position: row.offset }
  return { path: row.path, position: row.piece === undefined ? row.size : 0 }
}

export function formatRow(row: Row): string {
  const { piece, offset = 0 } = row
  const location = piece === undefined ? '-\t-\t-\t-' : `${piece.name}\t${piece.size}\t${piece.sha256}\t${offset}`
  const path = escapeName(row.path)
  if (row.type === 'part') return `${PART_START}\t${location}\t${path}\n`
  const names = row.target === undefined ? path : `${path}\t${escapeName(row.target)}`
  return `${row.type}\t${formatMetadata(row)}\t${row.size}\t${row.sha256 ?? '-'}\t${location}\t${names}\n`
}

/** @param rows - from {@link formatRow} */
export function formatPage(rows: readonly string[]): string {
  return `${HEADERS.page}\n${rows.join('')}`
}

/** @throws SnapshotError if the text is malformed or in another format, or if its rows are not in order */
export function parsePage(text: string): Row[] {
  refuseNewerFormat(text)
  const [header, ...lines] = text.split('\n')
  if (header !== HEADERS.page || lines.pop() !== '') throw malformed('the page has an unknown format')
  const rows = lines.map(parseRow)
  checkOrder(rows.map(placeOf))
  return rows
}

/** @param identities - the private keys of the writer, each of which authenticates the index */
export function formatIndex(index: Index, identities: readonly string[]): string {
  const lines = [
    [HEADERS.index],
    ['alias', escapeName(index.alias)],
    ['owner', escapeName(index.owner)],
    ['history', index.history],
    ['counter', index.counter],
    ['time', index.time],
    ['incomplete', Number(index.isIncomplete)],
    ['key', index.key],
    ['options', index.options],
    ['root', index.root.type, formatMetadata(index.root)],
    ...index.recipients.map(({ key, role }) => ['recipient', key, escapeName(role)]),
    ...index.pages.map(({ name, cid, size, sha256, first }) => [
      'page',
      name,
      cidToText(cid),
      size,
      sha256,
      first.position,
      escapeName(first.path)
    ])
  ]
  const body = lines.map((fields) => `${fields.join('\t')}\n`).join('')
  return body + identities.map((identity) => `mac\t${macOf(body, identity).toString('hex')}\n`).join('')
}

/**
 * @returns `isAuthentic` is true if one of the private keys has written the index
 * @throws SnapshotError if the text is malformed or in another format
 */
export function parseIndex(text: string, identities: readonly string[]): { index: Index; isAuthentic: boolean } {
  refuseNewerFormat(text)
  checkLineCount(text)
  const match = INDEX.exec(text)
  const head = match?.[0]
  const {
    alias = '',
    owner = '',
    history = '',
    counter,
    time,
    incomplete,
    key = '',
    options = '',
    type,
    metadata = ''
  } = match?.groups ?? {}
  const lines = text.slice(head?.length).split('\n').reverse()
  if (head === undefined || lines.shift() !== '') throw malformed('the index has an unknown format')
  const take = (pattern: RegExp): string[][] => {
    const matches: string[][] = []
    for (;;) {
      const lineMatch = pattern.exec(lines.at(-1) ?? '')
      if (lineMatch === null) break
      matches.push(lineMatch.slice(1))
      lines.pop()
    }
    return matches
  }
  const recipients = take(INDEX_LINES.recipient).map(([publicKey = '', role = '']) => ({
    key: publicKey,
    role: unescapeName(role)
  }))
  const pages = take(INDEX_LINES.page).map(parsePageLine)
  take(INDEX_LINES.mac)
  if (lines.length > 0) throw malformed('the index has an invalid line')
  checkOrder(pages.map(({ first }) => first))
  const index = {
    alias: unescapeName(alias),
    owner: unescapeName(owner),
    history,
    counter: Number(counter),
    time: Number(time),
    isIncomplete: incomplete === '1',
    key,
    options,
    root: { ...parseMetadata(metadata.split('\t')), type: type as Index['root']['type'] },
    recipients,
    pages
  }
  return { index, isAuthentic: writersOf(text, identities).length > 0 }
}

/** Returns the private keys that have written an index of any format. @param text - an index that has been parsed */
export function writersOf(text: string, identities: readonly string[]): string[] {
  const end = text.indexOf('\nmac\t') + 1
  if (end === 0) return []
  const lines = text.slice(end, -1).split('\n')
  const macs = lines.map((line) => Buffer.from(line.slice('mac\t'.length), 'hex'))
  return identities.filter((identity) => {
    const own = macOf(text.slice(0, end), identity)
    return macs.some((mac) => timingSafeEqual(mac, own))
  })
}

/** Returns the number in the first line of an index or a page, or NaN. */
export function formatOf(text: string): number {
  return Number(/^ipfs-cluster-(?:index|page) (\d{1,9})\s/.exec(text)?.[1])
}

/** @throws SnapshotError if the first line of an index or a page names a newer format */
export function refuseNewerFormat(text: string): void {
  const found = formatOf(text)
  if (found > ENCRYPTION_FORMAT)
    throw new SnapshotError(
      'ERR_NEWER_FORMAT',
      describeNewerFormat('the encrypted directory', found, ENCRYPTION_FORMAT)
    )
}

/** @throws SnapshotError if an index has too many lines to be parsed */
export function checkLineCount(text: string): void {
  let count = 0
  for (let end = text.indexOf('\n'); end >= 0; end = text.indexOf('\n', end + 1)) {
    count++
    if (count > MAX_INDEX_LINES) throw malformed('the index has too many lines')
  }
}

function macOf(body: string, identity: string): Buffer {
  // The first line selects the key, so that the MAC of one format is worthless in another.
  const key = hkdfSync('sha256', identity.toUpperCase(), '', body.slice(0, body.indexOf('\n')), 32)
  return createHmac('sha256', Buffer.from(key)).update(body).digest()
}

function parsePageLine([name = '', text = '', size, sha256 = '', position, path = '']: string[]): Page {
  const cid = tryParseCid(text)
  if (cid === undefined) throw malformed('the index has an invalid CID')
  return { name, cid, size: Number(size), sha256, first: { path: parsePath(path), position: Number(position) } }
}

function parseRow(line: string, i: number): Row {
  const row = line.startsWith(PART_START) ? parsePart(line) : parseEntry(line)
  if (row === undefined || (row.piece?.size ?? 0) > MAX_PIECE_SIZE)
    throw malformed(`line ${i + 2} of the page is invalid`)
  return row
}

function parsePart(line: string): PartRow | undefined {
  const [, name = '', size, sha256 = '', offset, path] = PART_ROW.exec(line) ?? []
  if (path === undefined) return undefined
  return { type: 'part', path: parsePath(path), piece: { name, size: Number(size), sha256 }, offset: Number(offset) }
}

/** @returns undefined for an invalid line @throws SnapshotError for an invalid name */
export function parseEntry(line: string): EntryRow | undefined {
  const match = ENTRY_ROW.exec(line)
  if (match === null) return undefined
  const [sizeText, sha256, name, pieceSize, pieceHash = '', offset, path = '', target] = match.slice(6)
  const type = match[1] as EntryRow['type']
  const size = Number(sizeText)
  const hasContent = size > 0
  if ((hasContent && type !== 'file') || hasContent !== (sha256 !== undefined)) return undefined
  if ((type === 'symlink') !== (target !== undefined)) return undefined
  const row = { type, ...parseMetadata(match.slice(2, 6)), path: parsePath(path), size, sha256 }
  if (name === undefined) return { ...row, target: target && unescapeName(target) }
  if (!hasContent || Number(offset) + size > Number(pieceSize)) return undefined
  return { ...row, piece: { name, size: Number(pieceSize), sha256: pieceHash }, offset: Number(offset) }
}

function parsePath(text: string): string {
  const path = unescapeName(text)
  if (path.split('/').every(isFileName)) return path
  throw malformed(`invalid file name: ${JSON.stringify(path)}`)
}

/** @throws SnapshotError unless the places ascend */
export function checkOrder(places: readonly RowPlace[]): void {
  const keys = places.map(rowKey)
  const misplaced = places.find((_, i) => i > 0 && (keys[i] ?? '') <= (keys[i - 1] ?? ''))
  if (misplaced !== undefined) throw outOfOrder(misplaced)
}

/** The error for a row that repeats or precedes the row before it. */
export function outOfOrder({ path }: RowPlace): SnapshotError {
  return malformed(`its paths are not in order at ${JSON.stringify(path)}`)
}

function formatMetadata({ mode, uid, gid, mtimeNs }: Metadata): string {
  return `${mode.toString(8)}\t${uid}\t${gid}\t${mtimeNs === undefined ? '-' : decimalSeconds(mtimeNs)}`
}

function parseMetadata([mode = '', uid, gid, mtime = '-']: readonly string[]): Metadata {
  const mtimeNs = mtime === '-' ? undefined : BigInt(mtime.replace('.', ''))
  return { mode: Number.parseInt(mode, 8), uid: Number(uid), gid: Number(gid), mtimeNs }
}

export function escapeName(name: string): string {
  const text = name.replace(/[\\\t\n]/g, (each) => ESCAPES[each] ?? each)
  return text.isWellFormed() ? text : escapeBytes(text)
}

function unescapeName(text: string): string {
  if (!text.includes('\\')) return text
  const unescape = (each: string): string => UNESCAPES[each] ?? String.fromCharCode(Number.parseInt(each.slice(2), 16))
  // Unescaping goes through the bytes, so that each name has only one representation.
  const bytes = Buffer.from(text)
    .toString('latin1')
    .replace(/\\(?:[\\tn]|x[0-9a-f]{2})/g, unescape)
  return nameFromBytes(Buffer.from(bytes, 'latin1'))
}

export function malformed(reason: string): SnapshotError {
  return invalid(`the encrypted directory is malformed: ${reason}`)
}
