import { randomBytes, randomUUID } from 'node:crypto'
import {
  chmodSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync
} from 'node:fs'
import { dirname } from 'node:path'
import { defaultAddParams } from '@ipfs-cluster/api'
import { encodeCarHeader, encodeSectionHeader, importProfile, NodeBuilder } from '@ipfs-cluster/dag'
import { describe, expect, it } from '@jest/globals'
import { unpackTar } from 'modern-tar'
import { corrupting, ServedContent } from '../served-content.ts'

const served = new ServedContent()
const { at, bytesAt, ctl, outputOf } = served

const MIB = 1 << 20

/** The shard, of eight, in which `get` looks for the index of an encrypted directory. */
const SLOT_OF_INDEX = '3'

const read = (path: string): string => readFileSync(at(path), 'utf8')
const list = (path: string): string[] => readdirSync(at(path), { recursive: true, encoding: 'utf8' }).sort()
const get = (path: string, output: string, ...flags: string[]): ReturnType<typeof ctl> =>
  ctl(['get', ...flags, '-o', at(output), path])
const failure = (status: number, text: string): object => ({ status, stderr: expect.stringContaining(text) })

/** Creates the directory `tree`, and adds it. */
async function add(files: Record<string, string | Uint8Array>, ...flags: string[]): Promise<string> {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(at(`tree/${path}`)), { recursive: true })
    writeFileSync(bytesAt(`tree/${path}`), content)
  }
  return outputOf(['add', '--archive', '-Q', ...flags, at('tree')])
}

/** A file, a link, or the entries of a directory, whose names can repeat. */
type Forged = string | { link: string } | [name: string, Forged][]

/** Adds a DAG that no importer would build. */
async function forge(root: Forged): Promise<string> {
  const nodes = new NodeBuilder(importProfile(defaultAddParams()))
  const sections: Uint8Array[] = []
  function build(node: Forged): ReturnType<NodeBuilder['symlink']> {
    const built = Array.isArray(node)
      ? nodes.directory(node.map(([name, child]) => ({ ...build(child), name })))
      : typeof node === 'string'
        ? nodes.leaf([Buffer.from(node)], 'file')
        : nodes.symlink(Buffer.from(node.link))
    sections.push(encodeSectionHeader(built.cid.bytes, built.data.length), built.data)
    return built
  }
  writeFileSync(at('car'), Buffer.concat([encodeCarHeader([build(root).cid]), ...sections]))
  const cid = await outputOf(['add', '--format', 'car', '-Q', at('car')])
  rmSync(at('car'))
  return cid
}

describe('a single file', () => {
  it('is saved at the given path, or under its name in a directory', async () => {
    const name = `${'я'.repeat(122)}.jpg`
    const cid = await add({ [`x/${name}`]: 'abc' })
    expect(await get(`/ipfs/${cid}/x/${name}`, 'out/new/deep')).toMatchObject({ status: 0 })
    await get(`${cid}/x/${name}`, 'out')
    expect(list('out')).toEqual(['new', 'new/deep', name])
    expect([read('out/new/deep'), read(`out/${name}`)]).toEqual(['abc', 'abc'])
    expect(await outputOf(['get', '-o', '-', `${cid}/x/${name}`])).toBe('abc')
    expect(await ctl(['get', '-o', '/dev/null', `${cid}/x/${name}`])).toMatchObject({ status: 0 })
  })

  it('replaces a different one only with --force', async () => {
    const cid = await add({ f: 'abc' })
    for (const content of ['xyz', 'longer']) {
      writeFileSync(at('f'), content)
      expect(await get(`${cid}/f`, 'f')).toMatchObject(failure(1, 'Rename it'))
      expect(read('f')).toBe(content)
    }
    for (const flags of [['--force'], []]) expect(await get(`${cid}/f`, 'f', ...flags)).toMatchObject({ status: 0 })
    expect(read('f')).toBe('abc')
  })

  it('follows only a symbolic link that --output names', async () => {
    mkdirSync(at('out'))
    writeFileSync(at('own'), 'mine')
    const link = await forge([['notes', { link: at('own') }]])
    const file = await forge([['notes', 'foreign']])
    expect(await get(`${link}/notes`, 'named')).toMatchObject(failure(1, 'is a symbolic link'))
    await get(`${link}/notes`, 'out')
    expect(readlinkSync(at('out/notes'))).toBe(at('own'))
    await get(`${file}/notes`, 'out', '--force')
    expect([read('own'), read('out/notes')]).toEqual(['mine', 'foreign'])
    symlinkSync(at('own'), at('named'))
    await get(`${file}/notes`, 'named', '--force')
    expect(read('own')).toBe('foreign')
  })

  it('resumes from the part that is intact', async () => {
    const content = randomBytes(4 * MIB)
    const cid = await add({ large: content })
    const interrupt = async (): Promise<string> => {
      served.tamper = (body) => body.subarray(0, 3 * MIB)
      expect(await get(`${cid}/large`, 'out/large', '--force')).toMatchObject(failure(1, 'To resume'))
      served.tamper = (body) => body
      return at(`out/${list('out').find((name) => name.endsWith('.part'))}`)
    }
    await interrupt()
    await get(`${cid}/large`, 'out/large')
    expect(served.traffic.down).toBeLessThan(1.5 * MIB)
    expect(readFileSync(at('out/large')).equals(content)).toBe(true)

    rmSync(at('out/large'))
    writeFileSync(await interrupt(), 'damage', { flag: 'r+' })
    await get(`${cid}/large`, 'out/large')
    expect(readFileSync(at('out/large')).equals(content)).toBe(true)
    expect(list('out')).toEqual(['large'])
  })

  it('keeps its holes', async () => {
    const content = Buffer.concat([Buffer.alloc(2 * MIB + 1), Buffer.from('data'), Buffer.alloc(2 * MIB - 5)])
    await get(`${await add({ sparse: content })}/sparse`, 'sparse')
    expect(readFileSync(at('sparse')).equals(content)).toBe(true)
    expect(lstatSync(at('sparse')).blocks * 512).toBeLessThan(MIB)
  })
})

