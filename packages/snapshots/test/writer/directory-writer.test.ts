/** Runs of the writer with a real cache, while the files change. The objects stay in memory as plaintext. */
import { hash, randomBytes } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { rawBlock } from '@ipfs-cluster/dag'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import * as fc from 'fast-check'
import { isRacy } from '../../src/cache/stamp.ts'
import { UploadCache } from '../../src/cache/upload-cache.ts'
import type { Link } from '../../src/cache/upload-cache.ts'
import { collectEntries } from '../../src/files/entries.ts'
import type { LocalEntry } from '../../src/files/interface.ts'
import { LiveFiles } from '../../src/files/live-files.ts'
import { ARCHIVE_WALK } from '../../src/files/walk.ts'
import { PAGE_LIMITS, SHARED_PIECE } from '../../src/format/boundaries.ts'
import { PAGE_NAME, parsePage } from '../../src/format/pages.ts'
import { DirectoryWriter } from '../../src/writer/directory-writer.ts'
import { ObjectCache } from '../../src/writer/object-cache.ts'
import type { ObjectStore } from '../../src/writer/objects.ts'

const HEADER = { alias: 'a', owner: '', history: '0'.repeat(32), counter: 0, options: '', recipients: [] }

let directory = ''

beforeEach(async () => {
  directory = await temporaryDirectory()
})
afterEach(async () => {
  jest.restoreAllMocks()
  await removeDirectory(directory)
})

class Job implements ObjectStore {
  readonly tree = join(directory, randomBytes(8).toString('hex'))
  readonly objects = new Map<string, Buffer | ReadonlyMap<string, Link>>()
  /** Bytes of the pieces of the last run. */
  written = 0
  readonly #key: string

  constructor(key = '1'.repeat(64)) {
    this.#key = key
    mkdirSync(this.tree)
  }

  async put(path: string, content: Uint8Array): Promise<Link> {
    if (!path.endsWith('.age')) this.written += content.length
    return this.#keep(Buffer.from(content))
  }

  async directory(entries: ReadonlyMap<string, Link>): Promise<Link> {
    return this.#keep(entries)
  }

  async write(files: Record<string, Buffer | string>): Promise<void> {
    for (const [name, content] of Object.entries(files)) writeFileSync(join(this.tree, name), content)
    const all = readdirSync(this.tree).map((name) => statSync(join(this.tree, name), { bigint: true }))
    await until(() => !all.some((stats) => isRacy(stats, Date.now())))
  }

