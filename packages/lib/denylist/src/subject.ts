import { posix } from 'node:path'
import { base32 } from 'multiformats/bases/base32'
import { base58btc } from 'multiformats/bases/base58'
import { bases } from 'multiformats/basics'
import { CID } from 'multiformats/cid'
import { decode as decodeDigest } from 'multiformats/hashes/digest'

/** The codecs `raw`, `dag-pb`, `dag-cbor` and `dag-json`. */
export const COMMON_CODECS: readonly number[] = [0x55, 0x70, 0x71, 0x0129]

/** Maximum length of a root, because decoding takes quadratic time in some bases. */
const MAX_ROOT_LENGTH = 2048
const LIBP2P_KEY = 0x72
const BASES = new Map(Object.values(bases).map((base) => [base.prefix as string, base]))

/** The start of a content path, in the forms that rules use. */
export interface Root {
  /** Lookup key, which is the same for all spellings. Its characters are bytes. */
  key: string
  /** Input of the modern double hash. */
  modern(): string
  /** Possible inputs of the legacy double hash, which depends on the codec. */
  legacy(): string[]
}

export function rootOfCid(cid: CID, namespace = 'ipfs'): Root {
  return {
    key: keyOfMultihash(cid.multihash.bytes, namespace),
    modern: () => base58btc.baseEncode(cid.multihash.bytes),
    legacy: () => [base32.encode(cid.toV1().bytes)]
  }
}

export function rootOfMultihash(multihash: Uint8Array): Root {
  return {
    key: keyOfMultihash(multihash),
    modern: () => base58btc.baseEncode(multihash),
    legacy: () => COMMON_CODECS.map((codec) => base32.encode(CID.createV1(codec, decodeDigest(multihash)).bytes))
  }
}

/** @param name - IPNS key or domain */
export function rootOfName(name: string): Root {
  const multihash = name.includes('.') ? undefined : parseMultihash(name)
  if (multihash !== undefined) return rootOfCid(CID.createV1(LIBP2P_KEY, decodeDigest(multihash)), 'ipns')
  // A subdomain gateway writes a domain as one label.
  const dotted = name.includes('.') ? name : name.replace(/--?/g, (dashes) => (dashes === '-' ? '.' : '-'))
  const domain = dotted.toLowerCase().replace(/\.$/, '')
  return { key: `dns/${toByteString(domain)}`, modern: () => `/ipns/${domain}`, legacy: () => [domain] }
}

export function keyOfMultihash(multihash: Uint8Array, namespace = 'ipfs'): string {
  return `${namespace}/${Buffer.from(multihash).toString('latin1')}`
}

/**
 * Returns the multihash of a CID in any base, or of a multihash in base58btc, or undefined for other text. Avoids
 * `CID.parse`, whose cache dominates the time and memory for a large list.
 */
export function parseMultihash(text: string): Uint8Array | undefined {
  return multihashOfCidV1(text) ?? parseBase58Multihash(text)?.bytes
}

export function parseBase58Multihash(text: string): ReturnType<typeof decodeDigest> | undefined {
  try {
    return text.length > MAX_ROOT_LENGTH ? undefined : decodeDigest(base58btc.baseDecode(text))
  } catch {
    return undefined
  }
}

function multihashOfCidV1(text: string): Uint8Array | undefined {
  try {
    const bytes = text.length > MAX_ROOT_LENGTH ? undefined : BASES.get(text.charAt(0))?.decode(text)
    if (bytes === undefined) return undefined
    const { size, multihashSize } = CID.inspectBytes(bytes)
    return size === bytes.length ? bytes.slice(size - multihashSize) : undefined
  } catch {
    return undefined
  }
}

/** Resolves dot segments, and removes empty segments and the slashes at both ends. */
export function normalizePath(path: string): string {
  return path === '' ? '' : posix.resolve('/', path).slice(1)
}

/** Returns one character for each byte of the UTF-8 encoding. */
export function toByteString(text: string): string {
  return text === '' ? '' : Buffer.from(text).toString('latin1')
}
