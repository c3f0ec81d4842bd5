import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { unpackArchive } from '@ipfs-cluster/testing/archive'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { readBucket } from '../../src/bolt/read.ts'
import type { BucketEntries } from '../../src/bolt/write.ts'
import { BoltFile } from '../../src/bolt/write.ts'
import { decodeEntry, encodeEntry } from '../../src/storage/log-codec.ts'

const wire = new URL('../../../../core/test/fixtures/wire/', import.meta.url)
let directory = ''

beforeAll(async () => {
  directory = await temporaryDirectory()
})
afterAll(() => removeDirectory(directory))

async function entriesOf(path: string, bucket: string): Promise<[string, string][]> {
  const entries: [string, string][] = []
  for await (const [key, value] of readBucket(path, bucket)) entries.push([key.toString('hex'), value.toString('hex')])
  return entries
}

const hex = (entries: BucketEntries): string[][] =>
  entries.map((entry) => entry.map((each) => Buffer.from(each).toString('hex')))

describe('the file of a Go peer', () => {
  let path = ''
  beforeAll(async () => {
    await unpackArchive(new URL('raft-running-2peers.tar.gz', wire), directory)
    path = join(directory, 'raft/raft.db')
  })

  it('is read entry by entry', async () => {
    const logs = await entriesOf(path, 'logs')
    expect(logs.map(([key]) => Number.parseInt(key, 16))).toEqual(logs.map((_, i) => i + 1))
    for (const [key, value] of logs) {
      const entry = decodeEntry(Buffer.from(value, 'hex'))
      expect(entry.index).toBe(Number.parseInt(key, 16))
      // The peer may have used another time zone.
      expect(decodeEntry(encodeEntry(entry))).toEqual(entry)
    }
    const names = (await entriesOf(path, 'conf')).map(([key]) => Buffer.from(key, 'hex').toString())
    expect(names).toEqual(['CurrentTerm', 'LastVoteCand', 'LastVoteTerm'])
    expect(await entriesOf(path, 'other')).toEqual([])
  })

  it.each([
    ['cut short', (bytes: Buffer) => bytes.subarray(0, 10_000)],
    ['empty', () => Buffer.alloc(0)],
    ['overwritten', (bytes: Buffer) => Buffer.alloc(bytes.length, 0xff)]
  ])('is refused when it is %s', async (_, damage) => {
    const damaged = join(directory, 'damaged.db')
    writeFileSync(damaged, damage(readFileSync(path)))
    await expect(entriesOf(damaged, 'logs')).rejects.toThrow(/is damaged/)
  })
})

describe('a file that is updated', () => {
  /** Long keys make deep trees from few entries. */
  const entry = (n: number, value = ''): BucketEntries[number] => [
    Buffer.from(String(n).padStart(600, '0')),
    Buffer.from(value)
  ]

  it('has the new content after each transaction, and the old one without its meta page', async () => {
    const path = join(directory, 'updated.db')
    const torn = join(directory, 'torn.db')
    const step = fc.record({ dropped: fc.constantFrom(0, 0, 0, 9), cut: fc.nat(8), added: fc.nat(40) })
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 6 }), async (steps) => {
        const file = new BoltFile(path)
        let logs: BucketEntries = []
        await file.write({ logs })
        for (const [n, { dropped, cut, added }] of steps.entries()) {
          const before = logs
          const metas = readFileSync(path).subarray(0, 8192)
          logs = [
            ...logs.slice(dropped, -cut || undefined),
            ...Array.from({ length: added }, (_, i) => entry(100 * n + i))
          ]
          await file.write({ logs })
          expect(await entriesOf(path, 'logs')).toEqual(hex(logs))
          writeFileSync(torn, Buffer.concat([metas, readFileSync(path).subarray(8192)]))
          expect(await entriesOf(torn, 'logs')).toEqual(hex(before))
        }
      }),
      { numRuns: 15 }
    )
  })

  it('reclaims the space of replaced pages', async () => {
    const path = join(directory, 'bounded.db')
    const file = new BoltFile(path)
    for (let i = 0; i < 20; i++) await file.write({ logs: [entry(i, 'x'.repeat(500_000))] })
    expect(statSync(path).size).toBeLessThan(7_000_000)
  })

  it('fails a write after it was deleted, and is complete after the next one', async () => {
    const path = join(directory, 'deleted.db')
    const file = new BoltFile(path)
    const logs = Array.from({ length: 30 }, (_, i) => entry(i))
    await file.write({ logs })
    rmSync(path)
    await expect(file.write({ logs })).rejects.toThrow('ENOENT')
    await file.write({ logs })
    expect(await entriesOf(path, 'logs')).toEqual(hex(logs))
  })
})

it('round-trips entries of any size', async () => {
  const bytes = fc.uint8Array({ minLength: 1, maxLength: 40 })
  const value = fc.oneof(
    fc.uint8Array({ maxLength: 400 }),
    fc.integer({ min: 3000, max: 20_000 }).map((n) => new Uint8Array(n))
  )
  const bucket = fc
    .uniqueArray(fc.tuple(bytes, value), { selector: ([key]) => Buffer.from(key).toString('hex'), maxLength: 300 })
    .map((entries): BucketEntries => entries.sort(([a], [b]) => Buffer.compare(a, b)))
  const path = join(directory, 'written.db')
  await fc.assert(
    fc.property(bucket, bucket, async (conf, logs) => {
      await new BoltFile(path).write({ conf, logs })
      expect(await entriesOf(path, 'conf')).toEqual(hex(conf))
      expect(await entriesOf(path, 'logs')).toEqual(hex(logs))
    }),
    { numRuns: 60 }
  )
})
