/** `alias serve`, with a peer that can be dishonest. */
import { hash, randomBytes, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { dirname } from 'node:path'
import { PassThrough } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import { runProgram } from '@ipfs-cluster/cli-kit'
import { beforeEach, describe, expect, it, jest } from '@jest/globals'
import { program } from '../../src/program.ts'
import type { Login } from '../../src/webdav/index.ts'
import { EncryptedContent, fileIn, pieceOf } from '../encrypted-content.ts'
import { corrupting, ServedContent } from '../served-content.ts'

const served = new ServedContent()
const { at, bytesAt, ctl, outputOf } = served

/** Bytes of a chunk of an age file. The large file has at least three pieces. */
const CHUNK = 65_536
const LARGE = randomBytes(80 * CHUNK)

let alias = ''

beforeEach(async () => {
  alias = `a${randomUUID()}`
  await outputOf(['key', 'add'])
})

interface Answer {
  readonly status: number | undefined
  readonly headers: IncomingHttpHeaders
  readonly bytes: Buffer
  readonly text: string
}

/** Runs the command until it is disposed of. */
async function serve(...words: string[]) {
  const printed = Promise.withResolvers<string>()
  let warnings = ''
  const globals = ['--host', served.host, '--force-http', '--basic-auth', 'root:secret', '--enc', 'json']
  const exited = runProgram(program, [...globals, 'alias', 'serve', ...words], {
    env: { HOME: served.home },
    stdin: new PassThrough(),
    stdout: { write: printed.resolve },
    stderr: {
      write(text: string) {
        warnings += text
      }
    }
  })
  const failed = exited.then(() => Promise.reject(new Error(warnings)))
  const login = JSON.parse(await Promise.race([printed.promise, failed])) as Login
  // A real signal would also end Jest.
  const interrupt = process.listeners('SIGINT').at(-1)!

  async function send(line: string, headers: Record<string, string> = {}, body?: Buffer): Promise<Answer> {
    const [method, path] = line.split(' ')
    const auth = `${login.user}:${login.password}`
    const sent = request(login.url, { method, path, auth, headers, agent: false }).end(body)
    const [response] = (await once(sent, 'response')) as [IncomingMessage]
    const bytes = await buffer(response)
    return { status: response.statusCode, headers: response.headers, bytes, text: bytes.toString() }
  }

  return {
    login,
    send,
    warnings: () => warnings,
    /** The paths of the entries of a directory. */
    async list(path: string): Promise<string[]> {
      const { status, text } = await send(`PROPFIND ${path}`, { depth: '1' })
      expect(status).toBe(207)
      return text.match(/(?<=<D:href>)[^<]*/g)!.slice(1)
    },
    async [Symbol.asyncDispose]() {
      interrupt('SIGINT')
      expect(await exited).toBe(0)
      await expect(send('GET /')).rejects.toThrow('ECONNREFUSED')
    }
  }
}

function write(files: Record<string, string | Uint8Array>): void {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(at(path)), { recursive: true })
    writeFileSync(bytesAt(path), content)
  }
}

function add(files: Record<string, string | Uint8Array>, ...flags: string[]): Promise<string> {
  write(Object.fromEntries(Object.entries(files).map(([path, content]) => [`tree/${path}`, content])))
  return outputOf(['add', '--archive', '-Q', '--wait', '--alias', alias, ...flags, at('tree')])
}

/** Edits the list of versions that the peer returns. */
function editVersions(edit: (versions: Record<string, unknown>[]) => unknown[]): void {
  served.tamper = (body, url) => {
    if (!url.startsWith('/aliases/')) return body
    const document = JSON.parse(body.toString()) as { versions: Record<string, unknown>[] }
    return Buffer.from(JSON.stringify({ ...document, versions: edit(document.versions) }))
  }
}

const digestOf = (bytes: Uint8Array): string => hash('sha256', bytes)

