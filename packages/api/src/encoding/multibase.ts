import { decodeBase32 } from './base32.ts'
import { decodeBase58 } from './base58.ts'

/** Bases that are powers of two, by their prefix: those of RFC 4648 but base32, which has a decoder of its own. */
const BITS: Readonly<Record<string, readonly [bits: number, alphabet: string]>> = {
  0: [1, '01'],
  f: [4, '0123456789abcdef'],
  c: [5, 'abcdefghijklmnopqrstuvwxyz234567'],
  t: [5, '0123456789abcdefghijklmnopqrstuv'],
  v: [5, '0123456789abcdefghijklmnopqrstuv'],
  m: [6, 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'],
  M: [6, 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'],
  u: [6, 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_'],
  U: [6, 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_']
}

const BASE36 = '0123456789abcdefghijklmnopqrstuvwxyz'
const BASE58_FLICKR = '123456789abcdefghijkmnopqrstuvwxyzABCDEFGHJKLMNPQRSTUVWXYZ'

/** Prefixes of the bases that Go decodes in any mix of upper and lower case. */
const CASE_INSENSITIVE = /^[cfktv]/i

/** Longest accepted text in base36 or base58flickr, far beyond any CID: decoding takes quadratic time. */
const MAX_DIGITS = 4096

/**
 * Decodes multibase text in Go's ASCII bases. Replaces the decoders of multiformats, which take longer to load than a
 * short-lived program runs.
 *
 * @returns undefined for an unknown prefix
 * @throws SyntaxError if the text is not valid in its base
 */
export function decodeMultibase(text: string): Uint8Array | undefined {
  const prefix = text.charAt(0)
  if (prefix === 'b' || prefix === 'B') return decodeBase32(text, 1)
  if (prefix === 'z') return decodeBase58(text.slice(1))
  if (prefix === 'Z') return decodeNumber(text.slice(1), BASE58_FLICKR)
  const folded = CASE_INSENSITIVE.test(text) ? text.replace(/[A-Z]+/g, (upper) => upper.toLowerCase()) : text
  if (folded.startsWith('k')) return decodeNumber(folded.slice(1), BASE36)
  const base = BITS[folded.charAt(0)]
  return base === undefined ? undefined : decodeBits(folded.slice(1), ...base)
}

/** Ignores padding; unused bits must be zero. */
function decodeBits(text: string, width: number, alphabet: string): Uint8Array {
  let digits = text.length
  while (text[digits - 1] === '=') digits--
  const bytes = new Uint8Array(Math.floor((digits * width) / 8))
  let pending = 0
  let bits = 0
  let end = 0
  for (let i = 0; i < digits; i++) {
    pending = ((pending << width) | valueOf(text, i, alphabet)) & 0xffff
    bits += width
    if (bits < 8) continue
    bits -= 8
    bytes[end++] = pending >>> bits
  }
  if (bits >= width) throw new SyntaxError('a character is missing, or there is one too many')
  if ((pending & ((1 << bits) - 1)) !== 0) throw new SyntaxError('its last character cannot be right')
  return bytes
}

/** Decodes a base that is not a power of two: the text is one large number, after a zero byte for each leading zero. */
function decodeNumber(text: string, alphabet: string): Uint8Array {
  if (text.length > MAX_DIGITS)
    throw new SyntaxError(`base${alphabet.length} text of ${text.length} characters is too long`)
  let zeros = 0
  while (text[zeros] === alphabet[0]) zeros++
  let number = 0n
  for (let i = zeros; i < text.length; i++)
    number = number * BigInt(alphabet.length) + BigInt(valueOf(text, i, alphabet))
  const hex = number === 0n ? '' : number.toString(16)
  const padded = hex.padStart(hex.length + (hex.length % 2), '0')
  const bytes = new Uint8Array(zeros + padded.length / 2)
  for (let i = 0; i < padded.length; i += 2) bytes[zeros + i / 2] = Number.parseInt(padded.slice(i, i + 2), 16)
  return bytes
}

function valueOf(text: string, index: number, alphabet: string): number {
  const digit = text.charAt(index)
  const value = alphabet.indexOf(digit)
  if (value < 0) throw new SyntaxError(`character ${JSON.stringify(digit)} is not of the alphabet of this base`)
  return value
}
