/** The text of the index and of the pages of an encrypted directory (docs/dev/spec/encryption.md). Pure. */
import { createHmac, hkdfSync, timingSafeEqual } from 'node:crypto'
import { cidToText, escapeBytes, nameFromBytes, tryParseCid } from '@ipfs-cluster/api'
import { describeNewerFormat } from '@ipfs-cluster/api/version'
import type { CID } from 'multiformats/cid'
import { invalid, SnapshotError } from '../errors.ts'
import { isFileName, sortableName } from '../system-path.ts'
import { decimalSeconds } from './signature.ts'

/** The entry of a page directory that has its rows. */
export const PAGE_NAME = 'page.age'

/** A page ends at either limit, or else after `average` rows, as the hashes of their paths decide. */
export const PAGE_LIMITS = { rows: 2000, bytes: 1 << 20, average: 512 }

/** Bytes of text that a reader accepts. An index of that size has pages for about 200 million entries. */
export const MAX_TEXT = { index: 64 << 20, page: 2 * PAGE_LIMITS.bytes }

/** Format of a new index or page, and the highest one that this version reads. Any further line or field needs a new one. */
export const ENCRYPTION_FORMAT = 1

const KINDS = { index: 'ipfs-cluster-index', page: 'ipfs-cluster-page' }
const HEADERS = { index: `${KINDS.index} ${ENCRYPTION_FORMAT}`, page: `${KINDS.page} ${ENCRYPTION_FORMAT}` }

const METADATA = String.raw`([0-7]{1,4})\t(\d{1,10})\t(\d{1,10})\t(-|-?\d{1,19}\.\d{9})`
const ROW = new RegExp(
  String.raw`^(file|directory|symlink)\t${METADATA}\t(\d{1,15})\t(?:-\t-|([0-9a-f]{64})\t([0-9a-f]{32}))\t([^\t]+)(?:\t([^\t]+))?$`
)
const INDEX = new RegExp(
  String.raw`^${HEADERS.index}\nalias\t([^\t\n]*)\ncounter\t(\d{1,15})\nkey\t([0-9a-f]{64})\noptions\t([^\t\n]*)\nroot\t${METADATA}\n`
)
const INDEX_LINES = {
  recipient: /^recipient\t(age1\w+)\t([^\t]+)$/,
  page: /^page\t([0-9a-f]{32})\t(\w+)\t(\d{1,15})\t([^\t]+)$/,
  mac: /^mac\t([0-9a-f]{64})$/
}

const ESCAPES: Readonly<Record<string, string>> = { '\\': '\\\\', '\t': '\\t', '\n': '\\n' }
const UNESCAPES = Object.fromEntries(Object.entries(ESCAPES).map(([character, text]) => [text, character]))

/** A public key, and why it can decrypt a version. */
export interface Recipient {
  readonly key: string
  /** `writer` for a key of the machine that wrote it, `named` for one that was typed, and `user:NAME` for an owner or a member. */
  readonly role: string
}

export interface Metadata {
  readonly mode: number
  readonly uid: number
  readonly gid: number
  /** Nanoseconds since the Unix epoch; undefined if there is none. */
  readonly mtimeNs: bigint | undefined
}

export interface Row extends Metadata {
  readonly type: 'file' | 'directory' | 'symlink'
  /** Such as `a/b`; empty for the root, which has no row in a page. See `nameFromBytes`. */
  readonly path: string
  /** Bytes of plaintext. */
  readonly size: number
  /** Of a file that is not empty: the SHA-256 of its plaintext, and the name of its age file in the page directory. */
  readonly content?: { readonly sha256: string; readonly object: string } | undefined
  /** Of a symbolic link. */
  readonly target?: string | undefined
}

export interface Page {
  /** Name of its directory. */
  readonly name: string
  readonly cid: CID
  /** Cumulative size of its blocks in bytes. */
  readonly size: number
  /** Path of its first row. */
  readonly first: string
}