describe('a directory', () => {
  it('has names and targets of any bytes', async () => {
    const names = ['back\\slash "é"\n', 'caf\udce9', 'caf\udce8', '\ufeffmark']
    mkdirSync(at('tree'))
    symlinkSync(Buffer.from('t\xe9', 'latin1'), at('tree/link'))
    for (const [i, flags] of [[], ['--max-directory-links', '2']].entries()) {
      const cid = await add(Object.fromEntries(names.map((name) => [name, 'x'])), ...flags)
      // Into a new directory in one request, and into an existing one by name.
      mkdirSync(at(`old${i}`))
      for (const out of [`new${i}`, `old${i}`]) {
        expect(await get(cid, out)).toMatchObject({ status: 0, stderr: '' })
        expect(readdirSync(at(out), 'latin1').sort()).toEqual(readdirSync(at('tree'), 'latin1').sort())
        expect(readlinkSync(at(`${out}/link`), 'latin1')).toBe('t\xe9')
      }
      expect(await ctl(['get', '--tar', '-o', '-', cid])).toMatchObject(failure(2, 'is not UTF-8'))
    }
  })

  it('gets exact modes only with --archive, and never special bits', async () => {
    await add({ 'd/run': '#!' })
    chmodSync(at('tree/d/run'), 0o4777)
    chmodSync(at('tree/d'), 0o577)
    const cid = await add({})
    await get(cid, 'masked')
    await get(cid, 'exact', '--archive')
    const modes = ['masked/d/run', 'masked/d', 'exact/d/run', 'exact/d'].map(
      (path) => lstatSync(at(path)).mode & 0o7777
    )
    expect(modes).toEqual([0o777 & ~process.umask(), 0o777 & ~process.umask(), 0o777, 0o577])
    for (const path of ['tree/d', 'exact/d']) chmodSync(at(path), 0o700)
  })

  it('is merged into an existing one, which keeps its mode and its files', async () => {
    const cid = await add({ same: 'same', differs: 'new', 'd/absent': 'absent' })
    mkdirSync(at('out'))
    chmodSync(at('out'), 0o2770)
    for (const name of ['same', 'differs', 'other']) writeFileSync(at(`out/${name}`), name)
    expect(await get(cid, 'out')).toMatchObject(failure(5, 'failed: differs: a different file exists'))
    expect([read('out/differs'), read('out/d/absent')]).toEqual(['differs', 'absent'])
    expect(await get(cid, 'out', '--force')).toMatchObject({ status: 0 })
    expect(list('out')).toEqual(['d', 'd/absent', 'differs', 'other', 'same'])
    expect([read('out/differs'), lstatSync(at('out')).mode & 0o7777]).toEqual(['new', 0o2770])
  })

  it.each([[[]], [['--max-directory-links', '2']]])(
    'loses only the file with a wrong block, and then fetches only that. Flags: %j',
    async (flags) => {
      const names = ['a/1', 'b/c/1', 'b/c/2', 'b/c/3', 'b/d/1', 'b/e', 'f']
      const files = Object.fromEntries(names.map((name) => [name, randomUUID().repeat(1000)]))
      const cid = await add(files, ...flags)
      served.tamper = corrupting(files['b/c/2']!)
      const { status, stderr } = await get(cid, 'out')
      expect([status, stderr.match(/^failed: \S+/gm)]).toEqual([5, ['failed: b/c/2:']])
      expect(list('out')).toEqual(list('tree').filter((name) => name !== 'b/c/2'))
      served.tamper = (body) => body
      expect(await get(cid, 'out')).toMatchObject({ status: 0 })
      expect(served.traffic.down).toBeLessThan(2 * 36_000)
      for (const name of names) expect(read(`out/${name}`)).toBe(files[name])
    }
  )

  it('loses only the entries of a missing shard', async () => {
    const files = Object.fromEntries(Array.from({ length: 10 }, (_, i) => [`file${i}`, randomUUID()]))
    const cid = await add(files, '--max-directory-links', '2', '--max-hamt-fanout', '8')
    const { Links } = (await served.peer.root.proxy(`dag/get?arg=${cid}`)).lines[0]
    const shard = Links.find(({ Name }: { Name: string }) => Name === SLOT_OF_INDEX).Hash['/']
    served.tamper = corrupting(
      await (await served.peer.root.open('proxy', `POST /api/v0/block/get?arg=${shard}`)).bytes()
    )
    expect(await get(cid, 'out')).toMatchObject(failure(5, 'failed: ./*'))
    expect(list('out').length).toBeGreaterThan(4)
  })

  it('ends at a lost connection, and leaves no incomplete file', async () => {
    const cid = await add({ a: 'a' })
    served.tamper = (body, url) => (url.includes('scope=all') ? undefined : body)
    expect((await get(cid, 'out/d')).status).toBe(1)
    expect(list('out')).toEqual([])
  })

  it.each<[string, Forged]>([
    ['a step up', [['..', [['out', 'x']]]]],
    ['a path', [['../out', 'x']]],
    ['the directory itself', [['.', 'x']]],
    ['an empty name', [['', 'x']]],
    [
      'a link in place of a directory',
      [
        ['l', { link: '..' }],
        ['l', [['out', 'x']]]
      ]
    ],
    [
      'a link in place of a file',
      [
        ['l', { link: '../out' }],
        ['l', 'x']
      ]
    ],
    [
      'a directory that becomes a link',
      [
        ['l', []],
        ['l', { link: '..' }],
        ['l', [['out', 'x']]]
      ]
    ]
  ])('writes nothing outside the target: %s', async (_, forged) => {
    const cid = await forge(forged)
    expect((await get(cid, 'jail/d')).status).toBe(5)
    await get(cid, 'jail/d', '--force')
    await get(cid, 'jail/e', '--force')
    expect(readdirSync(at('jail'))).toEqual(['d', 'e'])
  })

  it('never writes through a link that the target has had', async () => {
    const cid = await add({ 'd/f': 'new', f: 'new' })
    for (const path of ['out', 'elsewhere']) mkdirSync(at(path))
    symlinkSync(at('elsewhere'), at('out/d'))
    symlinkSync(at('elsewhere/f'), at('out/f'))
    expect(await get(cid, 'out')).toMatchObject(failure(5, '2 paths failed'))
    expect(await get(cid, 'out', '--force')).toMatchObject({ status: 0 })
    expect([list('elsewhere'), read('out/d/f')]).toEqual([[], 'new'])
  })

  it('goes to standard output only as an archive, which is verified too', async () => {
    const content = randomUUID()
    const cid = await add({ 'd/f': content })
    expect(await ctl(['get', '-o', '-', cid])).toMatchObject({ ...failure(1, '--tar'), stdout: '' })
    mkdirSync(at('out'))
    await get(cid, 'out', '--tar')
    const entries = await unpackTar(readFileSync(at(`out/${cid}.tar`)))
    expect(entries.map(({ header }) => header.name.replace(/\/$/, ''))).toEqual([cid, `${cid}/d`, `${cid}/d/f`])
    expect(Buffer.from(entries[2]!.data!).toString()).toBe(content)
    served.tamper = corrupting(content)
    expect(await get(cid, 'out/damaged', '--tar')).toMatchObject(failure(2, 'do not match its hash'))
    expect(list('out')).toHaveLength(1)
  })
})

