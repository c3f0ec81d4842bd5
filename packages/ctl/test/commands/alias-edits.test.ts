/** Edits of one path, with a peer that can be dishonest. */
import { randomBytes, randomUUID } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import type { AliasVersion } from '@ipfs-cluster/api'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { PAGE_LIMITS } from '../../../snapshots/src/format/boundaries.ts'
import { EncryptedContent } from '../encrypted-content.ts'
import { ServedContent } from '../served-content.ts'
import * as fc from 'fast-check'

const served = new ServedContent()
const { at, ctl, outputOf } = served

const SIZE = 300_000
const KEY_FILE = '.config/ipfs-cluster-ctl/key.txt'

/** The content of each file, and null for each directory. */
type Tree = Record<string, string | null>

let alias = ''
let publicKey = ''

beforeEach(async () => {
  alias = `a${randomUUID()}`
  publicKey = await outputOf(['key', 'add'])
})
afterEach(() => void jest.restoreAllMocks())

/** In a line, `NAME` is the alias, and `~` the home directory. */
const words = (line: string): string[] => line.replaceAll('NAME', alias).replaceAll('~', served.home).split(' ')
const run = (line: string, env = {}, stdin = ''): ReturnType<typeof ctl> => ctl(words(line), env, stdin)
const succeed = (line: string, env = {}, stdin = ''): Promise<string> => outputOf(words(line), env, stdin)
const outcome = (status: number, text: string): object => ({ status, stderr: expect.stringContaining(text) })
const versions = async (): Promise<AliasVersion[]> => (await served.peer.cluster.aliases.get(alias)).versions
/** Another machine with the same key. */
const machine = (name: string): Record<string, string> => ({ HOME: at(name), CLUSTER_KEY_FILE: at(KEY_FILE) })

function write(directory: string, tree: Tree): void {
  rmSync(at(directory), { recursive: true, force: true })
  mkdirSync(at(directory))
  for (const [name, content] of Object.entries(tree)) {
    const path = at(`${directory}/${name}`)
    mkdirSync(content === null ? path : dirname(path), { recursive: true })
    if (content !== null) writeFileSync(path, content)
  }
}

/** Downloads the alias to `out`. */
async function restore(env = machine('reader'), flags = ''): Promise<Tree> {
  rmSync(at('out'), { recursive: true, force: true })
  await succeed(`get${flags} -o ~/out @NAME`, env)
  const read = (path: string): string | null => (statSync(path).isFile() ? readFileSync(path, 'utf8') : null)
  const names = readdirSync(at('out'), { recursive: true, encoding: 'utf8' })
  return Object.fromEntries(names.map((name) => [name, read(at(`out/${name}`))]))
}

async function newestIndex(): ReturnType<EncryptedContent['index']> {
  return new EncryptedContent(served).index(String((await versions())[0]?.cid))
}

