import { subtle } from 'node:crypto'
import {
  digestByCode,
  HASH_CODES,
  HASH_NAMES,
  IDENTITY,
  isAllowedHash,
  MIN_DIGEST_BYTES,
  RAW,
  SHA2_256
} from '@ipfs-cluster/dag'
import { timeSliced } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import { create as createDigest, decode as decodeDigest } from 'multiformats/hashes/digest'
import type { Digest } from 'multiformats/hashes/digest'
import { KuboError } from '../errors.ts'

/** Bytes from which a block is worth hashing in another thread. */
const MIN_OFFLOAD_SIZE = 128 * 1024
/** Bytes up to which SHA-256 costs less than the read of the block, and needs no time slice. */
const MAX_INSTANT_SIZE = 16 * 1024
const SHA256_SIZE = 32

/** Multihash code of a hash function, undefined if the name is unknown. */
export function hashCode(name: string): number | undefined {
  const code = HASH_CODES.get(name.toLowerCase())
  return code !== undefined && isAllowedHash(code) ? code : undefined
}

/**
 * Hashes bytes.
 *
 * @param code - multihash code of the hash function
 * @param length - size to truncate the digest to, in bytes
 * @throws KuboError if the hash function is unknown, or the digest too short
 */
export function digest(bytes: Uint8Array, code: number, length?: number): Digest<number, number> {
  const full = isAllowedHash(code) ? digestByCode(code, bytes, length) : undefined
  if (full === undefined)
    throw new KuboError(`unknown multihash code 0x${code.toString(16)}: the block cannot be verified`)
  assertDigestSize(code, length ?? full.length)
  return createDigest(code, length === undefined ? full : full.subarray(0, length))
}

/** @throws KuboError with Kubo's message if a digest of this size is too short */
export function assertDigestSize(code: number, length: number): void {
  if (code === IDENTITY || length >= MIN_DIGEST_BYTES) return
  const name = HASH_NAMES.get(code) ?? `unknown(${code})`
  throw new KuboError(`digest too small: ${name} digest got ${length} bytes, minimum ${MIN_DIGEST_BYTES}`)
}

/** True if the hash function of the CID is known, so that its block can be verified. */
export function isKnownHash(cid: CID): boolean {
  return isAllowedHash(cid.multihash.code)
}

/**
 * True if bytes match a CID.
 *
 * @throws KuboError if the hash function is unknown, or the digest too short
 */
export function matches({ multihash }: Pick<CID, 'multihash'>, bytes: Uint8Array): boolean {
  const { code, digest: expected } = multihash
  return Buffer.compare(digest(bytes, code, expected.length).digest, expected) === 0
}

/** True if bytes match a multihash. False if the hash function is unknown. */
export function isBlock(multihash: Uint8Array, bytes: Uint8Array): boolean {
  try {
    return matches({ multihash: decodeDigest(multihash) }, bytes)
  } catch {
    return false
  }
}

/**
 * Like {@link isBlock}, but hashes large SHA-256 blocks in the thread pool, so that a download can use several cores.
 */
export async function isBlockAsync(multihash: Uint8Array, bytes: Uint8Array): Promise<boolean> {
  const isSha256 = multihash[0] === SHA2_256 && multihash[1] === SHA256_SIZE
  if (isSha256 && bytes.length <= MAX_INSTANT_SIZE) return isBlock(multihash, bytes)
  // The author of a block chooses its hash function, and some take 200 ms, so the hashing runs in time slices.
  if (!isSha256 || bytes.length < MIN_OFFLOAD_SIZE) return timeSliced(() => isBlock(multihash, bytes))
  return Buffer.from(await subtle.digest('SHA-256', bytes as Uint8Array<ArrayBuffer>)).equals(multihash.subarray(2))
}

/** @throws KuboError with Kubo's message if the bytes do not match the CID */
export function assertMatches(cid: CID, bytes: Uint8Array): void {
  if (!matches(cid, bytes)) throw new KuboError(`mismatch in content integrity, name: ${cid.toString()}`)
}

/** CID of version 1 with the codec `raw`. */
export function rawCid(multihash: Uint8Array): CID {
  return CID.createV1(RAW, decodeDigest(multihash))
}
