import type { CID } from 'multiformats/cid'

/** Codes of the [multicodec table](https://github.com/multiformats/multicodec/blob/master/table.csv). */
export const IDENTITY = 0x00
export const SHA2_256 = 0x12
export const RAW = 0x55
export const DAG_PB = 0x70
export const DAG_CBOR = 0x71

/**
 * Names of block codecs.
 *
 * @see https://github.com/multiformats/multicodec/blob/master/table.csv
 */
const CODEC_NAMES: Readonly<Record<number, string>> = {
  0x51: 'cbor',
  0x55: 'raw',
  0x70: 'dag-pb',
  0x71: 'dag-cbor',
  0x72: 'libp2p-key',
  0x78: 'git-raw',
  0x85: 'dag-jose',
  0x0129: 'dag-json',
  0x0200: 'json'
}

/** Multihash codes by the names in go-multihash. BLAKE2 has one for each digest length. */
export const HASH_CODES: ReadonlyMap<string, number> = new Map([
  ['identity', 0x00],
  ['sha1', 0x11],
  ['sha2-256', 0x12],
  ['sha2-512', 0x13],
  ['sha3-512', 0x14],
  ['sha3-384', 0x15],
  ['sha3-256', 0x16],
  ['sha3-224', 0x17],
  ['shake-128', 0x18],
  ['shake-256', 0x19],
  ['keccak-224', 0x1a],
  ['keccak-256', 0x1b],
  ['keccak-384', 0x1c],
  ['keccak-512', 0x1d],
  ['blake3', 0x1e],
  ['dbl-sha2-256', 0x56],
  ['md5', 0xd5],
  ...blake2Codes('blake2b', 0xb200, 64),
  ...blake2Codes('blake2s', 0xb240, 32)
])

/** Inverse of {@link HASH_CODES}. */
export const HASH_NAMES: ReadonlyMap<number, string> = new Map(Array.from(HASH_CODES, ([name, code]) => [code, name]))

/** True for the hash functions on Kubo's allowlist. IPFS nodes store no block with another one. */
export function isAllowedHash(code: number): boolean {
  const name = HASH_NAMES.get(code)
  return name !== undefined && name !== 'md5' && name !== 'shake-128'
}

/** Name of a CID's codec; undefined if IPFS nodes do not support it. */
export function codecName(cid: CID): string | undefined {
  return CODEC_NAMES[cid.code]
}

/** Name of a CID's hash function; undefined if IPFS nodes do not support it. */
export function hashName(cid: CID): string | undefined {
  return HASH_NAMES.get(cid.multihash.code)
}

function blake2Codes(name: string, base: number, maxBytes: number): [string, number][] {
  return Array.from({ length: maxBytes }, (_, i) => [`${name}-${(i + 1) * 8}`, base + i + 1])
}
