/** The nightly job and its restore, with a peer that can be dishonest. */
import { execSync } from 'node:child_process'
import { hash, randomBytes, randomUUID } from 'node:crypto'
import {
  appendFileSync,
  chmodSync,
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync
} from 'node:fs'
import { dirname } from 'node:path'
import { INDEX_NAME, parseCid } from '@ipfs-cluster/api'
import { until } from '@ipfs-cluster/testing/until'
import { beforeEach, describe, expect, it } from '@jest/globals'
import { generateIdentity, identityToRecipient } from 'age-encryption'
import { isRacy } from '../../../snapshots/src/cache/stamp.ts'
import { PAGE_NAME } from '../../../snapshots/src/format/pages.ts'
import type { Index } from '../../../snapshots/src/format/pages.ts'
import { EncryptedContent, fileIn, pieceOf } from '../encrypted-content.ts'
import type { ForgedRow } from '../encrypted-content.ts'
import { corrupting, ServedContent } from '../served-content.ts'

const served = new ServedContent()
const { at, ctl, outputOf } = served
const encrypted = new EncryptedContent(served)

const SIZE = 300_000
const CACHE = '.cache/ipfs-cluster-ctl'

let alias = ''
let publicKey = ''

beforeEach(async () => {
  alias = `a${randomUUID()}`
  publicKey = await outputOf(['key', 'add'])
})

const job = (...flags: string[]): string[] => [
  'add',
  '--archive',
  '-Q',
  '--wait',
  '--alias',
  alias,
  ...flags,
  at('tree')
]
const outcome = (status: number, text: string): object => ({ status, stderr: expect.stringContaining(text) })

/** Writes files below `tree`, and waits until the cache can trust their times. */
async function write(files: Record<string, string | Uint8Array>): Promise<void> {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(at(`tree/${path}`)), { recursive: true })
    writeFileSync(at(`tree/${path}`), content)
  }
  const last = statSync(at(`tree/${Object.keys(files).at(-1)}`), { bigint: true })
  await until(() => !isRacy(last, Date.now()))
}

const createTree = (): Promise<void> =>
  write(Object.fromEntries(['a', 'b', 'd/c', 'd/d'].map((name) => [name, randomBytes(SIZE)])))

function contentOf(directory: string): Record<string, string> {
  const paths = readdirSync(at(directory), { recursive: true, encoding: 'utf8' }).map(
    (path) => [path, at(`${directory}/${path}`)] as const
  )
  return Object.fromEntries(
    paths.map(([path, full]) => [path, statSync(full).isFile() ? hash('sha256', readFileSync(full)) : ''])
  )
}

async function expectRestorable(): Promise<void> {
  await served.peer.root.rest('POST /ipfs/gc')
  rmSync(at('out'), { recursive: true, force: true })
  await outputOf(['get', '-o', at('out'), `@${alias}`])
  expect(contentOf('out')).toEqual(contentOf('tree'))
}

const bytesOf = (path: string): Promise<Uint8Array> => encrypted.ciphertext(path)
const indexOf = async (root: string): Promise<Index> => (await encrypted.index(root)).index

