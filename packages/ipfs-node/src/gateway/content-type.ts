import mime from 'mime'

const TEXT = '; charset=utf-8'
/** Bytes that decide the content type of a file without a known extension. */
const SNIFF_SIZE = 512

/** Content types by file name extension, where `mime` has none or a less common one. */
const OVERRIDES: ReadonlyMap<string, string> = new Map([
  ['car', 'application/vnd.ipld.car'],
  ['ico', 'image/x-icon'],
  ['tgz', 'application/gzip'],
  ['xml', 'text/xml']
])

/** Signatures of file formats, in hexadecimal, with their content types. */
const MAGIC: [string, string][] = [
  ['89504e470d0a1a0a', 'image/png'],
  ['ffd8ff', 'image/jpeg'],
  ['47494638', 'image/gif'],
  ['25504446', 'application/pdf'],
  ['504b0304', 'application/zip'],
  ['1f8b08', 'application/gzip'],
  ['0061736d', 'application/wasm']
]

/** Content type of a file, from the extension of its name or, if that is unknown, its first bytes. */
export function contentType(name: string, start: Uint8Array): string {
  return typeByName(name) ?? sniff(start)
}

/** Content type of a file, undefined if the extension of its name is unknown. */
export function typeByName(name: string): string | undefined {
  const extension = /\.([a-z0-9]+)$/i.exec(name)?.[1]?.toLowerCase() ?? ''
  const type = OVERRIDES.get(extension) ?? mime.getType(extension)
  if (type === null) return undefined
  return type.startsWith('text/') ? type + TEXT : type
}

function sniff(start: Uint8Array): string {
  const head = Buffer.from(start.buffer, start.byteOffset, Math.min(start.byteLength, SNIFF_SIZE))
  const hex = head.toString('hex')
  const magic = MAGIC.find(([prefix]) => hex.startsWith(prefix))
  if (magic !== undefined) return magic[1]
  // The last character may be incomplete.
  const text = head.toString('utf8').replace(/\ufffd{1,3}$/, '')
  if (/[\u0000-\u0008\u000b\u000e-\u001a\ufffd]/.test(text)) return 'application/octet-stream'
  if (isJson(text, head.length < SNIFF_SIZE)) return 'application/json'
  return /^\s*<(!doctype html|html|head|body)/i.test(text) ? `text/html${TEXT}` : `text/plain${TEXT}`
}

function isJson(text: string, isComplete: boolean): boolean {
  if (!isComplete) return /^[\s[]*\{\s*"[^"]*"\s*:/.test(text)
  try {
    return /^\s*[[{]/.test(text) && JSON.parse(text) !== undefined
  } catch {
    return false
  }
}
