import { cp, mkdtemp, open, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { ClassicLevel } from 'classic-level'
import * as fc from 'fast-check'
import { checkDirectory, copyIntact } from '../src/index.ts'
import type { CopyOptions } from '../src/index.ts'

const COUNT = 2000

let directory: string
let location: string

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'leveldb-verify-'))
  location = join(directory, 'db')
})
afterEach(async () => {
  await rm(directory, { recursive: true, force: true })
})

const keyOf = (n: number): string => `/key/${String(n).padStart(6, '0')}`
const valueOf = (n: number): string => `${n} `.repeat(1 + (n % 50))

/** A value contains its key, which proves its integrity. */
function isProven(key: Uint8Array, value: Uint8Array): boolean {
  const number = Number(/^\/key\/(\d{6})$/.exec(Buffer.from(key).toString())?.[1])
  return !Number.isNaN(number) && Buffer.from(value).toString() === valueOf(number)
}

async function damages(of = location): Promise<string[]> {
  const found: string[] = []
  for await (const { name, damage } of checkDirectory(of)) if (damage !== undefined) found.push(`${name}: ${damage}`)
  return found
}

/** Writes half of the entries to tables and half to the log of a database that was not closed. Deletes some of each. */
async function fill(): Promise<Map<string, string>> {
  const expected = new Map<string, string>()
  const put = async (db: ClassicLevel, from: number, to: number): Promise<void> => {
    for (let n = from; n < to; n += 20) {
      const batch = db.batch()
      for (let i = n; i < n + 20; i++) {
        batch.put(keyOf(i), valueOf(i))
        expected.set(keyOf(i), valueOf(i))
      }
      await batch.del(keyOf(n - 7)).write()
      expected.delete(keyOf(n - 7))
    }
  }
  const open = join(directory, 'open')
  const db = new ClassicLevel(open)
  await db.open()
  await put(db, 0, COUNT / 2)
  await db.compactRange('', '~')
  await put(db, COUNT / 2, COUNT)
  // Copy the open database, as a kill would leave it.
  await cp(open, location, { recursive: true })
  await db.close()
  return expected
}

async function filesOf(pattern: RegExp): Promise<string[]> {
  return (await readdir(location)).filter((name) => pattern.test(name)).map((name) => join(location, name))
}

async function saved(options: CopyOptions = {}): Promise<Map<string, string>> {
  const to = join(directory, 'intact')
  await rm(to, { recursive: true, force: true })
  await copyIntact(location, to, options)
  await ClassicLevel.repair(to)
  const db = new ClassicLevel(to)
  await db.open()
  await db.compactRange('', '~')
  const entries = new Map(await db.iterator().all())
  await db.close()
  return entries
}