describe.each([[[]], [['--encrypt']]])('a job with %j', (flags) => {
  it('sends only what has changed, and keeps the CID of an unchanged tree', async () => {
    await createTree()
    const first = await outputOf(job(...flags))
    expect(await ctl(job(...flags))).toEqual({ status: 0, stdout: `${first}\n`, stderr: '' })
    await write({ 'd/new': 'new' })
    renameSync(at('tree/a'), at('tree/d/moved'))
    rmSync(at('tree/b'))
    await write({ 'd/c': randomBytes(SIZE), filler: Buffer.alloc(SIZE) })
    const dryRun = await ctl(job(...flags, '--dry-run'))
    expect(dryRun.stdout.match(/tree\S+/g)?.sort()).toEqual(['tree/d/c', 'tree/d/new', 'tree/filler'])
    expect((await served.peer.cluster.aliases.get(alias)).versions).toHaveLength(1)
    await outputOf(job(...flags))
    expect(served.traffic.up).toBeLessThan(2.2 * SIZE)
    await expectRestorable()
    expect((await outputOf(['alias', 'diff', alias])).split('\n').sort()).toEqual([
      '+ d/moved',
      '+ d/new',
      '+ filler',
      '- a',
      '- b',
      'M d/c'
    ])
  })

  it('saves a file that was rewritten with the same size and time', async () => {
    await createTree()
    utimesSync(at('tree/a'), 1000, 1000)
    await write({ last: 'x' })
    await outputOf(job(...flags))
    writeFileSync(at('tree/a'), randomBytes(SIZE))
    utimesSync(at('tree/a'), 1000, 1000)
    await outputOf(job(...flags))
    await expectRestorable()
  })

  it.each<[string, (file: string) => void]>([
    ['missing', (file) => rmSync(dirname(dirname(dirname(file))) + '/.cache', { recursive: true })],
    ['not a database', (file) => writeFileSync(file, randomBytes(9000))],
    ['open to other accounts', (file) => chmodSync(dirname(file), 0o755)],
    ['unusable', (file) => (rmSync(dirname(file), { recursive: true }), writeFileSync(dirname(file), ''))]
  ])('needs only the key if the cache is %s', async (state, damage) => {
    await createTree()
    const first = await outputOf(job(...flags))
    const [file = ''] = readdirSync(at(CACHE)).map((name) => at(`${CACHE}/${name}`))
    expect(statSync(file).mode & 0o077).toBe(0)
    damage(file)
    rmSync(at('.config/ipfs-cluster-ctl/aliases.json'), { force: true })
    const stderr = state === 'missing' ? '' : expect.stringMatching(/^warning: cannot use the cache in .*\n$/)
    expect(await ctl(job(...flags))).toEqual({ status: 0, stdout: `${first}\n`, stderr })
    expect(served.traffic.up).toBeLessThan(0.01 * 4 * SIZE)
  })

  it('trusts no row of the cache that has changed', async () => {
    await createTree()
    await outputOf(job(...flags))
    const [file = ''] = readdirSync(at(CACHE)).map((name) => at(`${CACHE}/${name}`))
    writeFileSync(
      file,
      readFileSync(file, 'latin1').replaceAll('tree/a', 'tree/x').replaceAll(' 300', ' 301'),
      'latin1'
    )
    await outputOf(job(...flags))
    await expectRestorable()
  })

  it('sends a file again whose block the cluster has lost', async () => {
    await createTree()
    const first = await outputOf(job(...flags))
    const refs = (await served.peer.root.proxy(`refs?recursive=true&arg=${first}`)).lines.map(
      ({ Ref }) => Ref as string
    )
    const sizes = await Promise.all(
      refs.map(async (cid) => (await served.peer.root.proxy(`block/stat?arg=${cid}`)).lines[0].Size)
    )
    // The content decides the sizes of the chunks.
    const lost = parseCid(refs[sizes.indexOf(Math.max(...(sizes as number[])))]!)
    const node = `http://127.0.0.1:${served.peer.node.apiMultiaddr.split('/')[4]}/api/v0`
    await fetch(`${node}/pin/rm?arg=${first}`, { method: 'POST' })
    await fetch(`${node}/block/rm?arg=${lost.toString()}`, { method: 'POST' })
    await write({ note: 'note' })
    expect(await ctl(job(...flags))).toMatchObject(outcome(0, 'the affected files are sent again'))
    expect(served.traffic.up).toBeLessThan(1.2 * SIZE)
    await expectRestorable()
  })

  it('is restored with --archive over files whose metadata has changed, but not through a hard link', async () => {
    await write({ a: 'a', b: 'b' })
    for (const name of ['a', 'b']) chmodSync(at(`tree/${name}`), 0o640)
    await outputOf(job(...flags))
    await outputOf(['get', '-o', at('out'), `@${alias}`])
    linkSync(at('out/b'), at('outside'))
    for (const name of ['a', 'b']) chmodSync(at(`out/${name}`), 0o666)
    await outputOf(['get', '-o', at('out'), `@${alias}`])
    await outputOf(['get', '--archive', '-o', at('out'), `@${alias}`])
    expect(['out/a', 'out/b', 'outside'].map((path) => statSync(at(path)).mode & 0o777)).toEqual([0o640, 0o640, 0o666])
  })

  it('restores a file that is named like the partial file of another one', async () => {
    await write({ [`ipfs-cluster-${hash('sha256', 'z').slice(0, 16)}.part`]: 'mine', z: 'z' })
    await outputOf(job(...flags))
    await expectRestorable()
  })

  it('can run twice at once with one cache', async () => {
    await createTree()
    await Promise.all([outputOf(job(...flags)), outputOf(job(...flags))])
    appendFileSync(at('tree/a'), 'more')
    await outputOf(job(...flags))
    await expectRestorable()
  })

  it('reads standard input, and refuses empty input unless it is forced', async () => {
    const add = (...words: string[]): string[] => ['add', '--wait', '--alias', alias, ...flags, ...words]
    await outputOf(add('-'), {}, 'dump')
    await write({ 'empty/x.tmp': 'x', nothing: '' })
    symlinkSync('empty/x.tmp', at('tree/link'))
    execSync(`mkdir ${at('tree/special')}; mkfifo ${at('tree/special/pipe')}`)
    for (const words of [
      ['-'],
      [at('tree/nothing')],
      [at('tree/link')],
      ['--archive', at('tree/special')],
      ['--archive', '--ignore', '*.tmp', at('tree/empty')]
    ])
      expect(await ctl(add(...words))).toMatchObject(outcome(4, 'the alias is unchanged'))
    expect(await outputOf(['get', '-o', '-', `@${alias}`])).toBe('dump')
    await outputOf(add('--force', '-'))
    expect(await outputOf(['get', '-o', '-', `@${alias}`])).toBe('')
  })
})

