import { createHash, hash } from 'node:crypto'
import { blake2b, blake2s } from '@noble/hashes/blake2.js'
import { blake3 } from '@noble/hashes/blake3.js'
import { keccak_224, keccak_256, keccak_384, keccak_512 } from '@noble/hashes/sha3.js'
import type { IHasher } from 'hash-wasm'
import { HASH_CODES, IDENTITY } from './multicodec.ts'

/** A hash function for CIDs. Synchronous, since hashing a block takes less time than creating a promise. */
export interface Hasher {
  /** Multihash code. */
  readonly code: number
  /**
   * @param length - bytes that are needed. Only BLAKE3 extends its output, up to 128 bytes; no function truncates it.
   */
  digest(data: Uint8Array, length?: number): Uint8Array
  /** Digest of the concatenated parts. */
  digestOf(parts: readonly Uint8Array[]): Uint8Array
}

type Digest = Hasher['digest']

/** Hash functions of Node, which are native code, by their multihash names. */
const NODE_ALGORITHMS: Readonly<Record<string, { algorithm: string; outputLength?: number }>> = {
  sha1: { algorithm: 'sha1' },
  'sha2-256': { algorithm: 'sha256' },
  'sha2-512': { algorithm: 'sha512' },
  'sha3-224': { algorithm: 'sha3-224' },
  'sha3-256': { algorithm: 'sha3-256' },
  'sha3-384': { algorithm: 'sha3-384' },
  'sha3-512': { algorithm: 'sha3-512' },
  'shake-128': { algorithm: 'shake128', outputLength: 32 },
  'shake-256': { algorithm: 'shake256', outputLength: 64 },
  'blake2b-512': { algorithm: 'blake2b512' },
  'blake2s-256': { algorithm: 'blake2s256' },
  md5: { algorithm: 'md5' }
}

/** Bytes that a function hashes in JavaScript before it loads WebAssembly, which costs about as much time. */
const WASM_THRESHOLD = 256 << 10

const blake3Of32 = preferWasm(
  (data) => blake3(data),
  async () => (await import('./wasm-hashers.ts')).createBLAKE3(256)
)

/** Hash functions that Node does not provide. */
const DIGESTS: Readonly<Record<string, Digest>> = {
  'keccak-224': (data) => keccak_224(data),
  'keccak-256': (data) => keccak_256(data),
  'keccak-384': (data) => keccak_384(data),
  'keccak-512': (data) => keccak_512(data),
  'blake2b-256': preferWasm(
    (data) => blake2b(data, { dkLen: 32 }),
    async () => (await import('./wasm-hashers.ts')).createBLAKE2b(256)
  ),
  blake3: (data, length = 0) => (length <= 32 ? blake3Of32(data) : blake3(data, { dkLen: Math.min(length, 128) })),
  'dbl-sha2-256': (data) => sha256(sha256(data))
}

/**
 * Returns the hash function with a name from `ipfs cid hashes`.
 *
 * @returns undefined if the name is unknown, or the function cannot be used for files
 */
export function hasherOf(name: string): Hasher | undefined {
  const code = HASH_CODES.get(name)
  if (code === undefined) return undefined
  const native = NODE_ALGORITHMS[name]
  if (native !== undefined) return { code, ...nodeHasher(native) }
  const digest = DIGESTS[name] ?? blake2(name)
  return digest && { code, digest, digestOf: (parts) => digest(Buffer.concat(parts)) }
}

function nodeHasher({ algorithm, ...options }: { algorithm: string; outputLength?: number }): Omit<Hasher, 'code'> {
  return {
    digest: (data) => hash(algorithm, data, { outputEncoding: 'buffer', ...options }),
    digestOf: (parts) => {
      const state = createHash(algorithm, options)
      for (const part of parts) state.update(part)
      return state.digest()
    }
  }
}

/**
 * Hashes in WebAssembly, which is three to eight times as fast as JavaScript. It loads only asynchronously, so `digest`
 * is used until then, and for good in a process that cannot reserve its memory.
 */
function preferWasm(digest: Digest, load: () => Promise<IHasher>): Digest {
  let wasm: IHasher | undefined
  let loading: Promise<unknown> | undefined
  let hashed = 0
  return (data) => {
    if (wasm !== undefined) return wasm.init().update(data).digest('binary')
    hashed += data.length
    if (hashed >= WASM_THRESHOLD) {
      loading ??= load().then(
        (loaded) => (wasm = loaded),
        () => {}
      )
    }
    return digest(data)
  }
}

function sha256(data: Uint8Array): Uint8Array {
  return hash('sha256', data, 'buffer')
}

/** BLAKE2 with any digest length, e.g. `blake2b-160`. */
function blake2(name: string): Digest | undefined {
  const [, kind, bits] = /^blake2([bs])-(\d+)$/.exec(name) ?? []
  if (kind === undefined) return undefined
  const options = { dkLen: Number(bits) / 8 }
  return kind === 'b' ? (data) => blake2b(data, options) : (data) => blake2s(data, options)
}

const BY_CODE = new Map(Array.from(HASH_CODES, ([name, code]) => [code, hasherOf(name)]))

/**
 * Hashes data with the function of a multihash code, which may be `identity`.
 *
 * @param length - see {@link Hasher.digest}
 * @returns undefined if the code is unknown
 */
export function digestByCode(code: number, data: Uint8Array, length?: number): Uint8Array | undefined {
  return code === IDENTITY ? data : BY_CODE.get(code)?.digest(data, length)
}