describe('checkDirectory', () => {
  it('yields nothing if there is no database', async () => {
    expect(await damages()).toEqual([])
  })

  it('reports no damage for an open, closed or killed database', async () => {
    await fill()
    expect(await damages()).toEqual([])
    expect(await damages(join(directory, 'open'))).toEqual([])
    const db = new ClassicLevel(join(directory, 'open'))
    await db.put('a', 'b')
    expect(await damages(join(directory, 'open'))).toEqual([])
    await db.close()
  })

  it('accepts a partial record at the end of the log, as after a kill', async () => {
    const expected = await fill()
    const [log = ''] = await filesOf(/\.log$/)
    const { length } = await readFile(log)
    for (const size of [length - 1, length - 100]) {
      await truncate(log, size)
      expect(await damages()).toEqual([])
    }
    expect((await saved()).size).toBeGreaterThan(expected.size - 21)
  })

  it('ignores a table that the manifest does not list', async () => {
    await fill()
    await writeFile(join(location, '009999.ldb'), 'half of a table')
    expect(await damages()).toEqual([])
  })

  it.each([
    ['a table is cut', /\.ldb$/, (path: string) => truncate(path, 5000)],
    ['a table is empty', /\.ldb$/, (path: string) => truncate(path, 0)],
    ['a table is missing', /\.ldb$/, (path: string) => rm(path)],
    ['the log is missing', /\.log$/, (path: string) => rm(path)],
    ['the manifest is empty', /^MANIFEST/, (path: string) => truncate(path, 0)],
    ['the manifest is missing', /^MANIFEST/, (path: string) => rm(path)],
    ['CURRENT is empty', /^CURRENT/, (path: string) => truncate(path, 0)],
    ['CURRENT is missing', /^CURRENT/, (path: string) => rm(path)]
  ])('reports damage when %s', async (_, pattern, damage) => {
    await fill()
    for (const path of await filesOf(pattern)) await damage(path)
    expect(await damages()).toHaveLength(1)
  })

  it('counts the damaged blocks of a table', async () => {
    await fill()
    const [table = ''] = await filesOf(/\.ldb$/)
    const bytes = await readFile(table)
    for (const at of [100, 200, 20_000]) bytes[at] = (bytes[at] ?? 0) ^ 1
    await writeFile(table, bytes)
    expect(await damages()).toEqual([expect.stringMatching(/\.ldb: 2 of \d+ blocks do not match/)])
  })

  it('detects every relevant flipped bit, and copies everything but the damaged block', async () => {
    const expected = await fill()
    const files = await filesOf(/ldb$|log$|MANIFEST|CURRENT/)
    const arbitrary = fc.record({
      file: fc.nat(files.length - 1),
      place: fc.double({ min: 0, max: 1, noNaN: true }),
      bit: fc.nat(7)
    })
    await fc.assert(
      fc.property(arbitrary, async ({ file, place, bit }) => {
        const path = files[file] ?? ''
        const before = await readFile(path)
        const after = Buffer.from(before)
        const at = Math.floor(place * (before.length - 1))
        after[at] = (after[at] ?? 0) ^ (1 << bit)
        await writeFile(path, after)
        const found = await damages()
        const entries = await saved({ isProven })
        await writeFile(path, before)
        const lost = [...expected].filter(([key, value]) => entries.get(key) !== value).length
        if (found.length === 0) expect(lost).toBe(0)
        // A block has 4 KiB, a batch 20 entries.
        expect(lost).toBeLessThan(150)
        for (const [key, value] of entries) expect(value).toBe(valueOf(Number(key.slice(5))))
      }),
      { numRuns: 12 }
    )
  })

  it('copies the entries before the end of a truncated table', async () => {
    const expected = await fill()
    const [table = ''] = await filesOf(/\.ldb$/)
    const { length } = await readFile(table)
    const before = await saved()
    expect(before).toEqual(expected)
    await truncate(table, Math.floor(length * 0.75))
    const after = await saved()
    expect(after.size).toBeGreaterThan(expected.size * 0.8)
    expect(after.size).toBeLessThan(expected.size)
  })

  it('copies the records after a damaged part of the log', async () => {
    const expected = await fill()
    const [log = ''] = await filesOf(/\.log$/)
    await using file = await open(log, 'r+')
    await file.write(Buffer.alloc(512, 0xa5), 0, 512, 20_000)
    expect(await damages()).toHaveLength(1)
    expect((await saved()).size).toBeGreaterThan(expected.size - 45)
  })

  it.each([
    ['a table', /\.ldb$/],
    ['the log', /\.log$/]
  ])('recovers verified entries next to damage in %s', async (_, pattern) => {
    const expected = await fill()
    const [path = ''] = await filesOf(pattern)
    await using file = await open(path, 'r+')
    await file.write(Uint8Array.of(0xff, 0xff), 0, 2, 10_000)
    const without = await saved()
    const entries = await saved({ isProven })
    expect(without.size).toBeLessThan(expected.size - 5)
    expect(entries.size).toBeGreaterThan(without.size + 3)
    for (const [key, value] of entries) expect(value).toBe(valueOf(Number(key.slice(5))))
  })
})