describe('an encrypted alias', () => {
  it('is incremental with a deploy token and only a public key, and says when it is not', async () => {
    await createTree()
    const { token: CLUSTER_TOKEN } = await served.peer.user({}, { scope: 'deploy' })
    const run = (): ReturnType<typeof ctl> =>
      ctl(job('--encrypt', '--to', publicKey), { CLUSTER_TOKEN, HOME: at('job') })
    await run()
    await write({ note: 'note' })
    expect((await run()).status).toBe(0)
    expect(served.traffic.up).toBeLessThan(0.1 * SIZE)
    rmSync(at('job'), { recursive: true })
    expect(await run()).toMatchObject(outcome(0, 'uploading all files again'))
  })

  it('stays encrypted when the peer has a plain version, which is read only with an override', async () => {
    await write({ a: 'secret' })
    await outputOf(job('--encrypt'))
    await served.peer.root.rest(`PATCH /aliases/${alias}`, { encrypt: false })
    await outputOf(job(), { HOME: at('administrator') })
    for (const command of [['ls'], ['get', '-o', at('out')]]) {
      expect(await ctl([...command, `@${alias}`])).toMatchObject(outcome(1, 'is plaintext'))
      expect(await ctl([...command, '--allow-unauthenticated', `@${alias}`])).toMatchObject(outcome(0, 'is plaintext'))
    }
    expect(await ctl(job())).toMatchObject(outcome(1, 'is plaintext'))
    expect((await indexOf(await outputOf(job('--force')))).counter).toBe(1)
  })

  it('warns of an older version, and is edited only with --force', async () => {
    for (const content of ['old', 'new']) {
      await write({ a: content })
      await outputOf(job('--encrypt'))
    }
    await served.peer.root.rest(`POST /aliases/${alias}/rollback`, {})
    await until(async () => (await outputOf(['get', '-o', '-', `@${alias}/a`])) === 'old')
    expect(await ctl(['ls', `@${alias}`])).toMatchObject(outcome(0, 'is older than'))
    expect(await ctl(['ls', `@${alias}@1`])).toMatchObject({ stderr: '' })
    await write({ a: 'edited' })
    expect(await ctl(job('--encrypt'))).toMatchObject(outcome(1, 'returned to an older version'))
    expect((await indexOf(await outputOf(job('--encrypt', '--force')))).counter).toBe(3)
  })

  it('is the only way to have a file decrypted through an alias', async () => {
    await write({ secret: 'private' })
    const cid = await outputOf(['add', '--encrypt', '-Q', at('tree/secret')])
    await outputOf(['alias', 'put', '--wait', '--cid', cid, `${alias}/notes.txt`])
    for (const flags of [[], ['--allow-unauthenticated']])
      expect(await ctl(['get', ...flags, '-o', '-', `@${alias}/notes.txt`])).toMatchObject({
        ...outcome(1, 'age file'),
        stdout: ''
      })
    expect(await outputOf(['get', '--no-decrypt', '-o', '-', `@${alias}/notes.txt`])).toMatch(/^age-encryption/)
    expect(await outputOf(['get', '-o', '-', cid])).toBe('private')
  })

  it('tells the peer only a rounded size', async () => {
    const hints = new Set<string | null>()
    for (const size of [2_000_003, 2_034_570]) {
      await write({ a: 'a'.repeat(size) })
      await outputOf(job('--encrypt'))
      const url = served.traffic.requests.find((each) => each.includes('size-hint='))
      hints.add(new URLSearchParams(url).get('size-hint'))
    }
    expect([...hints]).toEqual(['1835008'])
  })

  it('has an index whose size does not depend on how well the text compresses', async () => {
    const sizes = new Set<number>()
    for (const name of ['a'.repeat(64), randomBytes(32).toString('hex'), 'b']) {
      rmSync(at('tree'), { recursive: true, force: true })
      await write({ [name]: 'a' })
      sizes.add((await encrypted.ciphertext(`${await outputOf(job('--encrypt'))}/${INDEX_NAME}`)).length)
    }
    expect(sizes.size).toBe(1)
  })

  it('is never saved as ciphertext, whichever request for blocks is cut short', async () => {
    await write({ a: 'a' })
    const root = await outputOf(job('--encrypt'))
    for (let failing = 0, count = Infinity; failing < count; failing++) {
      count = 0
      served.tamper = (body, url) => (url.includes('format=car') && count++ === failing ? body.subarray(0, 9) : body)
      const { status, stderr } = await ctl(['get', '--encrypt', '-o', at(`out${failing}`), root])
      const names = existsSync(at(`out${failing}`)) ? readdirSync(at(`out${failing}`)) : []
      expect(names).toEqual(status === 0 ? ['a'] : names.filter((name) => name === 'a'))
      expect(stderr).not.toContain('not encrypted')
    }
  })

  it('takes no recipient from a version of another alias', async () => {
    await write({ a: 'a' })
    const other = await identityToRecipient(await generateIdentity())
    const shared = await outputOf(job('--encrypt', '--to', other))
    alias = `b${randomUUID()}`
    await outputOf(['alias', 'set', '--wait', alias, shared])
    expect(await ctl(['ls', `@${alias}`])).toMatchObject(outcome(1, 'was written for another alias'))
    expect(await ctl(job('--encrypt'))).toMatchObject(outcome(1, 'was written for another alias'))
    expect((await indexOf(await outputOf(job('--encrypt', '--force')))).recipients).toHaveLength(1)
  })

  it('links no object of a forged version that has guessed a file', async () => {
    await write({ a: 'door code: 7' })
    const genuine = await indexOf(await outputOf(job('--encrypt')))
    const piece = pieceOf('7'.repeat(32), 'door code: 7')
    const rows = [{ path: 'a', ...fileIn(piece) }]
    const forged = await encrypted.forge({
      rows,
      pieces: { [piece.name]: 'garbage' },
      header: { ...genuine, counter: 99 }
    })
    await outputOf(['alias', 'set', '--wait', alias, forged])
    const accepted = await ctl(['get', '--allow-unauthenticated', '-o', at('copy'), `@${alias}`])
    expect(accepted).toMatchObject(outcome(5, 'written by another key'))
    for (const cache of ['kept', 'lost']) {
      if (cache === 'lost') rmSync(at(CACHE), { recursive: true })
      const root = await outputOf(job('--encrypt', '--force'))
      const [page] = (await indexOf(root)).pages
      expect(Buffer.from(await bytesOf(`${root}/${page?.name}`)).toString()).not.toContain(piece.name)
      await expectRestorable()
      await outputOf(['alias', 'set', '--wait', alias, forged])
    }
  })

  it('links no object of another writer, even for a file that get has restored', async () => {
    await createTree()
    const other = await outputOf(['key', 'add'], { HOME: at('other') })
    await outputOf(job('--encrypt', '--to', publicKey), { HOME: at('other') })
    renameSync(at('tree'), at('theirs'))
    await outputOf(['get', '--allow-unauthenticated', '-o', at('tree'), `@${alias}`])
    renameSync(at('tree/a'), at('tree/copy'))
    await outputOf(job('--encrypt', '--to', other))
    expect(Math.round(served.traffic.up / SIZE)).toBe(4)
    await expectRestorable()
  })
})

