import { base32, base32upper } from 'multiformats/bases/base32'

/** Encodes RFC 4648 base32 in lower case, without padding. This is the text of a CIDv1 without its leading `b`. */
export function encodeBase32(bytes: Uint8Array): string {
  return base32.baseEncode(bytes)
}

/** RFC 4648 base32 in upper case, without padding: the form of datastore keys. */
export function encodeBase32Upper(bytes: Uint8Array): string {
  return base32upper.baseEncode(bytes)
}

/**
 * Decodes base32 of either case. Rejects padding as Go does, whereas multiformats ignores it.
 *
 * @throws SyntaxError on a character outside the alphabet, an impossible length or unused bits that are not zero
 */
export function decodeBase32(text: string): Uint8Array {
  if (text.endsWith('=')) throw new SyntaxError('Non-base32 character')
  return base32.baseDecode(text)
}
