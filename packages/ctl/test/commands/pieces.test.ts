/** What the pieces of an encrypted alias cost, and what they must not keep. */
import { hash, randomBytes, randomUUID } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { INDEX_NAME } from '@ipfs-cluster/api'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { isRacy } from '../../../snapshots/src/cache/stamp.ts'
import { PAGE_LIMITS } from '../../../snapshots/src/format/boundaries.ts'
import { EncryptedContent, pieceOf } from '../encrypted-content.ts'
import { corrupting, ServedContent } from '../served-content.ts'

const served = new ServedContent()
const { at } = served
const encrypted = new EncryptedContent(served)

const MIB = 1 << 20
const JOB = 'add --archive --encrypt -Q --wait --alias NAME'

type Files = Record<string, string | Buffer>

let alias = ''

/** In a line, `NAME` is the alias, and `~` the home directory. */
const words = (line: string): string[] => line.replaceAll('NAME', alias).replaceAll('~', served.home).split(' ')
const run = (line: string, env = {}): ReturnType<typeof served.ctl> => served.ctl(words(line), env)
const succeed = (line: string, env = {}, stdin = ''): Promise<string> => served.outputOf(words(line), env, stdin)
const newest = async (): Promise<string> => String((await served.peer.cluster.aliases.get(alias)).versions[0]?.cid)

beforeEach(async () => {
  alias = `a${randomUUID()}`
  await succeed('key add')
})
afterEach(() => void jest.restoreAllMocks())

/** Writes files below `tree`, and waits until the cache can trust their times. */
async function write(files: Files): Promise<void> {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(at(`tree/${path}`)), { recursive: true })
    writeFileSync(at(`tree/${path}`), content)
  }
  const last = statSync(at(`tree/${Object.keys(files).at(-1)}`), { bigint: true })
  await until(() => !isRacy(last, Date.now()))
}

const smallFiles = (count: number, size = 4000): Record<string, Buffer> =>
  Object.fromEntries(Array.from({ length: count }, (_, i) => [`small/${1000 + i}`, randomBytes(size)]))

/** The files that a directory lacks or has with other bytes, and those that it has in addition. */
function differing(directory: string, files: Files): string[] {
  const found = readdirSync(at(directory), { recursive: true, encoding: 'utf8' })
  // A failed download keeps its start, so that the next one can resume.
  const paths = found.filter((path) => !path.endsWith('.part') && statSync(at(`${directory}/${path}`)).isFile())
  const isSame = (path: string): boolean =>
    paths.includes(path) && readFileSync(at(`${directory}/${path}`)).equals(Buffer.from(files[path] ?? '\0absent'))
  return [...new Set([...Object.keys(files), ...paths])].filter((path) => !isSame(path)).sort()
}

async function expectRestored(files: Files): Promise<void> {
  await served.peer.root.rest('POST /ipfs/gc')
  rmSync(at('out'), { recursive: true, force: true })
  await succeed('get -o ~/out @NAME')
  expect(differing('out', files)).toEqual([])
}

const loseObject = async (path: string): Promise<void> => {
  const ciphertext = await encrypted.ciphertext(path)
  served.tamper = corrupting(ciphertext.subarray(40, 90))
}

