// `age.system.test.ts` runs this file on Bun too.
import { hash, randomBytes } from 'node:crypto'
import { inflateSync } from 'node:zlib'
import { describe, expect, it } from '@jest/globals'
import { Decrypter, generateIdentity, identityToRecipient } from 'age-encryption'
import * as testkit from 'cctv-age'
import { bytesDecrypter, bytesEncrypter, decrypt, encrypt } from '../../src/format/cipher.ts'
import type { KeyFile } from '../../src/format/key-file.ts'
import { CHUNK_SIZE, SEALED_SIZE, transformPayload } from '../../src/format/payload.ts'
import { openAgeFile } from '../../src/tree/age-file.ts'
import type { FileResource } from '../../src/tree/interface.ts'

const identity = await generateIdentity()
const recipients = new Set([await identityToRecipient(identity)])
const keyFileOf = (privateKeys: string[]): KeyFile => ({ path: 'key.txt', privateKeys, publicKeys: [] })
const KEY_FILE = keyFileOf([identity])

/**
 * These files have a full chunk whose flag for the last chunk contradicts its position. The vectors release that chunk
 * before they fail, but we withhold it, as the age library does. The numbers count the chunks before it.
 */
const WITHHELD: Record<string, number> = {
  stream_no_final_full: 0,
  stream_no_final_two_chunks_full: 1,
  stream_trailing_garbage_long: 0,
  stream_trailing_garbage_short: 0,
  stream_two_final_chunks: 0,
  stream_two_final_chunks_full: 0,
  stream_two_final_chunks_second: 1
}

async function* slices(bytes: Uint8Array, size = 50_000): AsyncGenerator<Uint8Array, void, void> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size)
}

const collect = async (stream: AsyncIterable<Uint8Array>): Promise<Buffer> =>
  Buffer.concat(await Array.fromAsync(stream))

const digest = (bytes: Uint8Array): string => hash('sha256', bytes)

/** @returns the bytes that a stream has released, and the code of the error that has ended it */
async function outcomeOf(stream: AsyncIterable<Uint8Array>): Promise<{ released: Buffer; code: unknown }> {
  const chunks: Uint8Array[] = []
  let code: unknown
  try {
    for await (const chunk of stream) chunks.push(chunk)
  } catch (error) {
    code = (error as { code?: string }).code ?? error
  }
  return { released: Buffer.concat(chunks), code }
}

function open(file: Uint8Array, keyFile: KeyFile): Promise<FileResource> {
  const read: FileResource['read'] = (range) => slices(range ? file.subarray(range.first, range.last + 1) : file)
  return openAgeFile({ type: 'file', size: file.length, read } as FileResource, keyFile)
}

/** Parses a vector (https://github.com/C2SP/CCTV/tree/main/age#test-file-format). */
function parseVector(name: string, data: Uint8Array) {
  const bytes = Buffer.from(data)
  const end = bytes.indexOf('\n\n')
  const lines = bytes.toString('utf8', 0, end).split('\n')
  const all = (key: string): string[] =>
    lines.filter((line) => line.startsWith(`${key}: `)).map((line) => line.slice(key.length + 2))
  const body = bytes.subarray(end + 2)
  return {
    name,
    isSupported: all('armored').length === 0 && all('passphrase').length === 0,
    expected: all('expect')[0],
    payload: all('payload')[0] ?? digest(Buffer.of()),
    fileKey: Buffer.from(all('file key')[0] ?? '', 'hex'),
    keyFile: keyFileOf(all('identity')),
    file: all('compressed').length > 0 ? inflateSync(body) : body
  }
}

