import { isUtf8 } from 'node:buffer'
import { fileTypeFromBuffer } from 'file-type'
import mime from 'mime'

const UNKNOWN = 'application/octet-stream'

/** Content types by file name extension, where `mime` lists no type or a less common one. */
const OVERRIDES: ReadonlyMap<string, string> = new Map([
  ['car', 'application/vnd.ipld.car'],
  ['ico', 'image/x-icon'],
  ['tgz', 'application/gzip'],
  ['xml', 'text/xml']
])

/**
 * Kubo's names of formats that `file-type` names differently. Browsers play media only under the names that they
 * recognize.
 */
const SYNONYMS: ReadonlyMap<string, string> = new Map([
  ['application/rtf', 'text/rtf'],
  ['audio/ogg; codecs=opus', 'audio/ogg'],
  ['video/matroska', 'video/x-matroska'],
  ['video/vnd.avi', 'video/x-msvideo']
])

/** Detected formats that can start as text. Prose matches the short signatures of others by chance, such as `BM`. */
const TEXTUAL = /^text\/|^application\/(pdf|postscript|eps|rtf)$/

/** Control characters that do not occur in text (https://mimesniff.spec.whatwg.org/#binary-data-byte). */
const BINARY = /[\u0000-\u0008\u000b\u000e-\u001a\u001c-\u001f]/

/**
 * Text formats, which `file-type` does not cover, by their start without white space and comments. The first match
 * applies.
 */
const TEXT_FORMATS: readonly (readonly [RegExp, string])[] = [
  [/^<svg\s[^>]*xmlns\s*=\s*["']http:\/\/www\.w3\.org\/2000\/svg["']/, 'image/svg+xml'],
  // Only the root element counts, because feeds and drawings embed other formats.
  [/^<\?xml(?:(?!<\w).)*<html[\s>]/is, 'application/xhtml+xml'],
  [/^<(\?xml|!DOCTYPE svg)(?:(?!<\w).)*<svg[\s>]/s, 'image/svg+xml'],
  [/^<\?xml(?:(?!<\w).)*<rss[\s>]/s, 'application/rss+xml'],
  [/^<\?xml(?:(?!<\w).)*<feed\s[^>]*www\.w3\.org\/2005\/Atom/s, 'application/atom+xml'],
  [/^<\?xml\s/i, 'text/xml'],
  // https://mimesniff.spec.whatwg.org/#rules-for-identifying-an-unknown-mime-type
  [/^<(!doctype html|html|head|script|iframe|h1|div|font|table|a|style|title|b|body|br|p)[\s>]/i, 'text/html'],
  [/^#EXTM3U\s/, 'application/vnd.apple.mpegurl']
]

/**
 * Content type of a file, from the extension of its name or, if that is unknown, its first bytes.
 *
 * @param size - bytes of the whole file
 */
export async function contentType(name: string, start: Uint8Array, size: number): Promise<string> {
  return typeByName(name) ?? sniff(start, start.length === size)
}

/** Content type of a file, undefined if the extension of its name is unknown. */
export function typeByName(name: string): string | undefined {
  const extension = /\.([a-z0-9]+)$/i.exec(name)?.[1]?.toLowerCase() ?? ''
  const type = OVERRIDES.get(extension) ?? mime.getType(extension)
  return type === null ? undefined : withCharset(type, 'utf-8')
}

async function sniff(start: Uint8Array, isComplete: boolean): Promise<string> {
  const charset = charsetOf(start, isComplete)
  const text = new TextDecoder(charset).decode(start)
  // A malformed container is still a file to download, so a failed detection means an unknown type.
  const detected = (await fileTypeFromBuffer(start).catch(() => undefined))?.mime ?? UNKNOWN
  if (BINARY.test(text) || TEXTUAL.test(detected)) return SYNONYMS.get(detected) ?? detected
  if (isJson(text, isComplete)) return 'application/json'
  const body = text.replace(/<!--.*?-->/gs, '').trimStart()
  return withCharset(TEXT_FORMATS.find(([pattern]) => pattern.test(body))?.[1] ?? 'text/plain', charset)
}

function charsetOf(start: Uint8Array, isComplete: boolean): string {
  if (start[0] === 0xff && start[1] === 0xfe) return 'utf-16le'
  if (start[0] === 0xfe && start[1] === 0xff) return 'utf-16be'
  // The last character may be incomplete, so up to three bytes at the end are ignored.
  const ends = isComplete ? [0] : [0, 1, 2, 3]
  return ends.some((cut) => isUtf8(start.subarray(0, start.length - cut))) ? 'utf-8' : 'iso-8859-1'
}

/**
 * Adds the charset to a text type other than HTML, where the header would override the `<meta charset>` of the page.
 */
function withCharset(type: string, charset: string): string {
  return type.startsWith('text/') && type !== 'text/html' ? `${type}; charset=${charset}` : type
}

function isJson(text: string, isComplete: boolean): boolean {
  if (!isComplete) return /^[\s[]*\{\s*"[^"]*"\s*:|^\s*\[[\s[]*("[^"]*"|-?[\d.]+)\s*,/.test(text)
  try {
    return /^\s*[[{]/.test(text) && JSON.parse(text) !== undefined
  } catch {
    return false
  }
}
