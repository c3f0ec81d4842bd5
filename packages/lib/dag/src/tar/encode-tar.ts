/** Encodes tar archives in the [pax format](https://pubs.opengroup.org/onlinepubs/9799919799/utilities/pax.html). */

/** The maximum length of a path. Operating systems limit paths too, whereas directories can be nested to any depth. */
const MAX_PATH = 4096
/** The largest size or time in a header without extensions. */
const MAX_NUMBER = 8 ** 11 - 1
/** The permissions for entries without a stored mode. */
const DEFAULT_MODES = { file: 0o644, directory: 0o755, symlink: 0o777 }
const TYPE_FLAGS = { file: '0', symlink: '2', directory: '5', extension: 'x' }

const BLOCK = 512
/** Offsets of the fields of a header. */
const AT = { name: 0, mode: 100, size: 124, mtime: 136, checksum: 148, type: 156, linkname: 157, prefix: 345 }
/** Bytes of the fields for a name or a link target, and for the directory before a long name. */
const MAX_NAME = 100
const MAX_PREFIX = 155

/** The fields that all headers share: the owner 0, the checksum as it counts toward itself, and the format. */
const TEMPLATE = Buffer.alloc(BLOCK)
TEMPLATE.write('0000000\x000000000', 108)
TEMPLATE.write(' '.repeat(8), AT.checksum)
TEMPLATE.write('ustar\x0000', 257)

const encoder = new TextEncoder()

/** The two empty blocks that end an archive. */
export const TAR_END: Uint8Array = new Uint8Array(2 * BLOCK)

/** The metadata of one entry in a tar archive. */
export interface TarEntry {
  readonly type: 'file' | 'directory' | 'symlink'
  /** The path in the archive. Omit the customary trailing slash of a directory, which `ipfs get` rejects. */
  readonly name: string
  /** The size of a file in bytes. @default 0 */
  readonly size?: number | undefined
  /** The target of a symbolic link. */
  readonly linkname?: string | undefined
  /** @default 0o644 for a file, 0o755 for a directory, and 0o777 for a symbolic link */
  readonly mode?: number | undefined
  /**
   * The stored modification time in Unix seconds, as a number and as exact decimal text. The text becomes a pax record,
   * which keeps the fraction and distinguishes a stored time from the default.
   *
   * @default the current time
   */
  readonly mtime?: { readonly seconds: number; readonly text: string } | undefined
}

interface Header {
  readonly type: keyof typeof TYPE_FLAGS
  readonly name: string
  readonly linkname?: string
  readonly mode: number
  readonly size: number
  readonly seconds: number
}

/** Returns an error message if a path is too long for an archive, and undefined otherwise. */
export function tarPathProblem(name: string): string | undefined {
  if (name.length <= MAX_PATH) return undefined
  return `a path is longer than ${MAX_PATH} characters: download a subdirectory instead`
}

/**
 * Encodes an entry. Check its name with {@link tarPathProblem} first.
 *
 * @throws Error if the content does not have the size of the entry
 */
export async function* encodeTarEntry(
  entry: TarEntry,
  content: AsyncIterable<Uint8Array> | Iterable<Uint8Array> = []
): AsyncGenerator<Uint8Array, void, void> {
  const { name, size = 0 } = entry
  yield encodeHeaders(entry)
  let written = 0
  for await (const bytes of content) {
    written += bytes.length
    if (written > size) break
    yield bytes
  }
  if (written !== size) throw new Error(`the content of ${JSON.stringify(name)} does not have ${size} bytes`)
  if (size % BLOCK !== 0) yield paddingOf(size)
}

/** Encodes the header of an entry, after an extension for the values that do not fit into it. */
function encodeHeaders({ type, name, size = 0, linkname = '', mode, mtime }: TarEntry): Uint8Array {
  const seconds = Math.floor(Math.min(Math.max(0, mtime?.seconds ?? Date.now() / 1000), MAX_NUMBER))
  const header = encodeHeader({ type, name, linkname, size, seconds, mode: (mode ?? DEFAULT_MODES[type]) & 0o7777 })
  let records = ''
  if (splitName(name) === undefined) records += paxRecord('path', name)
  if (Buffer.byteLength(linkname) > MAX_NAME) records += paxRecord('linkpath', linkname)
  if (mtime !== undefined) records += paxRecord('mtime', mtime.text)
  if (size > MAX_NUMBER) records += paxRecord('size', String(size))
  if (records === '') return header
  const body = Buffer.from(records)
  const label = Buffer.from(`PaxHeader/${name}`).toString('utf8', 0, MAX_NAME)
  const extension = encodeHeader({ type: 'extension', name: label, size: body.length, seconds, mode: 0o644 })
  return Buffer.concat([extension, body, paddingOf(body.length), header])
}

function encodeHeader({ type, name, linkname = '', mode, size, seconds }: Header): Buffer {
  const header = Buffer.from(TEMPLATE)
  const [prefix, rest] = splitName(name) ?? ['', name]
  writeText(header, rest, AT.name, MAX_NAME)
  header.write(octal(mode, 7), AT.mode)
  header.write(octal(size > MAX_NUMBER ? 0 : size, 11), AT.size)
  header.write(octal(seconds, 11), AT.mtime)
  header.write(TYPE_FLAGS[type], AT.type)
  writeText(header, linkname, AT.linkname, MAX_NAME)
  writeText(header, prefix, AT.prefix, MAX_PREFIX)
  let checksum = 0
  for (let i = 0; i < BLOCK; i++) checksum += header[i] ?? 0
  header.write(`${octal(checksum, 6)}\0`, AT.checksum)
  return header
}

/** Writes as many whole characters as fit. */
function writeText(header: Buffer, text: string, at: number, max: number): void {
  if (text !== '') encoder.encodeInto(text, header.subarray(at, at + max))
}

/** Divides a name between the two fields of a header. @returns undefined if it does not fit */
function splitName(name: string): [prefix: string, rest: string] | undefined {
  if (Buffer.byteLength(name) <= MAX_NAME) return ['', name]
  const bytes = Buffer.from(name)
  const slash = bytes.lastIndexOf('/', MAX_PREFIX)
  if (slash <= 0 || bytes.length - slash - 1 > MAX_NAME) return undefined
  return [bytes.toString('utf8', 0, slash), bytes.toString('utf8', slash + 1)]
}

/** A record starts with its length in bytes, which includes the digits of that length. */
function paxRecord(key: string, value: string): string {
  const text = ` ${key}=${value}\n`
  const length = Buffer.byteLength(text)
  return `${length + String(length + String(length).length).length}${text}`
}

function octal(value: number, digits: number): string {
  return value.toString(8).padStart(digits, '0')
}

function paddingOf(size: number): Uint8Array {
  return TAR_END.subarray(0, (BLOCK - (size % BLOCK)) % BLOCK)
}
