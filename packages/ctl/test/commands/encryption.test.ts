import { appendFileSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { INDEX_NAME } from '@ipfs-cluster/api'
import { beforeAll, beforeEach, describe, expect, it } from '@jest/globals'
import { Encrypter, generateIdentity, identityToRecipient } from 'age-encryption'
import { run } from '../run.ts'
import { corrupting, ServedContent } from '../served-content.ts'

/** Plaintext bytes in a chunk of an age file, and the size of its authentication tag. */
const CHUNK = 64 * 1024
const TAG = 16

const served = new ServedContent()
const { at } = served

let publicKey = ''

const keyFile = (): string => at('.config/ipfs-cluster-ctl/key.txt')
const ctl = (...words: string[]) => run(words, { HOME: served.home })
const failure = (text: string) => ({ status: 1, stderr: expect.stringContaining(text) })
const otherKey = async (): Promise<string> => identityToRecipient(await generateIdentity())

beforeEach(async () => {
  publicKey = (await ctl('key', 'add')).stdout.trim()
  mkdirSync(at('out'))
  mkdirSync(at('secret-directory'))
  writeFileSync(at('secret-directory/secret-name'), 'secret-content', { mode: 0o700 })
})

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
  /** Adds the directory as a user. The peer reports the keys `published` for every user, and `readers` for every alias. */
  async function add(words: readonly string[], published: readonly string[] = [], readers: string[] = []) {
    served.tamper = (body, url) => {
      if (url.endsWith('/keys')) return Buffer.from(JSON.stringify({ keys: published }))
      const isAlias = /^\/aliases\/\w+$/.test(url) && body.includes('"versions"')
      return isAlias ? Buffer.from(JSON.stringify({ ...JSON.parse(body.toString()), readers })) : body
    }
    const outcome = await served.ctl(['add', '-r', '-Q', ...words, at('secret-directory')])
    const uploads = served.traffic.requests.filter((url) => url.startsWith('/add?'))
    const read = async (path: string): Promise<string> =>
      (await served.peer.root.rest(`GET /content/${outcome.stdout.trim()}${path}`)).text
    const [stored, index] = outcome.status === 0 ? [await read('?format=car'), await read(`/${INDEX_NAME}`)] : ['', '']
    return { ...outcome, uploads, stored, recipients: index.split('\n-> X25519 ').length - 1 }
  }

  beforeAll(() => Promise.all(['bob', 'constructor'].map((user) => served.peer.cluster.access.addUser(user, {}))))

  it('sends neither names nor plaintext', async () => {
    const { status, uploads, stored, recipients } = await add(['--encrypt', '-w', '--to', await otherKey()])
    expect([status, recipients]).toEqual([0, 2])
    expect(uploads).toEqual([expect.stringContaining('wrap-with-directory=false')])
    expect(uploads.join() + stored).not.toContain('secret-')
  })

  it('needs either a key file or a recipient', async () => {
    await rm(keyFile())
    expect(await add(['--encrypt'])).toMatchObject({ ...failure('key add'), uploads: [] })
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
    [['--encrypt', 'http://127.0.0.1/file'], 'cannot encrypt a URL or standard input']
  ])('sends nothing with %j', async (words, message) => {
    expect(await add(words)).toMatchObject({ ...failure(message), uploads: [] })
  })

  it('rejects two paths with the same name', async () => {
    expect(await add(['--encrypt', at('secret-directory')])).toMatchObject(failure('no unique name'))
  })

  it('encrypts a shared alias only for the users that were confirmed on this machine', async () => {
    const keys = [await otherKey()]
    const words = ['--encrypt', '--alias', 'docs']
    // Trusting the key of a user does not make them a reader of everything.
    await add(['--encrypt', '--to', 'bob'], keys)
    await add(words)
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
    const first = await otherKey()
    const second = await otherKey()
    const words = ['--encrypt', '--to', user]
    expect(await add(words, [])).toMatchObject(failure('no valid public key'))
    expect(await add(words, ['\u001b[2J'])).toMatchObject(failure('no valid public key'))
    expect(await add(words, [first])).toMatchObject({ status: 0, stderr: expect.stringContaining(first) })
    expect(await add(words, [first])).toMatchObject({ status: 0, recipients: 2, stderr: '' })
    for (const keys of [[second], [first, second]]) {
      expect(await add(words, keys)).toMatchObject({ ...failure(`Not trusted: ${second}`), uploads: [] })
    }
    await ctl('key', 'trust', user, first, second)
    expect(await add(words, [first, second])).toMatchObject({ status: 0, recipients: 3 })
    expect(await add(words, [second])).toMatchObject({ status: 0, recipients: 2 })
  })

  it('takes the key of an owner from the peer only if --to names them', async () => {
    const keys = [await otherKey()]
    const words = ['--encrypt', '--alias', 'bob:home']
    expect(await add(words, keys)).toMatchObject({ ...failure('does not know the key of bob'), uploads: [] })
    await add([...words, '--to', 'bob'], keys)
    expect(await add(words, keys)).toMatchObject({ recipients: 2, stderr: '' })
  })

  it('does not treat a corrupt trust file as a first use', async () => {
    writeFileSync(at('.config/ipfs-cluster-ctl/trusted-keys.json'), '{"bob')
    expect(await add(['--encrypt', '--to', 'bob'], [publicKey])).toMatchObject({
      ...failure('invalid JSON'),
      uploads: []
    })
  })
})

describe('get of encrypted content', () => {
  function encrypted(plaintext: Uint8Array | string, key = publicKey): Promise<Uint8Array> {
    const encrypter = new Encrypter()
    encrypter.addRecipient(key)
    return encrypter.encrypt(plaintext)
  }

  async function get(body: Uint8Array, words = ['-o', at('out/result')]) {
    writeFileSync(at('file.age'), body)
    const cid = await served.outputOf(['add', '-Q', '--chunker', `size-${CHUNK}`, at('file.age')])
    return { ...(await served.ctl(['get', ...words, cid])), files: readdirSync(at('out')) }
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
    await get(file, ['--no-decrypt', '-o', at('out/result')])
    expect(readFileSync(at('out/result')).equals(file)).toBe(true)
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

  it('does not report a wrong block as corruption of the file', async () => {
    const file = await encrypted(new Uint8Array(3 * CHUNK))
    served.tamper = corrupting(file.subarray(-20))
    expect(await get(file)).toMatchObject({ status: 2, stderr: expect.stringContaining('its hash'), files: [] })
  })
})