describe('the age test vectors without armor or a passphrase', () => {
  const vectors = Object.entries(testkit as unknown as Record<string, Uint8Array>)
    .map(([name, data]) => parseVector(name, data))
    .filter(({ isSupported }) => isSupported)
  const valid = vectors.filter(({ expected }) => expected === 'success')
  const invalid = vectors.filter(({ expected }) => expected !== 'success')

  it('are all present', () => {
    expect([valid.length, invalid.length]).toEqual([18, 67])
  })

  it.each(valid)('decrypts $name, and encrypts the same payload again', async ({ file, keyFile, payload, fileKey }) => {
    const plaintext = await collect(decrypt(slices(file), keyFile))
    expect(digest(plaintext)).toBe(payload)
    expect(digest(await bytesDecrypter(keyFile)(file))).toBe(payload)
    const { size, read } = await open(file, keyFile)
    expect(size).toBe(plaintext.length)
    if (size > 0) expect(digest(await collect(read({ first: 0, last: size - 1 })))).toBe(payload)

    const end = file.indexOf('\n', file.indexOf('\n--- ') + 1) + 1
    const secret = { fileKey, nonce: file.subarray(end, end + 16) }
    const encrypted = await collect(transformPayload('encrypt', secret, slices(plaintext)))
    expect(digest(encrypted)).toBe(digest(file.subarray(end + 16)))
  })

  it.each(invalid)('refuses $name', async ({ name, file, keyFile, payload, expected }) => {
    const { released, code } = await outcomeOf(decrypt(slices(file), keyFile))
    expect(code).toBe(expected === 'no match' ? 'ERR_WRONG_KEY' : 'ERR_CORRUPT')
    const isWithheld = name in WITHHELD
    expect(isWithheld ? released.length / CHUNK_SIZE : digest(released)).toBe(WITHHELD[name] ?? payload)
    await expect(bytesDecrypter(keyFile)(file)).rejects.toMatchObject({ code })
    const ranged = open(file, keyFile).then(({ size, read }) =>
      collect(read(size > 0 ? { first: 0, last: size - 1 } : undefined))
    )
    await expect(ranged).rejects.toMatchObject({ code })
  })
})

describe('an age file', () => {
  const plaintext = randomBytes(40 * CHUNK_SIZE + 5)

  it.each([1000, CHUNK_SIZE, 3 * CHUNK_SIZE + 1])('is written from a reused buffer of %d bytes', async (size) => {
    async function* reusing(): AsyncGenerator<Uint8Array> {
      const buffer = Buffer.alloc(size)
      for (let at = 0; at < plaintext.length; at += size) yield buffer.subarray(0, plaintext.copy(buffer, 0, at))
    }
    const library = new Decrypter()
    library.addIdentity(identity)
    expect(digest(await library.decrypt(await collect(encrypt(reusing(), recipients))))).toBe(digest(plaintext))
  })

  it('has its own file key when several are written at once', async () => {
    const texts = ['a', 'b', 'c']
    const encryptBytes = bytesEncrypter(recipients)
    const files = await Promise.all(texts.map((text) => encryptBytes(Buffer.from(text))))
    const decrypted = await Promise.all(files.map((file) => collect(decrypt(slices(file, 1), KEY_FILE))))
    expect(decrypted.map(String)).toEqual(texts)
  })

  it('releases no byte of a corrupt chunk or of a later one', async () => {
    const file = await bytesEncrypter(recipients)(plaintext)
    file[20 * SEALED_SIZE + 1000]! ^= 1
    const { released, code } = await outcomeOf(decrypt(slices(file), KEY_FILE))
    expect([digest(released), code]).toEqual([digest(plaintext.subarray(0, 20 * CHUNK_SIZE)), 'ERR_CORRUPT'])
  })

  it('is read in ranges around the chunk boundaries', async () => {
    const content = plaintext.subarray(0, 3 * CHUNK_SIZE)
    const { read } = await open(await bytesEncrypter(recipients)(content), KEY_FILE)
    const positions = [0, CHUNK_SIZE - 1, CHUNK_SIZE, 2 * CHUNK_SIZE - 1, 2 * CHUNK_SIZE, content.length - 1]
    for (const first of positions)
      for (const last of positions.filter((each) => each >= first))
        expect(digest(await collect(read({ first, last })))).toBe(digest(content.subarray(first, last + 1)))
  })

  it('has at most 500 recipients', async () => {
    const keys = await Promise.all(Array.from({ length: 500 }, () => generateIdentity().then(identityToRecipient)))
    const tooMany = new Set([...recipients, ...keys])
    expect(() => bytesEncrypter(tooMany)).toThrow('Use at most 500')
    expect(() => encrypt(slices(plaintext), tooMany)).toThrow('Use at most 500')
    const file = await bytesEncrypter(new Set([...recipients, ...keys.slice(1)]))(Buffer.from('text'))
    expect(String(await collect(decrypt(slices(file, 1000), KEY_FILE)))).toBe('text')
  })
})
