import {
  appendFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  symlinkSync,
  writeFileSync
} from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { Encrypter, generateIdentity, identityToRecipient } from 'age-encryption'
import { packTar } from 'modern-tar'
import type { TarEntry, TarHeader } from 'modern-tar'
import { DIRECTORY_COMMENT } from '../../src/encryption/format.ts'
import { openPlaintext } from '../../src/encryption/plaintext.ts'
import { cannedPeer } from '../canned-peer.ts'
import { run } from '../run.ts'

const CID = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'
/** Plaintext bytes in a chunk of an age file, and the size of its authentication tag. */
const [CHUNK, TAG] = [64 * 1024, 16]
const WALK = { recursive: true, hidden: false, wrap: false }

let home = ''
let publicKey = ''

const at = (path: string): string => join(home, path)
const keyFile = (): string => at('.config/ipfs-cluster-ctl/key.txt')
const ctl = (...words: string[]) => run(words, { HOME: home })
const failure = (text: string) => ({ status: 1, stderr: expect.stringContaining(text) })
const otherKey = async (): Promise<string> => identityToRecipient(await generateIdentity())

beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'ctl-encryption-'))
  publicKey = (await ctl('key', 'new')).stdout.trim()
  mkdirSync(at('out'))
  mkdirSync(at('secret-directory'))
  writeFileSync(at('secret-directory/secret-name'), 'secret-content', { mode: 0o700 })
})

afterEach(() => rm(home, { recursive: true }))

describe('key', () => {
  it('creates a private file, and never overwrites it', async () => {
    expect(publicKey).toMatch(/^age1\w{58}$/)
    expect(statSync(keyFile()).mode & 0o777).toBe(0o600)
    expect(await ctl('key', 'new')).toMatchObject(failure('file exists'))
    expect(JSON.parse((await ctl('--enc', 'json', 'key', 'show')).stdout)).toEqual([publicKey])
  })

  it('reads the file in CLUSTER_KEY_FILE without a home directory', async () => {
    expect(await run(['key', 'show'])).toMatchObject(failure('Set HOME'))
    expect(await run(['key', 'show'], { CLUSTER_KEY_FILE: keyFile() })).toMatchObject({ stdout: `${publicKey}\n` })
  })

  it('reports a corrupt private key without printing it', async () => {
    appendFileSync(keyFile(), (await generateIdentity()).slice(0, -1))
    const outcome = await ctl('key', 'show')
    expect(outcome).toMatchObject(failure('line 3 of'))
    expect(outcome.stderr).not.toMatch(/AGE-SECRET/i)
  })
})

