/**
 * Encrypts and decrypts the payload of an age file (https://age-encryption.org/v1#payload). The age library runs its
 * cipher in JavaScript, and cannot seek. The cipher here is WebCrypto's, because Bun's `node:crypto` lacks it.
 */
import { hkdfSync, subtle } from 'node:crypto'
import { SnapshotError } from '../errors.ts'

/** Sizes in bytes: the plaintext of a chunk, its tag, and both together. Only the last chunk can be shorter. */
export const CHUNK_SIZE: number = 64 * 1024
export const TAG_SIZE = 16
export const SEALED_SIZE: number = CHUNK_SIZE + TAG_SIZE

const CIPHER = 'ChaCha20-Poly1305'

/** The number of chunks that the thread pool of the runtime processes ahead of the reader. */
const CHUNKS_AHEAD = 16

/** The inputs from which the key of a payload is derived. */
export interface PayloadSecret {
  readonly fileKey: Uint8Array
  readonly nonce: Uint8Array
}

/** A run of whole chunks within a payload. */
export interface ChunkRange {
  /** The index of the first chunk. */
  readonly first: number
  /** True if the run ends with the last chunk of the payload. */
  readonly hasLast: boolean
}

/**
 * Yields each chunk of the input, encrypted or decrypted. A decrypted chunk is yielded only after its own tag and all
 * earlier ones have been verified.
 *
 * @param input - buffers of any size. Each must stay valid until the next one is requested.
 * @param range - the chunks that the input contains. By default, it contains the whole payload.
 * @throws SnapshotError if the ciphertext is truncated or corrupt. Errors of `input` are passed on unchanged.
 */
export async function* transformPayload(
  direction: 'encrypt' | 'decrypt',
  { fileKey, nonce }: PayloadSecret,
  input: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  { first, hasLast }: ChunkRange = { first: 0, hasLast: true }
): AsyncGenerator<Uint8Array, void, void> {
  const keyBytes = hkdfSync('sha256', fileKey, nonce, 'payload', 32)
  const key = await subtle.importKey('raw-secret', keyBytes, CIPHER, false, [direction])

  // WebCrypto copies the chunk during the call, so its buffer can be reused at once.
  async function transform(chunk: Uint8Array, index: number, isLast: boolean): Promise<Uint8Array> {
    // The nonce of a chunk is an 11-byte counter, followed by a flag for the last chunk.
    const iv = Buffer.alloc(12)
    iv.writeUIntBE(index, 5, 6)
    iv[11] = isLast ? 1 : 0
    const data = chunk as Uint8Array<ArrayBuffer>
    const output = await subtle[direction]({ name: CIPHER, iv }, key, data).catch((error: unknown) => {
      throw direction === 'decrypt' ? corrupt(`chunk ${index + 1} has an invalid authentication tag`) : error
    })
    if (output.byteLength === 0 && index > 0) throw corrupt('the last chunk is empty')
    return new Uint8Array(output)
  }

  const pending: Promise<Uint8Array>[] = []
  let index = first
  for await (const { chunk, isEnd } of chunksOf(input, direction === 'encrypt' ? CHUNK_SIZE : SEALED_SIZE)) {
    const output = transform(chunk, index++, isEnd && hasLast)
    // The error is thrown when the reader reaches this chunk, and must not count as unhandled before that.
    output.catch(() => {})
    pending.push(output)
    yield* pending.splice(0, isEnd ? pending.length : pending.length - CHUNKS_AHEAD)
  }
}

/**
 * Cuts the input into chunks of one size, each valid until the next one is requested. The chunk at the end can be
 * shorter, but is empty only if the input is.
 */
async function* chunksOf(
  input: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  size: number
): AsyncGenerator<{ chunk: Uint8Array; isEnd: boolean }, void, void> {
  const partial = Buffer.allocUnsafe(size)
  let filled = 0
  for await (let bytes of input) {
    // A full chunk waits for a further byte, which shows that it is not the last one.
    while (filled + bytes.length > size) {
      const taken = bytes.subarray(0, size - filled)
      if (filled > 0) partial.set(taken, filled)
      yield { chunk: filled > 0 ? partial : taken, isEnd: false }
      bytes = bytes.subarray(taken.length)
      filled = 0
    }
    partial.set(bytes, filled)
    filled += bytes.length
  }
  yield { chunk: partial.subarray(0, filled), isEnd: true }
}

export function corrupt(reason: string): SnapshotError {
  return new SnapshotError('ERR_CORRUPT', `the content is truncated or corrupt: ${reason}`)
}