export interface Index {
  /** As the writer has typed it; empty without an alias. */
  readonly alias: string
  /** Higher than that of each earlier version that the writer has known. */
  readonly counter: number
  /** Decides the boundaries and the names of the pages, in hex. */
  readonly key: string
  /** The import options, as a query of `POST /add`. */
  readonly options: string
  readonly root: Metadata
  readonly recipients: readonly Recipient[]
  readonly pages: readonly Page[]
}

/** Sorts rows by their parent, step by step, and then by their name. */
export function sortKey(path: string): string {
  const end = path.lastIndexOf('/') + 1
  return sortableName(`${path.slice(0, end).replaceAll('/', '\0')}\0${path.slice(end)}`)
}

/** The start of the {@link sortKey} of all rows below a directory. With a further `\0`, it is that of its own entries. */
export function subtreeKey(path: string): string {
  return path === '' ? '' : sortableName(`${path.replaceAll('/', '\0')}\0`)
}

/** The name of a page that begins with a path, and whether one has to begin there. */
export function boundaryAt(key: Uint8Array, path: string): { name: string; isBoundary: boolean } {
  const digest = createHmac('sha256', key).update(escapeName(path)).digest()
  return { name: digest.toString('hex', 0, 16), isBoundary: digest.readUInt16BE(16) % PAGE_LIMITS.average === 0 }
}

export function formatRow(row: Row): string {
  const { type, size, content, path, target } = row
  const names = target === undefined ? escapeName(path) : `${escapeName(path)}\t${escapeName(target)}`
  return `${type}\t${formatMetadata(row)}\t${size}\t${content?.sha256 ?? '-'}\t${content?.object ?? '-'}\t${names}\n`
}

/** @param rows - from {@link formatRow} */
export function formatPage(rows: readonly string[]): string {
  return `${HEADERS.page}\n${rows.join('')}`
}

/** @throws SnapshotError if the text is malformed, or its rows are not in order, or has a newer format */
export function parsePage(text: string): Row[] {
  refuseNewer(KINDS.page, text)
  const [header, ...lines] = text.split('\n')
  if (header !== HEADERS.page || lines.pop() !== '') throw malformed('the page has an unknown format')
  const rows = lines.map(parseRow)
  checkOrder(rows.map(({ path }) => path))
  return rows
}

/** @param identities - the private keys of the writer, each of which authenticates the index */
export function formatIndex(index: Index, identities: readonly string[]): string {
  const lines = [
    [HEADERS.index],
    ['alias', escapeName(index.alias)],
    ['counter', index.counter],
    ['key', index.key],
    ['options', index.options],
    ['root', formatMetadata(index.root)],
    ...index.recipients.map(({ key, role }) => ['recipient', key, escapeName(role)]),
    ...index.pages.map(({ name, cid, size, first }) => ['page', name, cidToText(cid), size, escapeName(first)])
  ]
  const body = lines.map((fields) => `${fields.join('\t')}\n`).join('')
  return body + identities.map((identity) => `mac\t${macOf(body, identity).toString('hex')}\n`).join('')
}

/**
 * @returns `isAuthentic` is true if one of the private keys has written the index
 * @throws SnapshotError if the text is malformed, or has a newer format
 */
export function parseIndex(text: string, identities: readonly string[]): { index: Index; isAuthentic: boolean } {
  refuseNewer(KINDS.index, text)
  const [head, alias = '', counter, key = '', options = '', ...metadata] = INDEX.exec(text) ?? []
  const lines = text.slice(head?.length).split('\n').reverse()
  if (head === undefined || lines.shift() !== '') throw malformed('the index has an unknown format')
  const take = (pattern: RegExp): string[][] => {
    const matches: string[][] = []
    for (let match; (match = pattern.exec(lines.at(-1) ?? '')) !== null; lines.pop()) matches.push(match.slice(1))
    return matches
  }
  const recipients = take(INDEX_LINES.recipient).map(([publicKey = '', role = '']) => ({
    key: publicKey,
    role: unescapeName(role)
  }))
  const pages = take(INDEX_LINES.page).map(parsePageLine)
  const macs = take(INDEX_LINES.mac).map(([mac = '']) => Buffer.from(mac, 'hex'))
  if (lines.length > 0) throw malformed('the index has an invalid line')
  checkOrder(pages.map(({ first }) => first))
  const body = macs.length === 0 ? text : text.slice(0, text.indexOf('\nmac\t') + 1)
  const isAuthentic = identities
    .map((each) => macOf(body, each))
    .some((own) => macs.some((mac) => timingSafeEqual(mac, own)))
  const index = {
    alias: unescapeName(alias),
    counter: Number(counter),
    key,
    options,
    root: parseMetadata(metadata),
    recipients,
    pages
  }
  return { index, isAuthentic }
}