describe.each([[[]], [['--encrypt']]])('an alias that is added with %j', (flags) => {
  it('has its names, sizes and times, but no symbolic links', async () => {
    write({ 'tree/d/old.txt': 'old', secret: 'outside' })
    utimesSync(at('tree/d/old.txt'), 1e9, 1e9)
    symlinkSync(at('secret'), at('tree/link'))
    symlinkSync('d', at('tree/to-d'))
    await add({ '<b>&"%?#': 'markup', 'caf\udce9': 'latin', empty: '' }, ...flags)
    await using server = await serve(alias)

    expect(await server.list('/')).toEqual(['/%3Cb%3E%26%22%25%3F%23', '/caf%e9', '/d/', '/empty'])
    for (const [path, text] of Object.entries({ '%3Cb%3E%26%22%25%3F%23': 'markup', 'caf%E9': 'latin', empty: '' }))
      expect(await server.send(`GET /${path}`)).toMatchObject({ status: 200, text })
    expect((await server.send('PROPFIND /d', { depth: '1' })).text).toMatch(
      /\/d\/<.*<D:collection\/>.*\n.*\/d\/old.txt<.*length>3<.*modified>Sun, 09 Sep 2001 01:46:40 GMT</
    )
    expect((await server.send('PROPFIND /d/', { depth: '0' })).text).not.toContain('old.txt')
    expect(await server.send('HEAD /d/old.txt')).toMatchObject({
      text: '',
      headers: { 'content-length': '3', 'content-type': 'text/plain; charset=utf-8' }
    })
    for (const path of ['link', 'to-d/old.txt', 'absent', 'd/old.txt/below'])
      expect([path, (await server.send(`GET /${path}`)).status]).toEqual([path, 404])

    const { text } = await server.send('GET /')
    expect(text).toContain('<a href="/%3Cb%3E%26%22%25%3F%23">&lt;b&gt;&amp;&#34;%?#</a>')
    expect(text).toContain('>caf\\xe9<')
    expect(text).toContain('<td>to-d -&gt; d<')
    expect(server.warnings()).toBe('')
  })

  it('makes no request for each small file of a listed directory', async () => {
    const files = Object.fromEntries(Array.from({ length: 30 }, (_, i) => [`d/${i}`, `file ${i}`]))
    await add(files, ...flags)
    await using server = await serve(alias)
    await server.list('/d/')
    const readAll = async (): Promise<number> => {
      const before = served.traffic.requests.length
      for (const path of Object.keys(files).sort()) expect((await server.send(`GET /${path}`)).text).toBe(files[path])
      return served.traffic.requests.length - before
    }
    // The random key of an encrypted directory decides where its pages and pieces end, and each takes a request.
    const most = flags.includes('--encrypt') ? 12 : 1
    expect(await readAll()).toBeLessThanOrEqual(most)

    // Content expires, so that the peer checks the access again.
    const now = performance.now.bind(performance)
    using _later = jest.spyOn(performance, 'now').mockImplementation(() => now() + 11_000)
    await setTimeout(5)
    const renewed = await readAll()
    expect(renewed).toBeGreaterThanOrEqual(1)
    expect(renewed).toBeLessThanOrEqual(most)
  })

  it('serves ranges without the blocks before them', async () => {
    const odd = LARGE.subarray(0, 2 * CHUNK + 7)
    await add({ large: LARGE, odd }, '--chunker', 'size-20000', ...flags)
    await using server = await serve(alias)
    for (const [name, content] of Object.entries({ large: LARGE, odd })) {
      const end = content.length - 1
      for (const [first, last] of [
        [0, 0],
        [CHUNK - 1, CHUNK],
        [CHUNK, 2 * CHUNK - 1],
        [5, end],
        [end, end],
        [0, end]
      ] as const) {
        const { status, headers, bytes } = await server.send(`GET /${name}`, { range: `bytes=${first}-${last}` })
        expect([status, headers['content-range']]).toEqual([206, `bytes ${first}-${last}/${content.length}`])
        expect(digestOf(bytes)).toBe(digestOf(content.subarray(first, last + 1)))
      }
    }
    const statusOf = async (headers: Record<string, string>) => (await server.send('GET /odd', headers)).status
    expect(await statusOf({ range: `bytes=${odd.length}-` })).toBe(416)
    expect(await statusOf({ range: 'bytes=0-1,5-6' })).toBe(200)
    expect(await statusOf({ range: 'bytes=0-1', 'if-range': '"other"' })).toBe(200)

    served.tamper = corruptingMiddle
    expect((await server.send('GET /large', { range: 'bytes=-9' })).bytes).toEqual(LARGE.subarray(-9))
  })

  it('never completes a response with a forged block, and recovers', async () => {
    await add({ large: LARGE }, '--chunker', 'size-20000', ...flags)
    await using server = await serve(alias)
    // The first block of each response.
    served.tamper = (body) => corrupting(body.subarray(110, 120))(body, '')
    expect((await server.send('GET /large')).status).toBe(502)
    served.tamper = corruptingMiddle
    // Decryption reads ahead, so it can fail before the response begins.
    expect(await server.send('GET /large').then(({ status }) => String(status), String)).toMatch(/^502$|aborted/)
    await expect(server.send('GET /large', { range: 'bytes=1-' })).rejects.toThrow('aborted')
    expect(server.warnings()).toMatch(/^warning: cannot serve \/large: .*do not match its hash\n$/m)
    served.tamper = (body) => body
    expect(digestOf((await server.send('GET /large')).bytes)).toBe(digestOf(LARGE))
  })

  it('is a directory with one file if a file was added', async () => {
    write({ dump: LARGE })
    await outputOf(['add', '--wait', '--alias', alias, ...flags, at('dump')])
    await using server = await serve(alias)
    expect(await server.list('/')).toEqual([`/${alias}`])
    expect(digestOf((await server.send(`GET /${alias}`)).bytes)).toBe(digestOf(LARGE))
    expect((await server.send(`GET /${alias}`, { range: 'bytes=-9' })).bytes).toEqual(LARGE.subarray(-9))
  })
})

