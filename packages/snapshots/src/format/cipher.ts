import { escapeControls } from '@ipfs-cluster/api'
import { Decrypter, Encrypter } from 'age-encryption'
import { refusal, SnapshotError } from '../errors.ts'
import { DecoderInput } from './decoder-input.ts'
import type { KeyFile } from './key-file.ts'
import { peek } from './signature.ts'

/** The maximum size of an age header in bytes. The age library would buffer a header of any size. */
export const MAX_HEADER_SIZE: number = 1024 * 1024
const LAST_HEADER_LINE = /\n--- .{43}\n/

/** The number of bytes that usually contain the whole header, and the size of the nonce that follows the header. */
const USUAL_HEADER_SIZE = 4096
const NONCE_SIZE = 16

/** Keeps the header below its limit even with post-quantum keys, which take about 1.6 kB each. */
const MAX_RECIPIENTS = 500

/** True for an age public key with a valid checksum. */
export function isPublicKey(text: string): boolean {
  try {
    new Encrypter().addRecipient(text)
    return true
  } catch {
    return false
  }
}

/**
 * Encrypts a stream as an age file.
 *
 * @param publicKeys - at least one key
 * @throws SnapshotError if there are too many keys
 */
export async function encrypt(
  plaintext: AsyncIterable<Uint8Array>,
  publicKeys: ReadonlySet<string>
): Promise<AsyncIterable<Uint8Array>> {
  return encrypterOf(publicKeys).encrypt(ReadableStream.from(plaintext))
}

/** Like {@link encrypt}, for many age files in memory. It parses the keys only once. */
export function bytesEncrypter(publicKeys: ReadonlySet<string>): (plaintext: Uint8Array) => Promise<Uint8Array> {
  const encrypter = encrypterOf(publicKeys)
  return (plaintext) => encrypter.encrypt(plaintext)
}

/** Like {@link decrypt}, for many age files in memory. It parses the keys only once. */
export function bytesDecrypter(keyFile: KeyFile): (ciphertext: Buffer) => Promise<Uint8Array> {
  const decrypter = decrypterOf(keyFile)
  return async (ciphertext) => {
    if (!ciphertext.subarray(0, MAX_HEADER_SIZE).includes('\n--- '))
      throw corrupt('the header is incomplete or too large')
    return decrypter.decrypt(ciphertext).catch(explainFailure)
  }
}

/**
 * Decrypts an age file. Each chunk is authenticated before it is yielded, but truncation is detected only at the end.
 *
 * @throws SnapshotError if no key matches or the file is corrupt. Errors of `ciphertext` are passed on unchanged.
 */
export async function* decrypt(ciphertext: AsyncIterable<Uint8Array>, keyFile: KeyFile): AsyncGenerator<Uint8Array> {
  const file = await peek(ciphertext, MAX_HEADER_SIZE)
  if (!LAST_HEADER_LINE.test(file.head)) throw corrupt('the header is incomplete or too large')
  const input = new DecoderInput(file, corrupt)
  yield* input.explain(decrypterOf(keyFile).decrypt(ReadableStream.from(input)))
}

/**
 * Reads only the start of an age file, and authenticates its header.
 *
 * @returns `payloadOffset` is the position of the first chunk
 * @throws like {@link decrypt}
 */
export async function decryptHeader(
  ciphertext: AsyncGenerator<Uint8Array, void, void>,
  keyFile: KeyFile
): Promise<{ fileKey: Uint8Array; nonce: Uint8Array; payloadOffset: number }> {
  let file = await peek(ciphertext, USUAL_HEADER_SIZE + NONCE_SIZE)
  if (!LAST_HEADER_LINE.test(file.head.slice(0, USUAL_HEADER_SIZE)))
    file = await peek(file, MAX_HEADER_SIZE + NONCE_SIZE)
  // Closing the generator ends the download.
  await ciphertext.return()
  const line = LAST_HEADER_LINE.exec(file.head.slice(0, -NONCE_SIZE))
  if (line === null) throw corrupt('the header is incomplete or too large')
  const head = Buffer.from(file.head, 'latin1')
  const end = line.index + line[0].length
  const fileKey = await decrypterOf(keyFile).decryptHeader(head.subarray(0, end)).catch(explainFailure)
  return { fileKey, nonce: head.subarray(end, end + NONCE_SIZE), payloadOffset: end + NONCE_SIZE }
}

function encrypterOf(publicKeys: ReadonlySet<string>): Encrypter {
  if (publicKeys.size > MAX_RECIPIENTS) {
    const problem = `cannot encrypt for ${publicKeys.size} public keys`
    throw new SnapshotError('ERR_FAILED', `${problem}. Use at most ${MAX_RECIPIENTS}.`)
  }
  const encrypter = new Encrypter()
  for (const key of publicKeys) encrypter.addRecipient(key)
  return encrypter
}

function explainFailure(error: unknown): never {
  throw error instanceof SnapshotError ? error : corrupt(escapeControls((error as Error).message))
}

function decrypterOf(keyFile: KeyFile): Decrypter {
  const decrypter = new Decrypter()
  for (const key of keyFile.privateKeys) decrypter.addIdentity(key)
  // The library has no error codes. It tries identities in order, so it reaches this one only if no key matches.
  decrypter.addIdentity({ unwrapFileKey: () => Promise.reject(wrongKey(keyFile)) })
  return decrypter
}

function wrongKey({ path }: KeyFile): SnapshotError {
  return refusal('ERR_WRONG_KEY', `the content is not encrypted for any key in ${path}`, {
    text: 'If you have another key',
    add: { keyFile: '' }
  })
}

export function corrupt(reason: string): SnapshotError {
  return new SnapshotError('ERR_CORRUPT', `the content is truncated or corrupt: ${reason}`)
}
