/** Reads ranges of an age file (https://age-encryption.org/v1#payload). */
import { decrypt, decryptHeader } from '../format/cipher.ts'
import type { KeyFile } from '../format/key-file.ts'
import { CHUNK_SIZE, corrupt, SEALED_SIZE, TAG_SIZE, transformPayload } from '../format/payload.ts'
import type { ByteRange, FileResource } from './interface.ts'

/** Opens the plaintext of an age file. @throws SnapshotError if no key matches, or the file is corrupt */
export async function openAgeFile(file: FileResource, keyFile: KeyFile): Promise<FileResource> {
  const header = await decryptHeader(file.read(), keyFile)
  const { payloadOffset } = header
  const count = Math.max(1, Math.ceil((file.size - payloadOffset) / SEALED_SIZE))
  const size = file.size - payloadOffset - count * TAG_SIZE
  if (size < (count - 1) * CHUNK_SIZE) throw corrupt('the last chunk is incomplete')
  if (count > 1 && size === (count - 1) * CHUNK_SIZE) throw corrupt('the last chunk is empty')

  async function* readRange({ first, last }: ByteRange): AsyncGenerator<Uint8Array, void, void> {
    const index = Math.floor(first / CHUNK_SIZE)
    const end = Math.min(file.size, payloadOffset + Math.ceil((last + 1) / CHUNK_SIZE) * SEALED_SIZE)
    const ciphertext = file.read({ first: payloadOffset + index * SEALED_SIZE, last: end - 1 })
    const chunks = { first: index, hasLast: end === file.size }
    let start = index * CHUNK_SIZE
    for await (const plaintext of transformPayload('decrypt', header, ciphertext, chunks)) {
      yield plaintext.subarray(Math.max(0, first - start), last + 1 - start)
      start += CHUNK_SIZE
    }
  }

  return { ...file, size, read: (range) => (range === undefined ? decrypt(file.read(), keyFile) : readRange(range)) }
}
