import { base16 } from 'multiformats/bases/base16'
import { base2 } from 'multiformats/bases/base2'
import { base32, base32hex } from 'multiformats/bases/base32'
import { base36 } from 'multiformats/bases/base36'
import { base58btc, base58flickr } from 'multiformats/bases/base58'
import { base64, base64url } from 'multiformats/bases/base64'
import { decodeBase32 } from './base32.ts'
import { decodeNumber } from './base58.ts'

/**
 * Decoders by the prefixes that Go accepts. Each decoder of multiformats also reads the padded variant of its base, and
 * the upper-case variant if the base is case-insensitive.
 */
const DECODERS: readonly (readonly [prefixes: string, decode: (digits: string) => Uint8Array])[] = [
  ['bB', decodeBase32],
  ['z', (digits) => decodeNumber(digits, base58btc)],
  ['Z', (digits) => decodeNumber(digits, base58flickr)],
  ['kK', (digits) => decodeNumber(digits, base36)],
  ['0', (digits) => base2.baseDecode(digits)],
  ['fF', (digits) => base16.baseDecode(digits)],
  ['cC', (digits) => base32.baseDecode(digits)],
  ['tTvV', (digits) => base32hex.baseDecode(digits)],
  ['mM', (digits) => base64.baseDecode(digits)],
  ['uU', (digits) => base64url.baseDecode(digits)]
]

/**
 * Decodes multibase text in Go's ASCII bases.
 *
 * @returns undefined for an unknown prefix
 * @throws SyntaxError if the text is not valid in its base
 */
export function decodeMultibase(text: string): Uint8Array | undefined {
  if (text === '') return undefined
  return DECODERS.find(([prefixes]) => prefixes.includes(text.charAt(0)))?.[1](text.slice(1))
}