describe.each(['', ' --encrypt'])('an alias with "%s"', (flag) => {
  const upload = `add --archive -Q --wait --alias NAME${flag} ~/tree`

  it('gets a file, standard input and a directory with its dot files, and moves and removes paths', async () => {
    write('tree', { '.hidden': 'dot', 'd/empty': '', 'd/e': null })
    await succeed(`alias put${flag} NAME/x/y/file ~/tree/.hidden`)
    await succeed('alias put @NAME/stream -', machine('other'), 'piped')
    await succeed('alias put NAME/tree ~/tree/')
    await succeed('alias mv NAME/tree/d @NAME/x/moved')
    expect(await succeed('alias rm --wait NAME/x/y')).toMatch(/ 5-\w+ /)
    expect(await restore()).toEqual({
      stream: 'piped',
      tree: null,
      'tree/.hidden': 'dot',
      x: null,
      'x/moved': null,
      'x/moved/e': null,
      'x/moved/empty': ''
    })
    expect(await succeed('alias show NAME')).toMatch(/ 5-\w+ +current edit /)
  })

  it('gets no version from bad input', async () => {
    write('tree', { a: 'a', 'd/b': 'b' })
    symlinkSync('d', at('tree/link'))
    const root = await succeed(upload)
    for (const [line, status, text] of [
      ['put NAME/d/../x ~/tree/a', 1, '".."'],
      ['mv NAME/a ../a', 1, '".."'],
      ['rm --force NAME/', 1, 'the path is empty'],
      ['rm --force @NAME//', 1, 'the path is empty'],
      ['rm NAME/d/', 1, 'an empty name'],
      ['rm NAME//a', 1, 'an empty name'],
      ['rm missing/a', 2, 'alias'],
      ['put NAME/a -', 4, 'standard input is empty'],
      [`put NAME/${'é'.repeat(128)} ~/tree/a`, 1, 'more than 255 bytes'],
      ['rm --force NAME/.', 1, '"."'],
      ['rm --force --wait NAME', 1, 'needs a path'],
      ['rm NAME@1/a', 1, 'Omit @VERSION'],
      ['put NAME/x/ ~/tree/a', 1, 'ends with a slash'],
      ['put NAME/x', 1, 'either a source or --cid'],
      ['put NAME/x ~/missing', 1, 'no such file'],
      ['put NAME/x ~/tree/link', 1, 'symbolic link'],
      ['mv NAME/a NAME/b', 1, 'Omit that name'],
      ['put NAME/a/x/y ~/tree/a', 2, '"a" is a file, not a directory'],
      ['put NAME/link/x ~/tree/a', 2, '"link" is a symlink, not a directory'],
      ['mv NAME/a link/x', 2, 'not a directory'],
      ['put NAME/d ~/tree/a', 2, 'cannot replace the directory'],
      ['put NAME/a ~/tree/d', 2, 'cannot replace the file'],
      ['mv NAME/a d/b', 2, '"d/b" exists'],
      ['mv NAME/d d/e', 2, 'into itself'],
      ['rm NAME/d/x', 2, 'does not exist'],
      ['rm --if bafkqaalb NAME/a', 2, 'expects bafkqaalb']
    ] as const)
      expect({ line, ...(await run(`alias ${line}`)) }).toMatchObject({ line, ...outcome(status, text) })
    // Even root cannot read such long paths.
    const half = Array.from({ length: 12 }, () => 'x'.repeat(200)).join('/')
    for (const top of ['tree/d', 'lower']) mkdirSync(at(`${top}/${half}`), { recursive: true })
    renameSync(at('lower'), at(`tree/d/${half}/lower`))
    const unreadable = await run('alias put NAME/d ~/tree/d')
    renameSync(at(`tree/d/${half}/lower`), at('lower'))
    expect(unreadable).toMatchObject(outcome(4, 'cannot read 1 path'))
    expect(await versions()).toHaveLength(1)
    await succeed(`alias rm --if ${root} NAME/a`)
  })

  it('refuses a whole upload until the edited version was downloaded as a whole', async () => {
    write('tree', { a: 'a' })
    await succeed(upload)
    await succeed('alias put --wait NAME/b ~/tree/a')
    for (const partial of ['get -o - @NAME/b', 'get --no-decrypt -o ~/raw @NAME', 'get -o ~/elsewhere @NAME'])
      await succeed(partial)
    const refusal = { status: 2, stderr: expect.stringContaining('has edited a path') }
    expect(await run(upload)).toMatchObject(refusal)
    await succeed('get -o ~/tree @NAME')
    await succeed(upload)
    await succeed('alias rm --wait NAME/b')
    expect(await run('get -o ~/tree @NAME')).toMatchObject(outcome(0, 'removed from the alias: b'))
    expect(await run(upload)).toMatchObject(outcome(2, `has removed: ${at('tree/b')}`))
    await succeed(`${upload} --force`)
  })

  it('refuses a stale upload after an edit, whichever version has followed it', async () => {
    write('tree', { a: 'a' })
    await succeed(upload)
    await succeed('alias put --wait NAME/b ~/tree/a', machine('other'))
    await succeed('get -o ~/second @NAME', machine('other'))
    writeFileSync(at('second/c'), 'c')
    await succeed(upload.replace('~/tree', '~/second'), machine('other'))
    expect(await run(upload)).toMatchObject({ status: 2, stderr: expect.stringContaining('has edited a path') })
  })

  it('loses no concurrent edit', async () => {
    const pathsOf = (client: string): string[] => [0, 1, 2].map((i) => `${client}${i}`)
    await Promise.all(
      ['a', 'b', 'c'].map(async (client) => {
        for (const path of pathsOf(client))
          await succeed(`alias put${flag} --wait NAME/${path} -`, machine(client), path)
      })
    )
    expect(await restore()).toEqual(Object.fromEntries(['a', 'b', 'c'].flatMap(pathsOf).map((path) => [path, path])))
  })
})

it('links a CID into a plain alias, and sends the modes and times that the alias stores', async () => {
  write('tree', { a: 'a' })
  await succeed('add --archive --alias NAME ~/tree')
  writeFileSync(at('private'), 'text', { mode: 0o600 })
  await succeed('alias put NAME/private ~/private')
  await succeed('alias put --wait NAME/linked --cid bafkqaalb')
  expect(await restore()).toEqual({ a: 'a', private: 'text', linked: 'a' })
  expect(await succeed('ls @NAME/private')).toMatch(/-rw------- .* 20\d\d-/)
  expect(await run(`alias put --to ${publicKey} NAME/b ~/private`)).toMatchObject(outcome(1, 'needs --encrypt'))
})