  /** @param after - is called once the writer has taken an entry @returns the hash of each file of the version */
  async run(after: (name: string) => void = () => {}): Promise<Record<string, string>> {
    using cache = new UploadCache({ directory: join(directory, 'cache'), name: this.tree, scope: '' })
    cache.distrust()
    await cache.confirm(async (roots) => roots.map((root) => this.#isComplete(String(root))))
    const entries = await collectEntries([this.tree], { ...ARCHIVE_WALK, live: new LiveFiles(() => {}), cache })
    async function* observed(): AsyncGenerator<LocalEntry> {
      for await (const entry of entries) {
        yield entry
        after(entry.name.split('/')[1] ?? '')
      }
    }
    this.written = 0
    const header = { ...HEADER, key: this.#key }
    const writer = new DirectoryWriter({ header, identities: [], store: this, cache: new ObjectCache(cache) })
    const { root, index } = await writer.write(observed())
    cache.commit(String(root.cid))
    return this.#read(index.pages)
  }

  /** The hash of each local file. */
  get local(): Record<string, string> {
    return Object.fromEntries(
      readdirSync(this.tree).map((name) => [name, hash('sha256', readFileSync(join(this.tree, name)))])
    )
  }

  #keep(object: Buffer | ReadonlyMap<string, Link>): Link {
    const { cid } = rawBlock(randomBytes(16))
    this.objects.set(String(cid), object)
    return { cid, size: 1 }
  }

  #isComplete(cid: string): boolean {
    const object = this.objects.get(cid)
    if (object === undefined || object instanceof Buffer) return object !== undefined
    return [...(object as ReadonlyMap<string, Link>).values()].every((link) => this.#isComplete(String(link.cid)))
  }

  /** Also checks that the files of each page use all bytes of its objects. */
  #read(pages: readonly Link[]): Record<string, string> {
    const contents = new Map<string, Buffer[]>()
    const files: Record<string, string> = {}
    for (const page of pages) {
      const links = this.objects.get(String(page.cid)) as ReadonlyMap<string, Link>
      const object = (name: string): Buffer => this.objects.get(String(links.get(name)?.cid)) as Buffer
      const used = new Map<string, Map<number, number>>()
      for (const row of parsePage(String(object(PAGE_NAME)))) {
        const parts = contents.get(row.path) ?? []
        contents.set(row.path, parts)
        if (row.piece !== undefined) {
          const start = row.type === 'part' ? 0 : row.offset!
          const size = row.type === 'part' ? row.piece.size : row.size
          expect(row.type === 'part' || row.piece.size <= SHARED_PIECE.max).toBe(true)
          parts.push(object(row.piece.name).subarray(start, start + size))
          used.set(row.piece.name, (used.get(row.piece.name) ?? new Map<number, number>()).set(start, size))
        }
        if (row.type !== 'file') continue
        files[row.path] = hash('sha256', Buffer.concat(parts))
        expect(row.sha256 ?? hash('sha256', '')).toBe(files[row.path])
      }
      for (const name of links.keys().filter((each) => each !== PAGE_NAME))
        expect(
          used
            .get(name)
            ?.values()
            .reduce((sum, size) => sum + size)
        ).toBe(object(name).length)
    }
    return files
  }
}

it('has exactly the bytes of the files after any changes and losses, and writes none of an unchanged tree', async () => {
  jest.replaceProperty(PAGE_LIMITS, 'rows', 5)
  const size = fc.constantFrom(0, 1, 900, 40_000, 131_071, 131_072, 1_500_000)
  const change = fc.record({ name: fc.constantFrom(...'abcdefghijkl'), size: fc.option(size), isUniform: fc.boolean() })
  const night = fc.record({ changes: fc.array(change, { maxLength: 10 }), lost: fc.option(fc.nat()) })
  const key = fc.uint8Array({ minLength: 32, maxLength: 32 }).map((bytes) => Buffer.from(bytes).toString('hex'))
  const property = fc.property(key, fc.array(night, { minLength: 3, maxLength: 3 }), async (pageKey, nights) => {
    const job = new Job(pageKey)
    for (const { changes, lost } of nights) {
      const files: Record<string, Buffer> = {}
      for (const each of changes) {
        if (each.size === null) rmSync(join(job.tree, each.name), { force: true })
        else files[each.name] = each.isUniform ? Buffer.alloc(each.size) : randomBytes(each.size)
      }
      await job.write(files)
      if (lost !== null) job.objects.delete([...job.objects.keys()][lost % job.objects.size] ?? '')
      expect(await job.run()).toEqual(job.local)
    }
    await job.run()
    expect(job.written).toBe(0)
  })
  await fc.assert(property, { numRuns: 12, endOnFailure: true })
}, 120_000)

it.each<[string, (path: string) => void]>([
  ['changes', (path) => writeFileSync(path, 'other content')],
  ['grows to a large file', (path) => writeFileSync(path, randomBytes(1 << 20))],
  ['vanishes', (path) => rmSync(path)]
])('stores the present state of an unchanged file that %s before its piece is written again', async (_, change) => {
  const job = new Job()
  await job.write({ a: 'a', b: 'b', c: 'c' })
  await job.run()
  await job.write({ c: 'changed' })
  expect(await job.run((name) => name === 'b' && change(join(job.tree, 'a')))).toEqual(job.local)
})

it('sends only the lost piece of an unchanged file again', async () => {
  const job = new Job()
  await job.write({ large: randomBytes(8 << 20) })
  await job.run()
  const [cid, piece] = [...job.objects][3]!
  job.objects.delete(cid)
  expect(await job.run()).toEqual(job.local)
  expect(job.written).toBe((piece as Buffer).length)
})

it('fails only once if a file changes while its lost piece is sent again', async () => {
  const job = new Job()
  await job.write({ large: randomBytes(5 << 20) })
  await job.run()
  job.objects.delete([...job.objects.keys()][1]!)
  // As a write to a memory mapping does, this changes the content without the cache noticing.
  const original = LiveFiles.prototype.file
  const changed = randomBytes(5 << 20)
  jest.spyOn(LiveFiles.prototype, 'file').mockImplementation(function* (this: LiveFiles, ...args) {
    for (const entry of original.call(this, ...args)) yield { ...entry, content: changed }
  })
  await expect(job.run()).rejects.toThrow('changed while')
  expect(await job.run()).toEqual({ large: hash('sha256', changed) })
})
