/** Reads and writes age files. The age library handles the keys and the header, and `payload.ts` the rest. */
import { randomBytes } from 'node:crypto'
import { escapeControls, SIZE_STANZA } from '@ipfs-cluster/api'
import { readContent } from '@ipfs-cluster/client'
import { Decrypter, Encrypter, Stanza } from 'age-encryption'
import { refusal, SnapshotError } from '../errors.ts'
import type { KeyFile } from './key-file.ts'
import { corrupt, TAG_SIZE, transformPayload } from './payload.ts'
import type { PayloadSecret } from './payload.ts'
import { peek } from './signature.ts'
import type { PeekedStream } from './signature.ts'

/** The maximum size of an age header in bytes. The age library would buffer a header of any size. */
export const MAX_HEADER_SIZE: number = 1024 * 1024
const LAST_HEADER_LINE = /\n--- .{43}\n/

/** The number of bytes that usually contain the whole header, and the size of the nonce that follows the header. */
const USUAL_HEADER_SIZE = 4096
const NONCE_SIZE = 16

/** Keeps the header below its limit even with post-quantum keys, which take about 1.6 kB each. */
const MAX_RECIPIENTS = 500

/** The authenticated start of an age file. */
export interface Header extends PayloadSecret {
  /** The position of the first chunk. */
  readonly payloadOffset: number
}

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
export function encrypt(
  plaintext: AsyncIterable<Uint8Array>,
  publicKeys: ReadonlySet<string>
): AsyncGenerator<Uint8Array, void, void> {
  checkRecipientCount(publicKeys)
  return encryptFile(plaintext, publicKeys)
}

/** Like {@link encrypt}, for many age files in memory. The header of a file can carry an encrypted size. */
export function bytesEncrypter(
  publicKeys: ReadonlySet<string>
): (plaintext: Uint8Array, encryptedSize?: string) => Promise<Uint8Array> {
  checkRecipientCount(publicKeys)
  return async (plaintext, encryptedSize) => {
    const stanzas = encryptedSize === undefined ? [] : [new Stanza([SIZE_STANZA, encryptedSize], new Uint8Array())]
    return Buffer.concat(await Array.fromAsync(encryptFile([plaintext], publicKeys, stanzas)))
  }
}

/**
 * Decrypts an age file. Each chunk is authenticated before it is yielded, but truncation is detected only at the end.
 *
 * @throws SnapshotError if no key matches or the file is corrupt. Errors of `ciphertext` are passed on unchanged.
 */
export function decrypt(
  ciphertext: AsyncIterable<Uint8Array>,
  keyFile: KeyFile
): AsyncGenerator<Uint8Array, void, void> {
  return decryptFile(ciphertext, decrypterOf(keyFile))
}

/** Like {@link decrypt}, for many age files in memory. It parses the keys only once. */
export function bytesDecrypter(keyFile: KeyFile): (ciphertext: Uint8Array | Uint8Array[]) => Promise<Uint8Array> {
  const decrypter = decrypterOf(keyFile)
  return async (ciphertext) => Buffer.concat(await Array.fromAsync(decryptFile(readContent(ciphertext), decrypter)))
}

/**
 * Reads only the start of an age file, and authenticates its header.
 *
 * @throws like {@link decrypt}
 */
export async function decryptHeader(
  ciphertext: AsyncGenerator<Uint8Array, void, void>,
  keyFile: KeyFile
): Promise<Header> {
  const { head } = await peekHeader(ciphertext)
  // Closing the generator ends the download.
  await ciphertext.return()
  return openHeader(head, decrypterOf(keyFile))
}

async function* encryptFile(
  plaintext: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  publicKeys: ReadonlySet<string>,
  stanzas: Stanza[] = []
): AsyncGenerator<Uint8Array, void, void> {
  const { header, fileKey } = await createHeader(publicKeys, stanzas)
  const nonce = randomBytes(NONCE_SIZE)
  yield Buffer.concat([header, nonce])
  yield* transformPayload('encrypt', { fileKey, nonce }, plaintext)
}

/**
 * The library cannot write only a header. It therefore encrypts an empty file, whose nonce and payload are discarded,
 * and an additional recipient receives the file key.
 *
 * @param stanzas - precede those of the keys
 */
async function createHeader(
  publicKeys: ReadonlySet<string>,
  stanzas: Stanza[]
): Promise<{ header: Uint8Array; fileKey: Uint8Array }> {
  const { promise: fileKey, resolve } = Promise.withResolvers<Uint8Array>()
  const encrypter = new Encrypter()
  encrypter.addRecipient({
    wrapFileKey(key) {
      resolve(Uint8Array.from(key))
      return stanzas
    }
  })
  for (const key of publicKeys) encrypter.addRecipient(key)
  const emptyFile = await encrypter.encrypt(new Uint8Array())
  return { header: emptyFile.subarray(0, -NONCE_SIZE - TAG_SIZE), fileKey: await fileKey }
}

function checkRecipientCount({ size }: ReadonlySet<string>): void {
  if (size > MAX_RECIPIENTS)
    throw new SnapshotError('ERR_FAILED', `cannot encrypt for ${size} public keys. Use at most ${MAX_RECIPIENTS}.`)
}

async function* decryptFile(
  ciphertext: AsyncIterable<Uint8Array>,
  decrypter: Decrypter
): AsyncGenerator<Uint8Array, void, void> {
  const file = await peekHeader(ciphertext)
  const header = await openHeader(file.head, decrypter)
  yield* transformPayload('decrypt', header, skip(file, header.payloadOffset))
}

/** Reads ahead until the header and the nonce are known, or the header has reached its maximum size. */
async function peekHeader(ciphertext: AsyncIterable<Uint8Array>): Promise<PeekedStream> {
  const file = await peek(ciphertext, USUAL_HEADER_SIZE + NONCE_SIZE)
  return LAST_HEADER_LINE.test(file.head.slice(0, USUAL_HEADER_SIZE)) ? file : peek(file, MAX_HEADER_SIZE + NONCE_SIZE)
}

/** @param head - the first bytes of an age file, one per character */
async function openHeader(head: string, decrypter: Decrypter): Promise<Header> {
  const line = LAST_HEADER_LINE.exec(head.slice(0, -NONCE_SIZE))
  if (line === null) throw corrupt('the header is incomplete or too large')
  const end = line.index + line[0].length
  const bytes = Buffer.from(head.slice(0, end + NONCE_SIZE), 'latin1')
  const fileKey = await decrypter.decryptHeader(bytes.subarray(0, end)).catch(explainFailure)
  return { fileKey, nonce: bytes.subarray(end), payloadOffset: bytes.length }
}

/** Yields a stream without its first bytes. */
async function* skip(source: AsyncIterable<Uint8Array>, count: number): AsyncGenerator<Uint8Array, void, void> {
  let left = count
  for await (const bytes of source) {
    yield bytes.subarray(left)
    left = Math.max(0, left - bytes.length)
  }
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