describe('add --encrypt', () => {
  /** Adds the directory to a peer on which every user has the keys `published`. */
  async function add(words: readonly string[], published: readonly string[] = []) {
    await using peer = await cannedPeer((request) => {
      if (request === 'GET /version') return { document: { version: '1.1.6+ts.0.1.0' } }
      return request.endsWith('/keys')
        ? { document: { keys: published } }
        : { stream: [{ name: 'encrypted.age', cid: CID }] }
    })
    const outcome = await ctl('--host', peer.host, 'add', '-r', ...words, at('secret-directory'))
    const upload = peer.bodies.join('')
    return { ...outcome, requests: peer.requests, upload, recipients: upload.split('\n-> X25519 ').length - 1 }
  }

  it('sends one file, without names or plaintext', async () => {
    const { status, requests, upload, recipients } = await add(['--encrypt', '-w', '--to', await otherKey()])
    expect([status, recipients]).toEqual([0, 2])
    expect(requests).toEqual([expect.stringContaining('wrap-with-directory=false')])
    expect(requests.join() + upload).not.toContain('secret-')
  })

  it('needs either a key file or a recipient', async () => {
    await rm(keyFile())
    expect(await add(['--encrypt'])).toMatchObject({ ...failure('key new'), requests: [] })
    expect(await add(['--encrypt', '--to', publicKey])).toMatchObject({
      status: 0,
      recipients: 1,
      stderr: expect.stringContaining('only the recipients')
    })
  })

  it.each([
    [['--to', 'bob'], 'need --encrypt'],
    [['--key-file', 'key.txt'], 'need --encrypt'],
    [['--encrypt', '--nocopy'], 'cannot be combined'],
    [['--encrypt', '--format', 'car'], 'cannot be combined'],
    [['--encrypt', '--to', ''], '--to is empty'],
    [['--encrypt', '--to', 'age1qqqq'], 'not a valid public key'],
    [['--encrypt', '--to', 'ssh-ed25519 AAAAC3Nza'], 'unsupported type of key'],
    [['--encrypt', '--to', 'AGE-SECRET-KEY-1QQQQ'], 'unsupported type of key'],
    [['--encrypt', 'http://127.0.0.1/file'], 'cannot encrypt a URL in a directory']
  ])('sends nothing with %j', async (words, message) => {
    expect(await add(words)).toMatchObject({ ...failure(message), requests: [] })
  })

  it('rejects two paths with the same name', async () => {
    expect(await add(['--encrypt', at('secret-directory')])).toMatchObject(failure('no unique name'))
  })

  it('fails if a file grows while it is archived', async () => {
    // Larger than the buffer of the packer.
    writeFileSync(at('out/log'), new Uint8Array(16 << 20))
    const read = async (): Promise<void> => {
      for await (const _ of await openPlaintext([at('out')], WALK)) appendFileSync(at('out/log'), 'x')
    }
    await expect(read()).rejects.toThrow('out/log changed size')
  })

  it.each(['bob', 'constructor'])('trusts the keys of the user %s on first use only', async (user) => {
    const [first, second] = [await otherKey(), await otherKey()]
    const words = ['--encrypt', '--to', user]
    expect(await add(words, [])).toMatchObject(failure('no public key'))
    expect(await add(words, ['\u001b[2J'])).toMatchObject(failure('an invalid public key'))
    expect(await add(words, [first])).toMatchObject({ status: 0, stderr: expect.stringContaining(first) })
    expect(await add(words, [first])).toMatchObject({ status: 0, recipients: 2, stderr: '' })
    for (const keys of [[second], [first, second]]) {
      expect(await add(words, keys)).toMatchObject({ ...failure(`Not trusted: ${second}`), upload: '' })
    }
    await ctl('key', 'trust', user, first, second)
    expect(await add(words, [first, second])).toMatchObject({ status: 0, recipients: 3 })
    expect(await add(words, [second])).toMatchObject({ status: 0, recipients: 2 })
  })

  it('does not treat a corrupt trust file as a first use', async () => {
    writeFileSync(at('.config/ipfs-cluster-ctl/trusted-keys.json'), '{"bob')
    expect(await add(['--encrypt', '--to', 'bob'], [publicKey])).toMatchObject({
      ...failure('invalid JSON'),
      upload: ''
    })
  })
})

