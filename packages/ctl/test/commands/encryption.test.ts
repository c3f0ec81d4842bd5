import { hash } from 'node:crypto'
import { appendFileSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { Encrypter, generateIdentity, identityToRecipient } from 'age-encryption'
import { packTar } from 'modern-tar'
import { formatEntry, formatHeader } from '../../src/encryption/manifest.ts'
import type { ManifestEntry } from '../../src/encryption/manifest.ts'
import { cannedPeer, withStat } from '../canned-peer.ts'
import { run } from '../run.ts'

const CID = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'
/** Plaintext bytes in a chunk of an age file, and the size of its authentication tag. */
const [CHUNK, TAG] = [64 * 1024, 16]

let home = ''
let publicKey = ''

const at = (path: string): string => join(home, path)
const keyFile = (): string => at('.config/ipfs-cluster-ctl/key.txt')
const ctl = (...words: string[]) => run(words, { HOME: home })
const failure = (text: string) => ({ status: 1, stderr: expect.stringContaining(text) })
const otherKey = async (): Promise<string> => identityToRecipient(await generateIdentity())

beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'ctl-encryption-'))
  publicKey = (await ctl('key', 'add')).stdout.trim()
  mkdirSync(at('out'))
  mkdirSync(at('secret-directory'))
  writeFileSync(at('secret-directory/secret-name'), 'secret-content', { mode: 0o700 })
})

afterEach(() => rm(home, { recursive: true }))