describe('an encrypted alias', () => {
  const job = 'add --archive --encrypt -Q --wait --alias NAME'

  it('stays incremental after edits, and keeps its import options', async () => {
    const options = '--cid-version 1 --chunker size-100000'
    const text = (): string => randomBytes(SIZE / 2).toString('hex')
    write('tree', { 'd/a': text(), b: text() })
    await succeed(`${job} ${options} ~/tree`)
    writeFileSync(at('new'), text())
    await succeed('alias put NAME/new ~/new', machine('other'))
    await succeed('alias mv --wait NAME/d moved', machine('other'))
    expect(served.traffic.up + served.traffic.down).toBeLessThan(0.1 * SIZE)
    expect(JSON.stringify(await served.peer.root.rest(`GET /aliases/${alias}`))).not.toContain('moved')
    const edited = await restore({})
    expect(await run(`${job} ${options} ~/out`)).toMatchObject({ status: 0, stderr: '' })
    expect(served.traffic.up).toBeLessThan(0.1 * SIZE)
    await served.peer.root.rest('POST /ipfs/gc')
    expect(await restore()).toEqual(edited)
  })

  it('is created with the import options of add', async () => {
    await succeed('alias put --encrypt --wait NAME/a -', {}, 'x'.repeat(SIZE))
    await restore({})
    await succeed(`${job} ~/out`)
    expect(served.traffic.up).toBeLessThan(0.1 * SIZE)
  })

  it('is the default of a user who must encrypt, and links no CID', async () => {
    const { token: CLUSTER_TOKEN } = await served.peer.user({ encrypt: true })
    await succeed('alias put --wait NAME/a -', { CLUSTER_TOKEN }, 'secret')
    expect(await succeed('get -o - @NAME/a', { CLUSTER_TOKEN })).toBe('secret')
    expect(await run('alias put NAME/b --cid bafkqaalb', { CLUSTER_TOKEN })).toMatchObject(outcome(1, 'cannot link'))
  })

  it('sends no path or plaintext when the peer has a plain version', async () => {
    write('tree', { a: 'a' })
    await succeed(`${job} ~/tree`)
    await served.peer.root.rest(`PATCH /aliases/${alias}`, { encrypt: false })
    await succeed('add -r --wait --alias NAME ~/tree', { HOME: at('administrator') })
    for (const [line, env] of [
      ['put --force NAME/secret ~/tree/a', {}],
      ['rm NAME/secret', {}],
      ['put --encrypt NAME/secret ~/tree/a', machine('new')]
    ] as const) {
      expect(await run(`alias ${line}`, env)).toMatchObject(outcome(1, 'is plaintext'))
      expect(served.traffic.up).toBe(0)
    }
  })

  it('is edited after a rollback or a removal only with --force', async () => {
    for (const path of ['a', 'b']) await succeed(`alias put --encrypt --wait NAME/${path} -`, {}, path)
    for (const [change, counter] of [
      ['rollback --wait', 3],
      ['rm --force', 4]
    ] as const) {
      await succeed(`alias ${change} NAME`)
      expect(await run('alias put NAME/c -', {}, 'c')).toMatchObject(outcome(1, 'returned to an older version'))
      await succeed('alias put --force NAME/c -', {}, 'c')
      expect(await newestIndex()).toMatchObject({ isAuthentic: true, index: { counter } })
    }
  })

  it('is not edited if another key has written it', async () => {
    write('tree', { a: 'a' })
    const foreign = { HOME: at('foreign') }
    const other = await succeed('key add', foreign)
    await succeed(`${job} --to ${publicKey} ~/tree`, foreign)
    for (const line of [`put --force --to ${other} NAME/b ~/tree/a`, 'mv NAME/a b', 'rm NAME/a'])
      expect(await run(`alias ${line}`)).toMatchObject(outcome(1, 'share one key file'))
    expect(await restore(foreign)).toEqual({ a: 'a' })
  })

  it('is not edited if it was written for another alias, and gets no further recipient', async () => {
    write('tree', { a: 'a' })
    const root = await succeed(`${job} ~/tree`)
    const other = await succeed('key add', { HOME: at('foreign') })
    expect(await run(`alias rm --to ${other} NAME/a`)).toMatchObject(outcome(1, `would add ${other}`))
    alias = `b${randomUUID()}`
    await succeed(`alias set --wait NAME ${root}`)
    expect(await run('alias rm --force NAME/a')).toMatchObject(outcome(1, 'was written for another alias'))
  })

  const path = fc
    .array(fc.constantFrom('a', 'b', 'a b', 'é'), { minLength: 1, maxLength: 3 })
    .map((names) => names.join('/'))
  /** Has pieces of its own, which can span pages. */
  const LARGE = 'large'.repeat(900_000)
  /** No file has the name of a directory. */
  const tree = fc
    .array(fc.tuple(path, fc.constantFrom('', 'same', 'other', LARGE)), { minLength: 3, maxLength: 8 })
    .map((files): Tree => Object.fromEntries(files.map(([name, content]) => [`${name}.txt`, content])))
  /** A number selects a path that exists. */
  const target = fc.oneof(path, fc.nat())
  const edit = fc.oneof(
    fc.record({ action: fc.constant('put'), to: target, content: fc.oneof(fc.string(), tree) }),
    fc.record({ action: fc.constant('mv'), from: fc.nat(), to: path }),
    fc.record({ action: fc.constant('rm'), from: fc.nat() })
  )

  it('has the files of a model after random edits, and the pages of a whole upload', async () => {
    jest.replaceProperty(PAGE_LIMITS, 'average', 4)
    jest.replaceProperty(PAGE_LIMITS, 'rows', 3)
    const property = fc.property(tree, fc.array(edit, { minLength: 8, maxLength: 8 }), async (files, edits) => {
      alias = `a${randomUUID()}`
      write('tree', files)
      await succeed(`${job} ~/tree`)
      const model = new Model(files)
      for (const each of edits) {
        const from = 'from' in each ? model.pathAt(each.from) : ''
        const to = 'to' in each ? model.pathAt(each.to) : ''
        const content = 'content' in each ? each.content : ''
        if (typeof content !== 'string') write('source', content)
        const [isValid, ...line] = {
          put: () =>
            [model.put(to, content), `${alias}/${to}`, typeof content === 'string' ? '-' : at('source')] as const,
          mv: () => [model.move(from, to), `${alias}/${from}`, to] as const,
          rm: () => [model.remove(from), `${alias}/${from}`] as const
        }[each.action]()
        const result = await ctl(['alias', each.action, ...line], {}, typeof content === 'string' ? content : '')
        expect(result).toMatchObject(isValid ? { status: 0, stderr: '' } : { status: 2 })
      }
      await until(async () => (await versions())[0]?.state === 'current')
      const { index, isAuthentic } = await newestIndex()
      expect({ isAuthentic, files: await restore({}) }).toEqual({ isAuthentic: true, files: model.entries })
      await succeed(`${job} --force ~/out`)
      const boundariesOf = ({ pages }: typeof index): unknown[] => pages.map(({ name, first }) => [name, first])
      expect(boundariesOf(index)).toEqual(boundariesOf((await newestIndex()).index))
    })
    await fc.assert(property, { numRuns: 2, endOnFailure: true })
  }, 120_000)
})