describe('get of encrypted content', () => {
  const ROOT: TarEntry = { header: { name: 'd/', type: 'directory', size: 0, pax: { comment: DIRECTORY_COMMENT } } }

  function encrypted(plaintext: Uint8Array | string, key = publicKey): Promise<Uint8Array> {
    const encrypter = new Encrypter()
    encrypter.addRecipient(key)
    return encrypter.encrypt(plaintext)
  }

  /** @param error - makes the peer fail just before the end of the file */
  async function get(body: Uint8Array, words = ['-o', at('out/result')], error = '') {
    const archive = await packTar([{ header: { name: CID, size: body.length }, body }])
    await using peer = await cannedPeer(() => (_request, response) => {
      response.writeHead(200, { trailer: 'X-Stream-Error' }).addTrailers({ 'X-Stream-Error': error })
      response.end(error === '' ? archive : archive.subarray(0, body.length))
    })
    return { ...(await ctl('--host', peer.host, 'get', ...words, CID)), files: readdirSync(at('out')) }
  }

  it.each([0, 1, CHUNK, CHUNK + 1])('restores a private file of %d bytes', async (size) => {
    expect(await get(await encrypted('x'.repeat(size)))).toMatchObject({ status: 0 })
    expect(readFileSync(at('out/result'), 'utf8')).toBe('x'.repeat(size))
    expect(statSync(at('out/result')).mode & 0o777).toBe(0o600)
  })

  it('restores several paths in a private directory', async () => {
    symlinkSync('secret-directory', at('link'))
    const archive = await buffer(await openPlaintext([at('secret-directory'), at('link')], { ...WALK, wrap: true }))
    expect(await get(await encrypted(archive))).toMatchObject({ status: 0 })
    expect(readlinkSync(at('out/result/link'))).toBe('secret-directory')
    expect(readFileSync(at('out/result/link/secret-name'), 'utf8')).toBe('secret-content')
    for (const path of ['out/result', 'out/result/link/secret-name'])
      expect(statSync(at(path)).mode & 0o777).toBe(0o700)
    expect(await get(await encrypted(archive), ['-o', '-'])).toMatchObject({ stdout: archive.toString() })
  })

  it('restores an empty directory with a long name', async () => {
    const path = at('é'.repeat(127))
    mkdirSync(path)
    await get(await encrypted(await buffer(await openPlaintext([path], WALK))))
    expect(readdirSync(at('out/result'))).toEqual([])
  })

  it('does not unpack a TAR file', async () => {
    const archive = await packTar([{ header: { ...ROOT.header, pax: { comment: 'other' } } }])
    await get(await encrypted(archive))
    expect(readFileSync(at('out/result')).equals(archive)).toBe(true)
  })

  it('tries every key in the file', async () => {
    const key = await generateIdentity()
    appendFileSync(keyFile(), `${key}\r\n`)
    expect(await get(await encrypted('old', await identityToRecipient(key)), ['-o', '-'])).toMatchObject({
      stdout: 'old'
    })
  })

  it('saves nothing with a wrong or missing key, unless --no-decrypt is set', async () => {
    const file = await encrypted('text', await otherKey())
    expect(await get(file)).toMatchObject({ ...failure('not encrypted for any key'), files: [] })
    await rm(keyFile())
    expect(await get(file)).toMatchObject({ ...failure('no key file'), files: [] })
    await get(file, ['--no-decrypt', '-o', at('out')])
    expect(readFileSync(at(`out/${CID}`)).equals(file)).toBe(true)
  })

  it.each<[string, (file: Uint8Array) => Uint8Array]>([
    ['a truncated header', (file) => file.subarray(0, 50)],
    ['a truncated chunk', (file) => file.subarray(0, -1)],
    ['a missing last chunk', (file) => file.subarray(0, -CHUNK - TAG)],
    ['a flipped bit', (file) => file.with(-1, file.at(-1)! ^ 1)],
    ['appended bytes', (file) => Buffer.concat([file, Buffer.of(0)])]
  ])('leaves no plaintext of content with %s', async (_, damage) => {
    // The archive is complete before the damage, which is in its padding.
    const archive = Buffer.concat([await packTar([ROOT, { header: { name: 'd/f', size: 1 }, body: 'x' }])], 4 * CHUNK)
    for (const plaintext of ['x'.repeat(4 * CHUNK), archive]) {
      expect(await get(damage(await encrypted(plaintext)))).toMatchObject({
        ...failure('truncated or corrupt'),
        files: []
      })
    }
  })

  it('limits the size of the header', async () => {
    const header = `age-encryption.org/v1\n-> ${'x'.repeat(1 << 20)}\n\n--- ${'A'.repeat(43)}\n`
    expect(await get(Buffer.from(header))).toMatchObject(failure('too large'))
  })

  it('does not report a failed download as corruption', async () => {
    const outcome = await get(await encrypted(new Uint8Array(3 << 20)), undefined, 'a block is missing')
    expect(outcome).toMatchObject({ status: 2, stdout: expect.stringContaining('a block is missing'), files: [] })
  })

  it.each<[string, Omit<TarHeader, 'size'>[]]>([
    ['invalid file name', [{ name: 'd/../escaped' }]],
    ['leads through a link', [{ name: 'd/l', type: 'symlink', linkname: '..' }, { name: 'd/l/escaped' }]],
    ['file exists', [{ name: 'd/l', type: 'symlink', linkname: '../escaped' }, { name: 'd/l' }]],
    ['is not a file', [{ name: 'd/l', type: 'link', linkname: '/etc/passwd' }]]
  ])('rejects an archive that escapes its directory: %s', async (message, headers) => {
    const archive = await packTar([ROOT, ...headers.map((header) => ({ header: { ...header, size: 0 } }))])
    expect(await get(await encrypted(archive))).toMatchObject({ ...failure(message), files: [] })
  })

  it('rejects a malformed archive', async () => {
    const link = await packTar([{ header: { ...ROOT.header, name: 'd', type: 'symlink', linkname: '..' } }])
    expect(await get(await encrypted(link))).toMatchObject({ ...failure('no root directory'), files: [] })
    const truncated = (await packTar([ROOT])).subarray(0, -600)
    expect(await get(await encrypted(truncated))).toMatchObject({ ...failure('truncated'), files: [] })
  })
})
