import { Readable } from 'node:stream'
import { defaultAddParams, IMPORT_PROFILES } from '@ipfs-cluster/api'
import type { AddParams } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import type { CID } from 'multiformats/cid'
import { editTree } from '../../src/edit/index.ts'
import type { TreeEdit } from '../../src/edit/index.ts'
import { cborBlock, importProfile, UnixfsSession } from '../../src/index.ts'
import type { AddEntry, Block } from '../../src/index.ts'
import { walkDepthFirst } from '../../src/read/index.ts'

type Entry = Omit<AddEntry, 'path' | 'content'> & { text?: string }

/** The entries of a directory by their paths. The root has the empty one. */
type Model = Map<string, Entry>

class Store {
  readonly blocks = new Map<string, Uint8Array>()
  readonly profile
  reads = 0

  constructor(params: Partial<AddParams> = {}) {
    this.profile = importProfile({ ...defaultAddParams(), ...params })
  }

  readonly get = async (cid: CID): Promise<Uint8Array> => {
    this.reads++
    return this.blocks.get(cid.toString()) ?? Promise.reject(new Error(`${cid.toString()} is missing`))
  }

  readonly put = ({ cid, data }: Block): undefined => void this.blocks.set(cid.toString(), data)

  async add(model: Model): Promise<CID> {
    const target = { allocations: [], put: this.put, markRoot() {} }
    const { signal } = new AbortController()
    const session = new UnixfsSession({ target, profile: this.profile, wrap: false, progress: false, signal })
    for (const [path, { text = '', ...entry }] of model)
      await Array.fromAsync(
        session.add({ ...entry, path: `root/${path}`, content: Readable.from([Buffer.from(text)]) })
      )
    await Array.fromAsync(session.finish())
    return session.roots[0]!
  }

  async edit(root: CID | undefined, edit: TreeEdit): Promise<CID> {
    const edited = await editTree(this, root, edit, { profile: this.profile })
    for (const block of edited.blocks) this.put(block)
    expect(edited.blocks.at(-1)?.cid).toEqual(edited.root)
    return edited.root
  }
}

const DIRECTORY: Entry = { kind: 'directory' }
const file = (text: string): Entry => ({ kind: 'file', text })
const isAt = (path: string, top: string): boolean => path === top || path.startsWith(`${top}/`)
const parentsOf = (path: string): string[] => path.split('/').map((_, i, names) => names.slice(0, i).join('/'))

function graft(model: Model, path: string, subtree: Model): void {
  for (const each of model.keys()) if (isAt(each, path)) model.delete(each)
  for (const parent of parentsOf(path)) if (!model.has(parent)) model.set(parent, DIRECTORY)
  for (const [below, entry] of subtree) model.set(below === '' ? path : `${path}/${below}`, entry)
}

function cut(model: Model, path: string): Model {
  const removed = [...model].filter(([each]) => isAt(each, path))
  for (const [each] of removed) model.delete(each)
  return new Map(removed.map(([each, entry]) => [each.slice(path.length + 1), entry]))
}

const name = fc.oneof(fc.constantFrom('a', 'b', 'é', '😀', '\uff5e'), fc.nat(40).map(String))
const path = fc
  .tuple(fc.array(fc.constantFrom('a', 'b'), { maxLength: 2 }), name)
  .map((parts) => parts.flat().join('/'))
const metadata = fc.record({
  mode: fc.constantFrom(0o644, 0o700, 2 ** 31),
  mtime: fc.record({ secs: fc.bigInt(0n, 1n << 33n) })
})
const leaf = fc
  .tuple(fc.constantFrom('file', 'file', 'symlink'), fc.string({ minLength: 1, maxLength: 200, size: 'max' }), metadata)
  .map(([kind, text, own]): Entry => ({ kind, text, ...own }))
const subtree = fc.oneof(
  leaf.map((entry): Model => new Map([['', entry]])),
  fc
    .tuple(metadata, fc.array(fc.tuple(name, leaf), { maxLength: 12 }))
    .map(([own, children]): Model => new Map([['', { ...DIRECTORY, ...own }], ...children]))
)
const step = fc.record({
  action: fc.constantFrom('put', 'put', 'move', 'remove', 'remove'),
  path,
  subtree,
  pick: fc.nat()
})

const PROFILES: [string, Partial<AddParams>][] = [
  ['the defaults', {}],
  ['HAMTs by the size of the links', { hamtThreshold: 150, maxHamtFanout: 8 }],
  ['HAMTs by the size of the block', { ...IMPORT_PROFILES['unixfs-v1-2025'], hamtThreshold: 220, maxHamtFanout: 32 }],
  [
    'HAMTs by the number of links, and inline blocks',
    { maxDirectoryLinks: 3, maxHamtFanout: 8, cidVersion: 1, inline: true }
  ],
  ['modes and times', { preserveMode: true, preserveMtime: true, hamtSizeEstimation: 'block', hamtThreshold: 230 }],
  ['a fixed mode and time', { fileMode: 0o755, mtime: 5, mtimeNsecs: 7, maxDirectoryLinks: 4, maxHamtFanout: 8 }]
]

