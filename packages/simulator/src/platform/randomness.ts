import crypto from 'node:crypto'
import type { Random } from './random.ts'

/** The PKCS #8 encoding of an X25519 key, up to the key bytes (RFC 8410, section 7). */
const X25519_PREFIX = Buffer.from('302e020100300506032b656e04220420', 'hex')

/** The maximum number of signatures that are cached as valid. */
const MAX_SIGNATURES = 50_000

/** Replaces the random sources of this thread with the stream of the current virtual process. */
export function installRandomness(random: () => Random): void {
  const fill = <T extends ArrayBufferView>(view: T): T => random().fill(view)
  const randomBytes = (size: number): Buffer => fill(Buffer.alloc(size))
  const randomUUID = (): string =>
    randomBytes(16)
      .toString('hex')
      .replace(/(.{8})(.{4}).(.{3}).(.{3})/, '$1-$2-4$3-8$4-')
  Math.random = () => random().uniform()
  Object.assign(globalThis.crypto, { getRandomValues: fill, randomUUID })
  Object.assign(crypto, {
    randomBytes,
    randomUUID,
    randomFillSync: fill,
    randomInt: (first: number, second?: number) =>
      second === undefined ? random().below(first) : first + random().below(second - first),
    // Noise gets its ephemeral keys from OpenSSL, in DER encoding.
    generateKeyPairSync: (type: string) => {
      if (type !== 'x25519') throw new Error(`the simulator cannot generate ${type} keys deterministically`)
      const privateKey = Buffer.concat([X25519_PREFIX, randomBytes(32)])
      const key = crypto.createPrivateKey({ key: privateKey, format: 'der', type: 'pkcs8' })
      return { privateKey, publicKey: crypto.createPublicKey(key).export({ format: 'der', type: 'spki' }) }
    }
  })
}

/**
 * Accepts a signature without verification if this thread created it for the same data. Otherwise, every peer would
 * verify every pubsub message. The key is not compared, because simulated peers do not forge signatures.
 */
export function cacheSignatures(): void {
  const { sign, verify } = crypto
  const signed = new Map<string, Buffer>()
  Object.assign(crypto, {
    sign: (algorithm: null, data: Uint8Array, key: crypto.KeyObject) => {
      if (signed.size >= MAX_SIGNATURES) signed.clear()
      const signature = sign(algorithm, data, key)
      signed.set(signature.toString('latin1'), Buffer.from(data))
      return signature
    },
    verify: (algorithm: null, data: Uint8Array, key: crypto.KeyObject, signature: Uint8Array) =>
      signed.get(Buffer.from(signature).toString('latin1'))?.equals(data) === true ||
      verify(algorithm, data, key, signature)
  })
}