/** Damages a block in the middle of a response that has most of {@link LARGE}. */
function corruptingMiddle(body: Buffer): Buffer | undefined {
  return body.length < LARGE.length / 2 ? body : corrupting(body.subarray(36 * CHUNK, 36 * CHUNK + 16))(body, '')
}

it('refuses writes, strangers and bad requests, and sandboxes stored pages', async () => {
  await add({ 'page.html': '<script>alert(1)</script>' })
  await using server = await serve(alias)
  const { host, port } = new URL(server.login.url)
  expect(host).toBe(`127.0.0.1:${port}`)
  const basic = (text: string): Record<string, string> => ({ authorization: `Basic ${btoa(text)}` })
  const cases: [status: number, line: string, headers?: Record<string, string>][] = [
    ...['PUT', 'DELETE', 'MKCOL', 'COPY', 'MOVE', 'PROPPATCH', 'LOCK', 'POST'].map((method): [number, string] => [
      405,
      `${method} /page.html`
    ]),
    [401, 'GET /', { authorization: 'none' }],
    [401, 'OPTIONS /', basic(`${server.login.user}:wrong`)],
    [401, 'GET /', basic(`other:${server.login.password}`)],
    [403, 'GET /', { host: `evil.example:${port}` }],
    [403, 'GET /', { host: `localhost.evil.example:${port}`, authorization: 'none' }],
    [200, 'GET /', { host: `localhost:${port}` }],
    [403, 'PROPFIND /', { depth: 'infinity' }],
    [403, 'PROPFIND /'],
    [400, 'PROPFIND /', { depth: '2' }],
    ...['/../page.html', '/%2e%2e/', '/a%2Fb', '/%00', '/%zz', '/%4', 'http://evil.example/'].map(
      (path): [number, string] => [400, `GET ${path}`]
    )
  ]
  for (const [status, line, headers] of cases)
    expect([(await server.send(line, headers)).status, line, headers]).toEqual([status, line, headers])
  expect((await server.send('PROPFIND /', { depth: '0' }, Buffer.alloc(70_000))).status).toBe(413)
  expect((await server.send('OPTIONS /')).headers).toMatchObject({ dav: '1', allow: 'OPTIONS, GET, HEAD, PROPFIND' })
  expect((await server.send('GET /page.html')).headers).toMatchObject({
    'content-security-policy': expect.stringMatching(/^sandbox(?!.*script).*default-src 'none'/),
    'x-content-type-options': 'nosniff'
  })
})

it('lists a large directory with a sharded and a damaged entry', async () => {
  const many = Object.fromEntries(Array.from({ length: 260 }, (_, i) => [`big/${i}`, '']))
  await add({ ...many, damaged: 'damaged content', last: 'last' }, '--max-directory-links', '10')
  await using server = await serve(alias)
  expect(new Set(await server.list('/big/')).size).toBe(260)
  served.tamper = corrupting('damaged content')
  expect(await server.list('/')).toEqual(['/big/', '/damaged', '/last'])
  expect(server.warnings()).toMatch(/^warning: cannot read damaged: .*\n$/)
  expect((await server.send('GET /damaged')).status).toBe(502)
})