describe('small files', () => {
  it('share compressed pieces, which a restore requests together', async () => {
    const files = Object.fromEntries(Object.keys(smallFiles(400)).map((path) => [path, path.repeat(400)]))
    await write(files)
    await succeed(`${JOB} ~/tree`)
    expect(served.traffic.up).toBeLessThan(0.05 * 400 * 4000)
    mkdirSync(at('out/small'), { recursive: true })
    await succeed('get -o ~/out @NAME')
    const pieceRequests = served.traffic.requests.filter((url) => url.includes('entries='))
    expect(pieceRequests.length).toBeLessThanOrEqual((await encrypted.index(await newest())).index.pages.length)
    expect(differing('out', files)).toEqual([])
  })

  it.each(['with its cache', 'without it'])('cost only the pieces around a changed one, %s', async (cache) => {
    const files = smallFiles(1000)
    await write(files)
    await succeed(`${JOB} ~/tree`)
    if (cache === 'without it') rmSync(at('.cache'), { recursive: true })
    files['small/1500'] = randomBytes(4000)
    await write({ 'small/1500': files['small/1500'] })
    await succeed(`${JOB} ~/tree`)
    expect(served.traffic.up).toBeLessThan(0.7 * MIB)
    await expectRestored(files)
  })

  it.each<[string, (path: string) => Promise<unknown>]>([
    ['a whole upload', (path) => (rmSync(at(`tree/${path}`)), succeed(`${JOB} ~/tree`))],
    ['an edit', (path) => succeed(`alias rm --wait NAME/${path}`)],
    ['an edit that replaces it', (path) => succeed(`alias put --wait NAME/${path} -`, {}, 'new')]
  ])('leave no bytes in the version after %s', async (kind, remove) => {
    const { 'small/1020': secret, ...others } = smallFiles(50, 100)
    await write({ ...others, 'small/1020': secret! })
    const hasSecret = async (): Promise<boolean> =>
      (await encrypted.objects(await newest())).some((object) => object.includes(secret!))
    await succeed(`${JOB} ~/tree`)
    expect(await hasSecret()).toBe(true)
    await remove('small/1020')
    expect(await hasSecret()).toBe(false)
    await expectRestored({ ...others, ...(kind.includes('replaces') && { 'small/1020': 'new' }) })
  })

  it('are the only loss if their piece is damaged, and get lists each', async () => {
    const files = { ...smallFiles(300), large: randomBytes(MIB) }
    await write(files)
    const rows = await encrypted.rows(await succeed(`${JOB} ~/tree`))
    const { page, piece } = rows.find(({ path }) => path === 'small/1150')!
    const lost = rows.filter((row) => row.piece?.name === piece?.name).map(({ path }) => path)
    await loseObject(`${page}/${piece?.name}`)
    const { status, stderr } = await run('get -o ~/out @NAME')
    expect([status, stderr.match(/(?<=^failed: )[^:]+/gm), differing('out', files)]).toEqual([5, lost, lost])
  })

  it('get separate requests after a failure, so that the searches for lost blocks overlap', async () => {
    await write(smallFiles(40, 100_000))
    const rows = (await encrypted.rows(await succeed(`${JOB} ~/tree`))).filter(({ piece }) => piece !== undefined)
    await loseObject(`${rows[0]?.page}/${rows[0]?.piece?.name}`)
    expect((await run('get -o ~/out @NAME')).status).toBe(5)
    // The random key decides whether the files span several pages, each of which has its own requests.
    const ofPage = `below=${Buffer.from(basename(rows[0]?.page ?? '')).toString('base64url')}&entries=`
    expect(served.traffic.requests.filter((url) => url.includes(ofPage))).toHaveLength(1)
  })

  it('appear in a dry run if a deletion makes their piece change', async () => {
    await write(smallFiles(20, 10))
    const rows = await encrypted.rows(await succeed(`${JOB} ~/tree`))
    const sharing = rows.findIndex(({ offset = 0 }) => offset > 0)
    rmSync(at(`tree/${rows[sharing]?.path}`))
    expect(await succeed(`${JOB} --dry-run ~/tree`)).toContain(`tree/${rows[sharing - 1]?.path} `)
  })

  it('stay in the cache after a dry run with --no-cache', async () => {
    await write({ a: 'a', b: 'b', c: 'c', d: 'd' })
    const job = `add --archive --encrypt --wait --alias NAME --to ${await succeed('key show')}`
    const keyless = { HOME: at('job') }
    await succeed(`${job} ~/tree`, keyless)
    expect((await succeed(`${job} --dry-run --no-cache ~/tree`, keyless)).split('\n')).toHaveLength(4)
    expect((await run(`${job} ~/tree`, keyless)).stderr).not.toContain('uploading all files')
  })
})