it('does not take other content for a CID', async () => {
  const cid = await forge([['f', 'right']])
  const other = await forge([['f', 'wrong']])
  for (const suffix of ['', '/f']) {
    const bodies: Buffer[] = []
    served.tamper = (body) => (bodies.push(body), body)
    await ctl(['get', '-o', '-', other + suffix])
    served.tamper = () => bodies.shift()
    expect(await ctl(['get', '-o', '-', cid + suffix])).toMatchObject({
      ...failure(2, 'has not sent the block'),
      stdout: ''
    })
  }
})

it('explains a path that does not exist, and refuses invalid arguments', async () => {
  expect(await get(`${await forge([])}/absent`, 'out')).toMatchObject(failure(2, 'no link named "absent"'))
  for (const words of [['notacid'], ['/ipns/'], [], ['bafkqaaa', 'bafkqaaa']])
    expect(await ctl(['get', ...words])).toMatchObject({ status: 1 })
})

it('names the content of an alias without its owner and the leading @', async () => {
  const { name, token } = await served.peer.user()
  writeFileSync(at('dump'), 'rows')
  await outputOf(['add', '--wait', '--alias', 'dump', at('dump')], { CLUSTER_TOKEN: token })
  mkdirSync(at('out'))
  await outputOf(['get', '-o', at('out'), '@dump'], { CLUSTER_TOKEN: token })
  await outputOf(['get', '-o', at('out'), `@${name}:dump@1`])
  expect(list('out')).toEqual(['dump', 'dump@1'])
})
