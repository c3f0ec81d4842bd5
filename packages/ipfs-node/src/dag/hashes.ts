import { HASH_CODES, hasherOf } from '@ipfs-cluster/dag'
import { CID } from 'multiformats/cid'
import type { Link } from 'multiformats'
import { create as createDigest, decode as decodeDigest } from 'multiformats/hashes/digest'
import type { Digest } from 'multiformats/hashes/digest'
import { KuboError } from '../errors.ts'
import { IDENTITY, RAW } from './multicodec.ts'

type HashFunction = (bytes: Uint8Array, length?: number) => Uint8Array

/** Hash functions that are not on Kubo's allowlist. */
const INSECURE = new Set(['md5', 'shake-128'])

/** Hash functions by their [multicodec](https://github.com/multiformats/multicodec/blob/master/table.csv) names. */
const FUNCTIONS: Record<string, { code: number; run: HashFunction }> = {
  identity: { code: IDENTITY, run: (bytes) => bytes }
}
for (const [name, code] of HASH_CODES) {
  const hasher = INSECURE.has(name) ? undefined : hasherOf(name)
  if (hasher !== undefined) FUNCTIONS[name] = { code, run: (bytes, length) => hasher.digest(bytes, length) }
}

const BY_CODE = new Map(Object.values(FUNCTIONS).map(({ code, run }) => [code, run]))

/** Minimum size of a digest in bytes, as in Kubo. Shorter ones can be forged. */
const MIN_DIGEST_SIZE = 20

/** Multihash code of a hash function, undefined if the name is unknown. */
export function hashCode(name: string): number | undefined {
  return FUNCTIONS[name.toLowerCase()]?.code
}

/**
 * Hashes bytes.
 *
 * @param code - multihash code of the hash function
 * @param length - size to truncate the digest to, in bytes
 * @throws KuboError if the hash function is unknown, or the digest too short
 */
export function digest(bytes: Uint8Array, code: number, length?: number): Digest<number, number> {
  const run = BY_CODE.get(code)
  if (run === undefined)
    throw new KuboError(`unknown multihash code 0x${code.toString(16)}: blocks with it cannot be checked`)
  const full = run(bytes, length)
  assertDigestSize(code, length ?? full.length)
  return createDigest(code, length === undefined ? full : full.subarray(0, length))
}

/** @throws KuboError with Kubo's message if a digest of this size is too short */
export function assertDigestSize(code: number, length: number): void {
  if (code === IDENTITY || length >= MIN_DIGEST_SIZE) return
  throw new KuboError(`digest too small: ${nameOf(code)} digest got ${length} bytes, minimum ${MIN_DIGEST_SIZE}`)
}

/** True if the hash function of the CID is known, so that its block can be verified. */
export function isKnownHash(cid: CID): boolean {
  return BY_CODE.has(cid.multihash.code)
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

/** @throws KuboError with Kubo's message if the bytes do not match the CID */
export function assertMatches(cid: CID, bytes: Uint8Array): void {
  if (!matches(cid, bytes)) throw new KuboError(`mismatch in content integrity, name: ${cid.toString()}`)
}

/** CID of version 1 with the codec `raw`. */
export function rawCid(multihash: Uint8Array): CID {
  return CID.createV1(RAW, decodeDigest(multihash))
}

function nameOf(code: number): string {
  return Object.keys(FUNCTIONS).find((name) => FUNCTIONS[name]?.code === code) ?? `unknown(${code})`
}

/** Converts CIDs of other copies of `multiformats` to instances of our class. */
export function toCid(link: Link | CID): CID {
  return CID.asCID(link) ?? CID.decode(link.bytes)
}
