import { randomBytes } from 'node:crypto'

const SECRET_BYTES = 32

/**
 * Parses the cluster secret.
 *
 * @returns undefined for an empty string, which means an open network
 * @throws Error if the text is not hexadecimal or has the wrong length, with the message of the Go release
 */
export function decodeSecret(text: string): Uint8Array | undefined {
  if (text === '') return undefined
  const invalid = /[^0-9a-fA-F]/u.exec(text)
  // Go reports an invalid byte before an odd length.
  if (invalid !== null) throw new Error(`encoding/hex: invalid byte: ${describe(invalid[0])}`)
  if (text.length % 2 === 1) throw new Error('encoding/hex: odd length hex string')
  const bytes = Uint8Array.from(Buffer.from(text, 'hex'))
  if (bytes.length !== SECRET_BYTES) {
    throw new Error(`input secret is ${bytes.length} bytes, cluster secret should be ${SECRET_BYTES}`)
  }
  return bytes
}

/** Formats the cluster secret as 64 hexadecimal digits; empty for an open network. */
export function encodeSecret(secret: Uint8Array | undefined): string {
  return secret === undefined ? '' : Buffer.from(secret).toString('hex')
}

/** Creates a secret. */
export function randomSecret(): Uint8Array {
  return crypto.getRandomValues(new Uint8Array(SECRET_BYTES))
}

/** Formats the first byte of a character like Go's `%#U`. */
function describe(char: string): string {
  const byte = Buffer.from(char)[0] ?? 0
  const code = `U+${byte.toString(16).toUpperCase().padStart(4, '0')}`
  return /[\p{L}\p{M}\p{N}\p{P}\p{S}]/u.test(String.fromCodePoint(byte))
    ? `${code} '${String.fromCodePoint(byte)}'`
    : code
}

/** Generates a value for `ipfs_connector.ipfshttp.auth_secret`, which is the password of the embedded IPFS node. */
export function createAuthSecret(): string {
  return `bearer:${randomBytes(32).toString('hex')}`
}
