/**
 * Reads ranges of an age file (https://age-encryption.org/v1#payload). The library decrypts only from the first byte.
 */
import { hkdfSync } from 'node:crypto'
import { messageOf } from '@ipfs-cluster/runtime'
import { chacha20poly1305 } from '@noble/ciphers/chacha.js'
import { corrupt, decrypt, decryptHeader } from '../format/cipher.ts'
import type { KeyFile } from '../format/key-file.ts'
import type { ByteRange, FileResource } from './interface.ts'

/** Sizes in bytes: the plaintext of a chunk, its tag, and both together. Only the last chunk can be shorter. */
const CHUNK = 64 * 1024
const TAG = 16
const SEALED = CHUNK + TAG

/** Opens the plaintext of an age file. @throws SnapshotError if no key matches, or the file is corrupt */
export async function openAgeFile(file: FileResource, keyFile: KeyFile): Promise<FileResource> {
  const { fileKey, nonce, payloadOffset } = await decryptHeader(file.read(), keyFile)
  const key = new Uint8Array(hkdfSync('sha256', fileKey, nonce, 'payload', 32))
  const count = Math.max(1, Math.ceil((file.size - payloadOffset) / SEALED))
  const size = file.size - payloadOffset - count * TAG
  if (size < (count - 1) * CHUNK) throw corrupt('the last chunk is incomplete')
  if (count > 1 && size === (count - 1) * CHUNK) throw corrupt('the last chunk is empty')

  async function* readRange({ first, last }: ByteRange): AsyncGenerator<Uint8Array, void, void> {
    let index = Math.floor(first / CHUNK)
    const end = Math.min(file.size, payloadOffset + Math.ceil((last + 1) / CHUNK) * SEALED)
    for await (const sealed of chunksOf(file.read({ first: payloadOffset + index * SEALED, last: end - 1 }))) {
      const start = index * CHUNK
      const plaintext = decryptChunk(key, sealed, index, index === count - 1)
      yield plaintext.subarray(Math.max(0, first - start), last + 1 - start)
      index++
    }
  }

  return { ...file, size, read: (range) => (range === undefined ? decrypt(file.read(), keyFile) : readRange(range)) }
}

function decryptChunk(key: Uint8Array, sealed: Uint8Array, index: number, isLast: boolean): Uint8Array {
  // The nonce is an 11-byte counter, followed by a flag for the last chunk.
  const nonce = Buffer.alloc(12)
  nonce.writeUIntBE(index, 5, 6)
  nonce[11] = isLast ? 1 : 0
  try {
    return chacha20poly1305(key, nonce).decrypt(sealed)
  } catch (error) {
    throw corrupt(messageOf(error))
  }
}

async function* chunksOf(ciphertext: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
  let rest = Buffer.alloc(0)
  for await (const bytes of ciphertext) {
    rest = Buffer.concat([rest, bytes])
    while (rest.length >= SEALED) {
      yield rest.subarray(0, SEALED)
      rest = rest.subarray(SEALED)
    }
  }
  if (rest.length > 0) yield rest
}