it('serves one version, or those that have had their replicas', async () => {
  await add({ file: 'one' }, '--encrypt')
  await add({ file: 'two' }, '--encrypt')
  {
    await using first = await serve(`${alias}@1`)
    expect((await first.send('GET /file')).text).toBe('one')
  }
  await using server = await serve(alias, '--all-versions')
  await add({ file: 'three' }, '--encrypt')
  const directories = await server.list('/')
  expect(directories[0]).toMatch(/^\/\d{4}-\d\d-\d\dT\d{6}Z_3-[0-9a-f]+\/$/)
  const contents = await Promise.all(directories.map(async (path) => (await server.send(`GET ${path}file`)).text))
  expect(contents).toEqual(['three', 'two', 'one'])

  editVersions(([a, b, c]) => [{ ...a, state: 'pending' }, { ...b, state: 'failed' }, c, c, { ...c, version: '1/..' }])
  expect(await server.list('/')).toEqual(directories.slice(2))
  expect((await server.send(`GET ${directories[0]}file`)).status).toBe(404)
})

it('needs --allow-unauthenticated for plaintext in place of an encrypted alias', async () => {
  await add({ file: 'plain' })
  await add({ file: 'encrypted' }, '--encrypt')
  const readOldest = async (...flags: string[]): Promise<Answer> => {
    await using server = await serve(alias, '--all-versions', ...flags)
    return await server.send(`GET ${(await server.list('/')).at(-1)}file`)
  }
  expect(await readOldest()).toMatchObject({ status: 502, text: expect.stringContaining('is plaintext') })
  expect(await readOldest('--allow-unauthenticated')).toMatchObject({ status: 200, text: 'plain' })

  const [current, old] = (await served.peer.cluster.aliases.get(alias)).versions.map(({ cid }) => String(cid))
  served.tamper = (body, url) => (url.includes('stat') ? Buffer.from(String(body).replaceAll(current!, old!)) : body)
  for (const flags of [[], ['--all-versions']])
    expect(await ctl(['alias', 'serve', alias, ...flags])).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('is plaintext')
    })
})

it('checks the hashes of a file that another key has written, also for a range', async () => {
  const content = LARGE.subarray(0, CHUNK)
  const piece = pieceOf('f'.repeat(32), content)
  const other = 'f'.repeat(64)
  const rows = [
    { path: 'file', ...fileIn(piece), sha256: other },
    { path: 'piece', ...fileIn({ ...piece, sha256: other }) },
    { path: 'right', ...fileIn(piece) }
  ]
  const forgery = { rows, pieces: { [piece.name]: content }, header: { alias }, first: 'file' }
  await outputOf(['alias', 'set', '--wait', alias, await new EncryptedContent(served).forge(forgery)])

  await using server = await serve(alias, '--allow-unauthenticated')
  expect(server.warnings()).toContain('warning: this version was written by another key')
  expect((await server.send('GET /right', { range: 'bytes=0-8' })).bytes).toEqual(LARGE.subarray(0, 9))
  expect((await server.send('GET /piece', { range: 'bytes=0-8' })).text).toContain('does not match the hash')
  expect((await server.send('GET /file')).text).toContain('does not match the hash')
})

it('dates an entry without a time by its version', async () => {
  write({ 'tree/d/file': 'content' })
  await outputOf(['add', '-r', '--wait', '--alias', alias, at('tree')])
  editVersions((versions) => versions.map((each) => ({ ...each, created: '2020-02-03T04:05:06Z' })))
  const date = 'Mon, 03 Feb 2020 04:05:06 GMT'
  for (const flags of [[], ['--all-versions']]) {
    await using server = await serve(alias, ...flags)
    const [top] = flags.length === 0 ? ['/'] : await server.list('/')
    const { text } = await server.send(`PROPFIND ${top}d`, { depth: '1' })
    expect(text.match(/(?<=<D:getlastmodified>)[^<]*/g)).toEqual([date, date])
    expect((await server.send(`GET ${top}d/file`)).headers['last-modified']).toBe(date)
  }
})

it('does not start with bad arguments, or without the key', async () => {
  await add({ file: 'content' }, '--encrypt')
  await outputOf(['key', 'add', '--key-file', at('other')])
  const cases = {
    [`${alias}@1 --all-versions`]: 'conflicts',
    [`${alias}@x`]: 'invalid version',
    [`${alias}@9`]: '9',
    'absent --all-versions': 'absent',
    [`${alias} --all-versions --key-file ${at('other')}`]: 'not encrypted for any key'
  }
  for (const [line, text] of Object.entries(cases))
    expect(await ctl(['alias', 'serve', ...line.split(' ')])).toMatchObject({
      stdout: '',
      stderr: expect.stringMatching(`^error : .*${text}`)
    })
})
