/**
 * The size of a plaintext, encrypted for its writer alone (docs/dev/spec/encryption.md#encrypted-size). A writer whose
 * token cannot read content gets it from the peer.
 */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto'
import { SIZE_STANZA } from '@ipfs-cluster/api'

const CIPHER = 'aes-256-gcm'
const NONCE_SIZE = 12
const VALUE_SIZE = 8
const TAG_SIZE = 16

/**
 * @param alias - without its owner
 * @returns text of a fixed length, which differs in each call
 */
export function encryptSize(bytes: number, alias: string, identity: string): string {
  const nonce = randomBytes(NONCE_SIZE)
  const value = Buffer.alloc(VALUE_SIZE)
  value.writeBigUInt64BE(BigInt(bytes))
  const cipher = createCipheriv(CIPHER, keyOf(alias, identity), nonce)
  return Buffer.concat([nonce, cipher.update(value), cipher.final(), cipher.getAuthTag()]).toString('base64url')
}

/** @returns undefined unless one of the private keys has encrypted the text for this alias */
export function decryptSize(text: string, alias: string, identities: readonly string[]): number | undefined {
  const bytes = Buffer.from(text, 'base64url')
  if (bytes.length !== NONCE_SIZE + VALUE_SIZE + TAG_SIZE) return undefined
  for (const identity of identities) {
    const decipher = createDecipheriv(CIPHER, keyOf(alias, identity), bytes.subarray(0, NONCE_SIZE))
    decipher.setAuthTag(bytes.subarray(-TAG_SIZE))
    const value = decipher.update(bytes.subarray(NONCE_SIZE, -TAG_SIZE))
    try {
      decipher.final()
      return Number(value.readBigUInt64BE())
    } catch {
      // Another key of the file may match.
    }
  }
  return undefined
}

function keyOf(alias: string, identity: string): Buffer {
  return Buffer.from(hkdfSync('sha256', identity.toUpperCase(), alias, SIZE_STANZA, 32))
}