describe('a large file', () => {
  /** Standard input is text in these tests. */
  const text = randomBytes(6 * MIB).toString('hex')
  const grown = `${text.slice(0, 3 * MIB)}inserted${text.slice(3 * MIB)}`

  it.each<[string, string, (content: string) => Promise<string>]>([
    [
      'in a directory',
      '/renamed',
      async (content) => {
        rmSync(at('tree'), { recursive: true, force: true })
        await write({ [content === text ? 'dump' : 'renamed']: content })
        return succeed(`${JOB} ~/tree`)
      }
    ],
    ['as a file', '', (content) => write({ dump: content }).then(() => succeed(`${JOB} ~/tree/dump`))],
    ['from standard input', '', (content) => succeed(`${JOB} -`, {}, content)]
  ])('costs only the pieces around an insertion, %s', async (_, path, add) => {
    await add(text)
    await add(grown)
    // Hex digits compress to half of their size, and an insertion can move the next cut.
    expect(served.traffic.up).toBeLessThan(2.2 * MIB)
    expect(await run(`get -o ~/out @NAME${path}`)).toMatchObject({ status: 0, stderr: '' })
    expect(readFileSync(at('out'), 'utf8') === grown).toBe(true)
  })

  it('adds no version for an unchanged stream, which is restored as a private file and cannot be edited', async () => {
    const root = await succeed(`${JOB} -`, {}, 'dump')
    expect(await succeed(`${JOB} -`, {}, 'dump')).toBe(root)
    await succeed('get -o ~/out @NAME')
    expect([statSync(at('out')).mode & 0o777, readFileSync(at('out'), 'utf8')]).toEqual([0o600, 'dump'])
    expect(await run('alias mv NAME/stdin other')).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('single file')
    })
    await succeed(`${JOB} -`, {}, 'later')
    expect(await succeed('alias diff NAME')).toBe('M .')
  })

  it('resumes its restore at the piece that has failed, unless another version has left other bytes', async () => {
    await write({ dump: text })
    const parts = (await encrypted.rows(await succeed(`${JOB} ~/tree/dump`))).filter(({ type }) => type === 'part')
    const { page, piece } = parts.at(-1)!
    await loseObject(`${page}/${piece?.name}`)
    expect(await run('get -o ~/out @NAME')).toMatchObject({ status: 2, stderr: expect.stringContaining('To resume') })
    served.tamper = (body) => body
    await succeed('get -o ~/out @NAME/dump')
    expect(served.traffic.down).toBeLessThan(2.2 * MIB)
    expect(readFileSync(at('out'), 'utf8') === text).toBe(true)

    const other = pieceOf('a'.repeat(32), 'x'.repeat(2 * MIB))
    const rows = [
      { type: 'part', path: 'a', piece: other, offset: 0 } as const,
      { path: 'a', size: text.length, sha256: hash('sha256', text) }
    ]
    const forged = await encrypted.forge({ rows, pieces: { [other.name]: 'x'.repeat(2 * MIB) } })
    expect((await run(`get -o ~/second ${forged}/a`)).stderr).toContain('To resume')
    expect((await run('get -o ~/second @NAME')).stderr).toContain('the resumed file does not match')
    await succeed('get -o ~/second @NAME')
    expect(readFileSync(at('second'), 'utf8') === text).toBe(true)
  })

  it('grows by at most 5% if it is incompressible, with two recipients', async () => {
    await write({ video: randomBytes(16 * MIB) })
    const other = await succeed('key add', { HOME: at('other') })
    await succeed(`${JOB} --to ${other} ~/tree`)
    const { size } = JSON.parse(await succeed('--enc json alias show NAME')).versions[0] as { size: number }
    expect(size / (16 * MIB)).toBeLessThan(1.05)
  })

  it('spans pages, which edits, a lost piece and a lost index keep apart', async () => {
    jest.replaceProperty(PAGE_LIMITS, 'rows', 3)
    const files = { a: 'a', big: text, other: grown.toUpperCase(), z: 'z' }
    await write(files)
    const root = await succeed(`${JOB} ~/tree`)
    const rows = await encrypted.rows(root)
    const parts = rows.filter(({ type, path }) => type === 'part' && path === 'big')
    expect(await succeed('ls @NAME')).toMatch(/ a\n.* big\n.* other\n.* z$/)
    expect(served.traffic.requests.filter((url) => url.includes('scope=listing')).length).toBeLessThan(5)

    for (const object of [parts[4]?.piece?.name, 'page.age']) {
      await loseObject(`${parts[4]?.page}/${object}`)
      const { status, stderr } = await run('get -o ~/out @NAME')
      expect([status, stderr.match(/(?<=^failed: )[^:]+/gm), differing('out', files)]).toEqual([5, ['big'], ['big']])
    }
    await loseObject(`${root}/${INDEX_NAME}`)
    const byAlias = await run('get --allow-unauthenticated -o ~/out @NAME')
    expect([byAlias.status, byAlias.stderr]).toEqual([1, expect.stringContaining(`only by its CID, ${root}`)])
    expect([(await run(`get -o ~/out ${root}`)).status, differing('out', files)]).toEqual([5, []])

    served.tamper = (body) => body
    await succeed('alias mv NAME/big moved/big')
    expect(served.traffic.up + served.traffic.down).toBeLessThan(0.2 * MIB)
    await succeed('alias rm --wait NAME/other')
    expect(new Set((await encrypted.rows(await newest())).map(({ path }) => path))).toEqual(
      new Set(['a', 'moved', 'z', 'moved/big'])
    )
    await expectRestored({ a: 'a', 'moved/big': text, z: 'z' })
  })
})