function refuseNewer(kind: string, text: string): void {
  const found = Number(new RegExp(String.raw`^${kind} (\d{1,9})\s`).exec(text)?.[1])
  if (found > ENCRYPTION_FORMAT)
    throw new SnapshotError(
      'ERR_NEWER_FORMAT',
      describeNewerFormat('the encrypted directory', found, ENCRYPTION_FORMAT)
    )
}

function macOf(body: string, identity: string): Buffer {
  const key = hkdfSync('sha256', identity.toUpperCase(), '', HEADERS.index, 32)
  return createHmac('sha256', Buffer.from(key)).update(body).digest()
}

function parsePageLine([name = '', text = '', size, first = '']: string[]): Page {
  const cid = tryParseCid(text)
  if (cid === undefined) throw malformed('the index has an invalid CID')
  return { name, cid, size: Number(size), first: parsePath(first) }
}

function parseRow(line: string, i: number): Row {
  const [, type, mode = '', uid = '', gid = '', mtime = '', size, sha256, object, path, target] = ROW.exec(line) ?? []
  const content = sha256 === undefined || object === undefined ? undefined : { sha256, object }
  const hasContent = type === 'file' && Number(size) > 0
  if (path === undefined || hasContent !== (content !== undefined) || (type === 'symlink') !== (target !== undefined))
    throw malformed(`line ${i + 2} of the page is invalid`)
  return {
    type: type as Row['type'],
    ...parseMetadata([mode, uid, gid, mtime]),
    path: parsePath(path),
    size: Number(size),
    content,
    target: target && unescapeName(target)
  }
}

function parsePath(text: string): string {
  const path = unescapeName(text)
  if (path.split('/').every(isFileName)) return path
  throw malformed(`invalid file name: ${JSON.stringify(path)}`)
}

function checkOrder(paths: readonly string[]): void {
  const keys = paths.map(sortKey)
  if (keys.some((key, i) => i > 0 && key <= (keys[i - 1] ?? ''))) throw malformed('its paths are not in order')
}

function formatMetadata({ mode, uid, gid, mtimeNs }: Metadata): string {
  return `${mode.toString(8)}\t${uid}\t${gid}\t${mtimeNs === undefined ? '-' : decimalSeconds(mtimeNs)}`
}

function parseMetadata([mode = '', uid, gid, mtime = '-']: readonly string[]): Metadata {
  const mtimeNs = mtime === '-' ? undefined : BigInt(mtime.replace('.', ''))
  return { mode: Number.parseInt(mode, 8), uid: Number(uid), gid: Number(gid), mtimeNs }
}

function escapeName(name: string): string {
  const text = name.replace(/[\\\t\n]/g, (each) => ESCAPES[each] ?? each)
  return text.isWellFormed() ? text : escapeBytes(text)
}

function unescapeName(text: string): string {
  if (!text.includes('\\')) return text
  const unescape = (each: string): string => UNESCAPES[each] ?? String.fromCharCode(Number.parseInt(each.slice(2), 16))
  // Through the bytes, so that a name has only one form.
  const bytes = Buffer.from(text)
    .toString('latin1')
    .replace(/\\(?:[\\tn]|x[0-9a-f]{2})/g, unescape)
  return nameFromBytes(Buffer.from(bytes, 'latin1'))
}

function malformed(reason: string): SnapshotError {
  return invalid(`the encrypted directory is malformed: ${reason}`)
}
