import type { CID } from 'multiformats/cid'
import { encodeBase32 } from '../encoding/base32.ts'
import { decodeBase58, encodeBase58 } from '../encoding/base58.ts'
import { decodeMultibase } from '../encoding/multibase.ts'
import { ClusterError } from '../errors.ts'

// This module does not import the CID class, which is slow to load. Parsing a peer ID or building a request does not
// need that class.

/** The text of a CID: base58btc for version 0, base32 for version 1. Unlike `cid.toString()`, it caches nothing. */
export function cidToText(cid: CID): string {
  return cidBytesToText(cid.bytes)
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