describe('an encrypted directory', () => {
  /** Directories need no encryption of their own, so they fill several pages quickly. */
  async function addPages(): Promise<{ root: string; index: Index; names: string[] }> {
    const names = Array.from({ length: 4100 }, (_, i) => `d${String(i).padStart(4, '0')}`)
    for (const name of names) mkdirSync(at(`tree/${name}`), { recursive: true })
    await write({ 'd0000/first': 'first', 'd4099/last': 'last' })
    const root = await outputOf(job('--encrypt'))
    return { root, index: await indexOf(root), names }
  }

  it('is read and changed one page at a time, and loses only the entries of a damaged page', async () => {
    const { root, index, names } = await addPages()
    expect(await outputOf(['get', '-o', '-', `@${alias}/d4099/last`])).toBe('last')
    expect(served.traffic.requests.filter((url) => url.includes('scope=listing'))).toHaveLength(1)
    await write({ 'd4099/last': 'changed' })
    const { pages } = await indexOf(await outputOf(job('--encrypt')))
    expect(pages.filter(({ cid }, i) => !cid.equals(index.pages[i]?.cid))).toHaveLength(1)

    const [{ name, first }, { first: next }] = index.pages as [Index['pages'][0], Index['pages'][0]]
    served.tamper = corrupting((await bytesOf(`${root}/${name}/${PAGE_NAME}`)).subarray(40, 90))
    expect(await ctl(['get', '-o', at('out'), root])).toMatchObject(
      outcome(5, `the entries from "${first.path}" up to "${next.path}"`)
    )
    expect(readdirSync(at('out'))).toEqual(['d0000', ...names.slice(names.indexOf(next.path))])
    expect(readFileSync(at('out/d0000/first'), 'utf8')).toBe('first')

    served.tamper = corrupting((await bytesOf(`${root}/${INDEX_NAME}`)).subarray(40, 90))
    expect(await ctl(['get', '-o', at('out'), root])).toMatchObject(outcome(5, `failed: ${INDEX_NAME}`))
    expect(readdirSync(at('out'))).toEqual(names)
  })

  it('refuses a file from a version whose index is withheld', async () => {
    await write({ a: 'a' })
    served.tamper = corrupting((await bytesOf(`${await outputOf(job('--encrypt'))}/${INDEX_NAME}`)).subarray(40, 90))
    expect(await ctl(['get', '-o', '-', `@${alias}/a`])).toMatchObject(outcome(1, 'its writer is unknown'))
  })

  it('refuses pages that have changed places', async () => {
    const { root, index } = await addPages()
    const [a, b] = index.pages.map(({ name }) => at(`copy/${name}`)) as [string, string]
    await outputOf(['get', '--no-decrypt', '-o', at('copy'), root])
    for (const [from, to] of [
      [a, `${a}x`],
      [b, a],
      [`${a}x`, b]
    ] as const)
      renameSync(from, to)
    const swapped = await outputOf(['add', '-r', '-Q', at('copy')])
    expect(await ctl(['get', '-o', at('out'), swapped])).toMatchObject(outcome(5, '2 paths failed'))
  })

  const PIECE = pieceOf('a'.repeat(32), 'text')
  const link = (target: string): ForgedRow => ({ type: 'symlink', path: 'a', target })
  const file = { path: 'a', ...fileIn(PIECE) }
  const part = (offset: number): ForgedRow => ({ type: 'part', path: 'a', piece: PIECE, offset })
  const large = (text: string): ForgedRow => ({ path: 'a', size: text.length, sha256: hash('sha256', text) })

  it.each<[string, ForgedRow[], string]>([
    ['invalid file name', [{ path: 'a' }, { path: '../escaped' }], 'text'],
    ['invalid file name', [{ path: 'a' }, { path: '/escaped' }], 'text'],
    ['a different file exists', [link('..'), { path: 'a/escaped' }], 'text'],
    ['not in order', [link('../escaped'), { path: 'a' }], 'text'],
    ['other paths than the index', [{ path: 'b' }], 'text'],
    ['line 2 of the page', [{ ...file, piece: { ...PIECE, name: '../other' } }], 'text'],
    ['line 2 of the page', [{ ...file, offset: 1 }], 'text'],
    ['line 2 of the page', [{ ...file, piece: { ...PIECE, size: 3 << 20 } }], 'text'],
    ['a piece does not match', [file], 'next'],
    ['a piece does not match', [file], 'tex'],
    // Otherwise, a forger could guess a secret piece one byte at a time.
    ['a piece does not match', [{ ...file, size: 1, sha256: hash('sha256', 't') }], 'top!'],
    ['expands beyond 4 bytes', [file], 'text and more'],
    ['the file does not match', [{ ...file, sha256: hash('sha256', 'next') }], 'text'],
    ['the file does not match', [part(0), part(4), large('textnext')], 'text'],
    ['do not add up', [part(0), part(8), large('texttexttext')], 'text'],
    ['do not add up', [part(0), part(2), large('tetext')], 'text'],
    ['do not add up', [part(0), large('texttext')], 'text']
  ])('that is forged fails with "%s", and writes nothing outside the target', async (message, rows, text) => {
    const root = await encrypted.forge({ rows, pieces: { [PIECE.name]: text } })
    expect(await ctl(['get', '-o', at('jail/out'), root])).toMatchObject(outcome(5, message))
    expect([readdirSync(at('jail')), existsSync(at('jail/out/a')) && statSync(at('jail/out/a')).isFile()]).toEqual([
      ['out'],
      false
    ])
  })
})