describe('key', () => {
  it('creates a private file, and never overwrites it', async () => {
    expect(publicKey).toMatch(/^age1\w{58}$/)
    expect(statSync(keyFile()).mode & 0o777).toBe(0o600)
    expect(await ctl('key', 'add')).toMatchObject(failure('file exists'))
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
  async function add(words: readonly string[], published: readonly string[] = [], readers: string[] = []) {
    await using peer = await cannedPeer((request) => {
      if (request === 'GET /version') return { document: { version: '1.1.6+ts.0.1.0' } }
      if (request.includes(' /aliases/')) return { document: { name: 'me:docs', readers } }
      return request.endsWith('/keys')
        ? { document: { keys: published } }
        : { stream: [{ name: 'encrypted', cid: CID }] }
    })
    const outcome = await ctl('--host', peer.host, 'add', '-r', ...words, at('secret-directory'))
    const upload = peer.bodies.join('')
    // Of the one file, and of the manifest.
    const stanzas = upload.split('\n-> X25519 ').length - 1
    return { ...outcome, requests: peer.requests, upload, recipients: stanzas / 2 }
  }

  it('sends neither names nor plaintext', async () => {
    const { status, requests, upload, recipients } = await add(['--encrypt', '-w', '--to', await otherKey()])
    expect([status, recipients]).toEqual([0, 2])
    expect(requests).toEqual([expect.stringContaining('wrap-with-directory=false')])
    expect(requests.join() + upload).not.toContain('secret-')
  })

  it('needs either a key file or a recipient', async () => {
    await rm(keyFile())
    expect(await add(['--encrypt'])).toMatchObject({ ...failure('key add'), requests: [] })
    expect(await add(['--encrypt', '--to', publicKey])).toMatchObject({
      status: 0,
      recipients: 1,
      stderr: expect.stringContaining('only the recipients')
    })
  })

  it.each([
    [['--to', 'bob'], 'needs --encrypt'],
    [['--key-file', 'key.txt'], 'needs --encrypt'],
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

  it('encrypts a shared alias only for the users that were confirmed on this machine', async () => {
    const [keys, words] = [[await otherKey()], ['--encrypt', '--alias', 'docs']]
    // Trusting the key of a user does not make them a reader of everything.
    await add(['--encrypt', '--to', 'bob'], keys)
    expect(await add(words, keys, ['bob'])).toMatchObject({
      recipients: 1,
      stderr: expect.stringContaining('--to bob')
    })
    await add([...words, '--to', 'bob'], keys, ['bob'])
    expect(await add(words, keys, ['bob'])).toMatchObject({ recipients: 2, stderr: '' })
    expect(await add(words, keys, [])).toMatchObject({ recipients: 1 })
    expect(await add(words, keys, ['bob'])).toMatchObject({ recipients: 1 })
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
  function encrypted(plaintext: Uint8Array | string, key = publicKey): Promise<Uint8Array> {
    const encrypter = new Encrypter()
    encrypter.addRecipient(key)
    return encrypter.encrypt(plaintext)
  }

  /** @param error - makes the peer fail just before the end of the file */
  async function get(body: Uint8Array, words = ['-o', at('out/result')], error = '') {
    const archive = await packTar([{ header: { name: CID, size: body.length }, body }])
    await using peer = await cannedPeer(
      withStat(() => (_request, response) => {
        response.writeHead(200, { trailer: 'X-Stream-Error' }).addTrailers({ 'X-Stream-Error': error })
        response.end(error === '' ? archive : archive.subarray(0, body.length))
      })
    )
    return { ...(await ctl('--host', peer.host, 'get', ...words, CID)), files: readdirSync(at('out')) }
  }

  it.each([0, 1, CHUNK, CHUNK + 1])('restores a private file of %d bytes', async (size) => {
    expect(await get(await encrypted('x'.repeat(size)))).toMatchObject({ status: 0 })
    expect(readFileSync(at('out/result'), 'utf8')).toBe('x'.repeat(size))
    expect(statSync(at('out/result')).mode & 0o777).toBe(0o600)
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
    const outcome = await get(damage(await encrypted('x'.repeat(4 * CHUNK))))
    expect(outcome).toMatchObject({ ...failure('truncated or corrupt'), files: [] })
  })

  it('limits the size of the header', async () => {
    const header = `age-encryption.org/v1\n-> ${'x'.repeat(1 << 20)}\n\n--- ${'A'.repeat(43)}\n`
    expect(await get(Buffer.from(header))).toMatchObject(failure('too large'))
  })

  it('does not report a failed download as corruption', async () => {
    const outcome = await get(await encrypted(new Uint8Array(3 << 20)), undefined, 'a block is missing')
    expect(outcome).toMatchObject({ status: 2, stderr: expect.stringContaining('a block is missing'), files: [] })
  })

  describe('with a hostile manifest', () => {
    type Entry = Partial<ManifestEntry> & Pick<ManifestEntry, 'path'>
    const CONTENT = { size: 4, content: { sha256: hash('sha256', 'text'), object: 'a'.repeat(32) } }
    const link = (target: string): Entry => ({ type: 'symlink', path: './l', target })

    async function getDirectory(entries: readonly Entry[], plaintext = 'text') {
      const lines = [{ type: 'directory', path: '.' } as const, ...entries].map((entry) =>
        formatEntry({ type: 'file', mode: 0o7777, uid: 0, gid: 0, mtime: '1.000000000', size: 0, ...entry })
      )
      const [manifest, file] = [await encrypted(formatHeader(new Set()) + lines.join('')), await encrypted(plaintext)]
      await using peer = await cannedPeer((request) => {
        const isManifest = request.includes('manifest')
        if (request.endsWith('?format=stat')) return { document: { type: isManifest ? 'file' : 'directory' } }
        return (_request, response) => response.end(isManifest ? manifest : file)
      })
      return { ...(await ctl('--host', peer.host, 'get', '-o', at('out/result'), CID)), files: readdirSync(at('out')) }
    }

    it('restores any name, without special mode bits', async () => {
      expect(await getDirectory([{ path: './a\tb\n\\n', ...CONTENT }])).toMatchObject({ status: 0 })
      expect(readFileSync(at('out/result/a\tb\n\\n'), 'utf8')).toBe('text')
      expect(statSync(at('out/result/a\tb\n\\n'))).toMatchObject({ mode: 0o100777 & ~process.umask(), mtimeMs: 1000 })
    })

    it.each<[string, Entry[]]>([
      ['invalid file name', [{ path: './../escaped' }]],
      ['invalid file name', [{ path: './/escaped' }]],
      ['line 3 is invalid', [{ path: '/escaped' }]],
      ['leads through a link', [link('..'), { path: './l/escaped' }]],
      ['file exists', [link('../escaped'), { path: './l' }]],
      ['file exists', [link('..'), { type: 'directory', path: './l' }]],
      ['line 3 is invalid', [{ path: './f', size: 4, content: { ...CONTENT.content, object: '../other' } }]]
    ])('writes nothing outside the target: %s', async (message, entries) => {
      expect(await getDirectory(entries)).toMatchObject({ ...failure(message), files: [] })
    })

    it.each(['next', 'tex', 'text and more'])('rejects the content %j of another file', async (plaintext) => {
      expect(await getDirectory([{ path: './f', ...CONTENT }], plaintext)).toMatchObject({
        ...failure('does not match'),
        files: []
      })
    })
  })
})
