import { base58btc } from 'multiformats/bases/base58'

/** Longest accepted text, far beyond any CID: decoding takes quadratic time. */
const MAX_DIGITS = 4096

/** Base58btc, the text of a CIDv0 and of a peer ID. */
export function encodeBase58(bytes: Uint8Array): string {
  return base58btc.baseEncode(bytes)
}

/** @throws SyntaxError on a character outside the alphabet, or on more than 4096 characters */
export function decodeBase58(text: string): Uint8Array {
  return decodeNumber(text, base58btc)
}

/**
 * Decodes a base that is not a power of two.
 *
 * @throws SyntaxError on a character outside the alphabet, or on more than 4096 characters
 */
export function decodeNumber(text: string, base: { name: string; baseDecode(text: string): Uint8Array }): Uint8Array {
  if (text.length > MAX_DIGITS) throw new SyntaxError(`${base.name} text of ${text.length} characters is too long`)
  try {
    return base.baseDecode(text)
  } catch (cause) {
    throw new SyntaxError(`Non-${base.name} character`, { cause })
  }
}
