import type { CID } from 'multiformats/cid'
import { encodeBase32 } from '../encoding/base32.ts'
import { decodeBase58, encodeBase58 } from '../encoding/base58.ts'
import { decodeMultibase } from '../encoding/multibase.ts'
import { ClusterError } from '../errors.ts'

// This module does not import the CID class, which is slow to load. Parsing a peer ID or building a request does not
// need that class.

/** Key of the canonical text in a CID of `parseCidLazily`. */
export const KNOWN_TEXT: unique symbol = Symbol('text')

/** The text of a CID: base58btc for version 0, base32 for version 1. Unlike `cid.toString()`, it caches nothing. */
export function cidToText(cid: CID & { readonly [KNOWN_TEXT]?: string }): string {
  return cid[KNOWN_TEXT] ?? cidBytesToText(cid.bytes)
}

const CANONICAL_V1 = /^ba[ef][a-z2-7][br]ei[a-h][a-z2-7]{50}[aeimquy4]$/
const BASE58_V0 = /^Qm[1-9A-HJ-NP-Za-km-z]{44}$/

/** The CIDv0s with the lowest and the highest digest. The digits of base58btc are in the order of ASCII. */
const FIRST_V0 = 'QmNLei78zWmzUdbeRB3CiUfAizWUrbeeZh5K1rhAQKCh51'
const LAST_V0 = 'QmfZy5bvk7a3DQAjCbGNtmrPXWkyVvPrdnZMyBZ5q5ieKG'

/**
 * True if a text is a valid CID as {@link cidToText} writes it, which needs no decoding. Recognizes only CIDs with a
 * SHA2-256 digest and a codec of one byte.
 */
export function isCanonicalCid(text: string): boolean {
  return CANONICAL_V1.test(text) || (BASE58_V0.test(text) && text >= FIRST_V0 && text <= LAST_V0)
}

/** The text of the CID with these bytes, which are not checked. */
export function cidBytesToText(bytes: Uint8Array): string {
  return isCidV0(bytes) ? encodeBase58(bytes) : `b${encodeBase32(bytes)}`
}

/**
 * Decodes the text of a CID of either version, in any usual base, without checking that the bytes are a CID.
 *
 * @throws ClusterError `ERR_BAD_CID` if the text cannot be decoded, with the message of the Go release where clients
 *   see it
 */
export function cidTextToBytes(text: string): Uint8Array {
  if (text.length < 2) throw badCid('cid too short')
  let bytes
  try {
    bytes = isCidV0Text(text) ? decodeBase58(text) : decodeMultibase(text)
  } catch (cause) {
    throw badCid(cause instanceof Error ? cause.message : 'malformed', cause)
  }
  if (bytes === undefined) throw badCid('selected encoding not supported')
  return bytes
}

/** True if the bytes are a CIDv0: a bare SHA-256 multihash. */
export function isCidV0(bytes: Uint8Array): boolean {
  return bytes.length === 34 && bytes[0] === 0x12 && bytes[1] === 0x20
}

/** True if a text has the form of a CIDv0. */
export function isCidV0Text(text: string): boolean {
  return text.length === 46 && text.startsWith('Qm')
}

/** The error for text or bytes that are not a CID. */
export function badCid(reason: string, cause?: unknown): ClusterError {
  return new ClusterError('ERR_BAD_CID', `invalid cid: ${reason}`, { cause })
}