/** Each change returns false if it is invalid. */
class Model {
  entries: Tree = {}

  constructor(files: Tree) {
    for (const [path, content] of Object.entries(files)) this.#set(path, content)
  }

  pathAt(target: string | number): string {
    const paths = Object.keys(this.entries)
    return typeof target === 'string' ? target : (paths[target % paths.length] ?? 'a')
  }

  put(path: string, content: string | Tree): boolean {
    const isDirectory = typeof content !== 'string'
    if (this.#isBelowFile(path) || (path in this.entries && (this.entries[path] === null) !== isDirectory)) return false
    this.remove(path)
    this.#set(path, isDirectory ? null : content)
    if (isDirectory) for (const [name, text] of Object.entries(content)) this.#set(`${path}/${name}`, text)
    return true
  }

  move(from: string, to: string): boolean {
    if (!(from in this.entries) || to in this.entries || isWithin(to, from) || this.#isBelowFile(to)) return false
    for (const [path, content] of Object.entries(this.entries))
      if (isWithin(path, from)) this.#set(to + path.slice(from.length), content)
    return this.remove(from)
  }

  remove(path: string): boolean {
    const exists = path in this.entries
    this.entries = Object.fromEntries(Object.entries(this.entries).filter(([each]) => !isWithin(each, path)))
    return exists
  }

  #isBelowFile(path: string): boolean {
    return Object.entries(this.entries).some(([each, content]) => content !== null && path.startsWith(`${each}/`))
  }

  #set(path: string, content: string | null): void {
    this.entries[path] = content
    if (path.includes('/')) this.#set(dirname(path), null)
  }
}

function isWithin(path: string, top: string): boolean {
  return `${path}/`.startsWith(`${top}/`)
}