describe('the index', () => {
  const indexOf = async (line: string, env = {}) => (await encrypted.index(await succeed(line, env))).index

  it('keeps its history and its time, and gets another key with other recipients', async () => {
    await write({ a: 'a' })
    const first = await indexOf(`${JOB} ~/tree`)
    expect(Math.abs(first.time - Date.now() / 1000)).toBeLessThan(600)
    const machine = { HOME: at('new'), CLUSTER_KEY_FILE: at('.config/ipfs-cluster-ctl/key.txt') }
    expect(await indexOf(`${JOB} --force ~/tree`, machine)).toEqual(first)
    const shared = await indexOf(`${JOB} --to ${await succeed('key add', { HOME: at('other') })} ~/tree`)
    expect(shared).toMatchObject({ history: first.history, counter: 2, key: expect.not.stringMatching(first.key) })
  })

  it('names the owner of the alias', async () => {
    await write({ a: 'a' })
    const { token: CLUSTER_TOKEN } = await served.peer.user({})
    const { name } = JSON.parse(await succeed('--enc json whoami', { CLUSTER_TOKEN })) as { name: string }
    expect(await indexOf(`${JOB} ~/tree`, { CLUSTER_TOKEN })).toMatchObject({ alias, owner: name })
  })

  it('of another history is never a base, even if its counter is higher', async () => {
    await write({ a: 'a' })
    const first = await indexOf(`${JOB} ~/tree`)
    await succeed('alias rm --force NAME')
    const machine = { HOME: at('new'), CLUSTER_KEY_FILE: at('.config/ipfs-cluster-ctl/key.txt') }
    for (const name of ['b', 'c']) {
      renameSync(at(`tree/${readdirSync(at('tree'))[0]}`), at(`tree/${name}`))
      await succeed(`${JOB} ~/tree`, machine)
    }
    for (const line of [`${JOB} ~/tree`, 'alias rm NAME/c'])
      expect(await run(line)).toMatchObject({
        status: 1,
        stderr: expect.stringContaining('belongs to another history')
      })
    expect(await indexOf(`${JOB} --force ~/tree`)).toMatchObject({ history: first.history, counter: 2 })
    expect((await run(`${JOB} ~/tree`, machine)).stderr).toContain('ls --allow-unauthenticated')
    await succeed('get --allow-unauthenticated -o ~/tree @NAME', machine)
    expect(await indexOf(`${JOB} ~/tree`, machine)).toMatchObject({ history: first.history })
  })
})

it('gives only a new plain alias from --archive the buzhash chunker, and keeps it', async () => {
  const chunkerAfter = async (flags: string): Promise<string | undefined> => {
    await write({ a: randomUUID() })
    await succeed(`add --wait --alias NAME ${flags} ~/tree`)
    return (await served.peer.cluster.aliases.get(alias)).versions[0]?.chunker
  }
  expect([await chunkerAfter('--archive'), await chunkerAfter('--archive')]).toEqual(['buzhash', 'buzhash'])
  for (const flags of ['-r', '--archive --chunker size-262144', '--archive --profile unixfs-v0-2015']) {
    alias = `b${randomUUID()}`
    expect([await chunkerAfter(flags), await chunkerAfter('--archive')]).toEqual(['size-262144', 'size-262144'])
  }
})
