import {
  cidBytesToText,
  cidFromBytes,
  decodeBase32,
  decodeBase58,
  encodeBase32Upper,
  isCidV0Text,
  quote
} from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'

/** Matches the middle 50 digits of a digest. The class is repeated, because a quantifier would take twice the time. */
const DIGITS = '[A-Z2-7]'.repeat(50)

/** Keys of nearly all CIDs: version 0, and version 1 with a SHA2-256 digest. The last digit has trailing zero bits. */
const COMMON_KEY = new RegExp(`^(?:CIQ[A-P]${DIGITS}[AIQY]|A[EF][A-Z2-7][BR]EI[A-H]${DIGITS}[AEIMQUY4])$`)

const BASE32_UPPER = /^[A-Z2-7]+$/

/**
 * Key of a pin in the pinset: the CID in upper case base32, without slash and padding
 * (docs/dev/spec/wire.md#45-datastore-layout).
 */
export function pinKey(cid: CID): string {
  return encodeBase32Upper(cid.bytes)
}

/**
 * Inverse of {@link pinKey}.
 *
 * @throws ClusterError `ERR_BAD_CID`, SyntaxError if the key is not base32
 */
export function pinKeyToCid(key: string): CID {
  return cidFromBytes(decodeBase32(key))
}

/** Key of a pin by the text of its CID as in JSON: base58 for version 0, base32 for version 1. */
export function keyOfCidText(text: string): string {
  return isCidV0Text(text) ? encodeBase32Upper(decodeBase58(text)) : text.slice(1).toUpperCase()
}

/** Length and beginning of the keys of version 0: the base32 of a SHA2-256 multihash. */
const V0_KEY_LENGTH = 55
const V0_KEY_START = 'CIQ'

/** Inverse of {@link keyOfCidText}. */
export function cidTextOfKey(key: string): string {
  const isV0 = key.length === V0_KEY_LENGTH && key.startsWith(V0_KEY_START)
  return isV0 ? cidBytesToText(decodeBase32(key)) : `b${key.toLowerCase()}`
}

/**
 * True if the key encodes a CID. Any member can put other keys into the replicated set, where they have to stay as long
 * as other replicas store them. Such entries are not pins.
 */
export function isPinKey(key: string): boolean {
  if (COMMON_KEY.test(key)) return true
  // This is a fast path. A delta may contain tens of thousands of invalid keys, and an exception for each would block
  // the event loop.
  if (!BASE32_UPPER.test(key)) return false
  try {
    return pinKey(pinKeyToCid(key)) === key
  } catch {
    return false
  }
}

/** A key for log messages: its CID, or the quoted key if it encodes none. */
export function keyToText(key: string): string {
  return isPinKey(key) ? cidBytesToText(decodeBase32(key)) : quote(key)
}
