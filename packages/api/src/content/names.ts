/**
 * File names as text. A POSIX name is any bytes, so each byte that is not part of valid UTF-8 becomes a lone surrogate
 * from U+DC80 to U+DCFF, as in Python's `surrogateescape` (https://peps.python.org/pep-0383/).
 */

const ESCAPE = 0xdc00

/** Splits text around its escaped bytes. With the flag `u`, the second half of a surrogate pair does not match. */
const ESCAPED_BYTE = /([\udc80-\udcff])/u

const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })

/** Decodes the bytes of a name, a path or a link target to text. {@link nameToBytes} is the exact inverse. */
export function nameFromBytes(bytes: Uint8Array): string {
  const text = decoder.decode(bytes)
  if (!text.includes('\ufffd')) return text
  let name = ''
  for (let at = 0; at < bytes.length;) {
    const character = firstCharacter(bytes.subarray(at, at + 4))
    name += character ?? String.fromCharCode(ESCAPE + (bytes[at] ?? 0))
    at += character === undefined ? 1 : encoder.encode(character).length
  }
  return name
}

/** Encodes a name from {@link nameFromBytes} to bytes. For well-formed text, the result is its UTF-8 encoding. */
export function nameToBytes(name: string): Uint8Array {
  if (name.isWellFormed()) return encoder.encode(name)
  const parts = name.split(ESCAPED_BYTE)
  return Uint8Array.from(parts.flatMap((part, i) => (i % 2 === 0 ? [...encoder.encode(part)] : byteOf(part))))
}

/** Escapes the bytes of a name that are not UTF-8, such as `\xe9`. @param prefix - text before the two hex digits */
export function escapeBytes(name: string, prefix = '\\x'): string {
  return name.replace(new RegExp(ESCAPED_BYTE, 'gu'), (each) => prefix + byteOf(each).toString(16))
}

/** Like `encodeURIComponent`, for the bytes of a name. */
export function encodeName(name: string): string {
  const parts = name.split(ESCAPED_BYTE)
  return parts.map((part, i) => (i % 2 === 0 ? encodeURIComponent(part) : escapeBytes(part, '%'))).join('')
}

function byteOf(escaped: string): number {
  return escaped.charCodeAt(0) - ESCAPE
}

/** Decodes the first character. Returns undefined unless the bytes begin with valid UTF-8. */
function firstCharacter(bytes: Uint8Array): string | undefined {
  const [character = ''] = decoder.decode(bytes)
  return encoder.encode(character).every((byte, i) => bytes[i] === byte) ? character : undefined
}