it.each(PROFILES)('gives the CID of an import of the whole tree, with %s', async (_, params) => {
  const property = fc.property(metadata, fc.array(step, { maxLength: 30, size: 'max' }), async (own, steps) => {
    const store = new Store(params)
    const model: Model = new Map([['', { ...DIRECTORY, ...own }]])
    let root = await store.add(model)
    for (const { action, path: target, subtree: content, pick } of steps) {
      const source = [...model.keys()][pick % model.size]!
      const isBlocked = parentsOf(target).some((parent) => (model.get(parent) ?? DIRECTORY).kind !== 'directory')
      const isDirectory = (entry: Entry | undefined): boolean => entry?.kind === 'directory'
      const fits = !model.has(target) || isDirectory(model.get(target)) === isDirectory(content.get(''))
      const cases = {
        put: {
          isValid: !isBlocked && fits,
          edit: async () => ({ action: 'put', path: target.split('/'), cid: await store.add(content) }) as const,
          apply: () => graft(model, target, content)
        },
        move: {
          isValid: !isBlocked && !model.has(target) && !isAt(target, source),
          edit: async () => ({ action: 'move', path: target.split('/'), source: source.split('/') }) as const,
          apply: () => graft(model, target, cut(model, source))
        },
        remove: {
          isValid: true,
          edit: async () => ({ action: 'remove', path: source.split('/') }) as const,
          apply: () => cut(model, source)
        }
      }
      if (action !== 'put' && source === '') continue
      const { isValid, edit, apply } = cases[action]
      const result = await store.edit(root, await edit()).catch((error: unknown) => error)
      if (isValid) apply()
      // The import goes to another store, so that it cannot supply a block that the edit has omitted.
      const expected = isValid
        ? await new Store(params).add(model)
        : expect.objectContaining({ code: 'ERR_BAD_REQUEST' })
      expect(result).toEqual(expected)
      if (isValid) root = result as CID
    }
    const blocks = {
      get: store.get,
      ensure: async (cid: CID) => (await store.get(cid)).length,
      leafSize: async () => undefined
    }
    await Array.fromAsync(walkDepthFirst(blocks, root))
  })
  await fc.assert(property, { numRuns: 25 })
})

it('reads a few blocks to replace a file in a large directory', async () => {
  const store = new Store({ hamtThreshold: 1000, maxHamtFanout: 16 })
  const model: Model = new Map(Array.from({ length: 3000 }, (_, i) => [`big/${i}`, file('old')]))
  const root = await store.add(model)
  const cid = await store.add(new Map([['', file('new')]]))
  const { blocks } = await editTree(store, root, { action: 'put', path: ['big', '7'], cid }, { profile: store.profile })
  expect(blocks.length).toBeLessThan(8)
  expect(store.reads).toBeLessThan(25)
})

it('omits a directory that has become empty, if the profile does', async () => {
  const store = new Store({ emptyDirs: false })
  const root = await store.add(new Map(Object.entries({ 'a/only': file('1'), b: file('2') })))
  expect(await store.edit(root, { action: 'remove', path: ['a', 'only'] })).toEqual(
    await store.add(new Map([['b', file('2')]]))
  )
})

it('starts from an empty directory', async () => {
  const store = new Store()
  const cid = await store.add(new Map([['', file('1')]]))
  expect(await store.edit(undefined, { action: 'put', path: ['a', 'b'], cid })).toEqual(
    await store.add(new Map([['a/b', file('1')]]))
  )
})

it('explains a missing path, a root that is a file, and a CID that is not UnixFS', async () => {
  const store = new Store()
  const root = await store.add(new Map([['a', file('1')]]))
  const single = await store.add(new Map([['', file('1')]]))
  const cbor = cborBlock({})
  store.put(cbor)
  await expect(store.edit(root, { action: 'remove', path: ['b', 'c'] })).rejects.toMatchObject({ code: 'ERR_NO_FILE' })
  await expect(store.edit(single, { action: 'remove', path: ['a'] })).rejects.toThrow('a single file')
  await expect(store.edit(root, { action: 'put', path: ['b'], cid: cbor.cid })).rejects.toThrow('not a UnixFS')
})

it('merges a directory like a put of each of its files', async () => {
  const tree = fc.uniqueArray(fc.tuple(fc.array(fc.constantFrom('a', 'b'), { maxLength: 2 }), fc.nat(9)), {
    minLength: 1,
    selector: String
  })
  const modelOf = (files: [string[], number][], text: string): Model =>
    new Map([['', DIRECTORY], ...files.map(([names, n]) => [[...names, n].join('/'), file(text)] as const).sort()])
  await fc.assert(
    fc.asyncProperty(fc.option(tree), tree, fc.constantFrom([], ['a'], ['c', 'd']), async (old, added, at) => {
      const store = new Store()
      const root = old === null ? undefined : await store.add(modelOf(old, 'old'))
      const cid = await store.add(modelOf(added, 'new'))
      const content = await store.add(new Map([['', file('new')]]))
      let expected = root
      for (const [names, n] of added)
        expected = await store.edit(expected, { action: 'put', path: [...at, ...names, String(n)], cid: content })
      expect(await store.edit(root, { action: 'merge', path: at, cid })).toEqual(expected)
    }),
    { numRuns: 50, seed: 1 }
  )
})

it('merges into a sharded directory, and refuses to merge a file or to replace a directory with one', async () => {
  const store = new Store()
  const flat = (from: number, to: number): Model =>
    new Map(Array.from({ length: to - from }, (_, n) => [String(from + n).padStart(200, '0'), file('x')]))
  const merge = async (root: Model, added: Model): Promise<CID> =>
    store.edit(await store.add(root), { action: 'merge', path: [], cid: await store.add(added) })
  expect(await merge(flat(0, 1500), flat(1400, 1600))).toEqual(await store.add(flat(0, 1600)))
  await expect(merge(flat(0, 1), new Map([['', file('x')]]))).rejects.toThrow('only a directory can be merged')
  await expect(merge(new Map([['a/b', file('x')]]), new Map([['a', file('x')]]))).rejects.toThrow(
    'cannot replace the directory "a" with a file'
  )
})
