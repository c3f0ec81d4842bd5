import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { readGoDatastore, UnreadableDatastoreError } from '../../packages/lib/go-datastores/src/index.ts'
import type { GoEngine } from '../../packages/lib/go-datastores/src/index.ts'
import { unpackFixtures } from '../../packages/lib/go-datastores/test-suites/fixtures.ts'

/** Files that may end in a partial write. */
const LOGS = /\.(log|mem)$|^000000\.vlog$/

/** Files that need not be read. */
const UNUSED = /^(OPTIONS|LOCK|DISCARD|KEYREGISTRY)/

const fixtures = await unpackFixtures()
let directory: string
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'go-datastores-damage-'))
})
afterAll(() => {
  fixtures[Symbol.dispose]()
  rmSync(directory, { recursive: true })
})

type Content = ReadonlyMap<string, string>

function read(engine: GoEngine, location: string): Content {
  const entries = new Map<string, string>()
  for (const changes of readGoDatastore(engine, location)) {
    for (const { key, value } of changes) {
      if (value === undefined) entries.delete(key)
      else entries.set(key, Buffer.from(value).toString('base64'))
    }
  }
  return entries
}

/** Content of a damaged copy; undefined if it is refused. */
function readDamaged(engine: GoEngine, location: string): Content | undefined {
  try {
    return read(engine, location)
  } catch (err) {
    if (err instanceof UnreadableDatastoreError) return undefined
    throw err
  }
}

/** Replaces the content of a file in place. If it were emptied first, ext4 would wait for the disk each time. */
function overwrite(path: string, bytes: Uint8Array): void {
  writeFileSync(path, bytes, { flag: 'r+' })
  truncateSync(path, bytes.length)
}

/** Number of keys that are missing or have another value. */
function lostOf(before: Content, after: Content): number {
  return [...before].filter(([key, value]) => after.get(key) !== value).length
}

/** Damages each fixture in a number of random places. */
export function testDamage({ flips, truncations }: { flips: number; truncations: number }): void {
  describe.each([
    'pebble-24',
    'pebble-24-killed',
    'pebble-24-zstd',
    'pebble-16',
    'pebble-01-snappy',
    'badger3',
    'badger3-zstd',
    'badger',
    'badger-gc',
    'badger-killed'
  ])('%s', (name) => {
    const { engine, location } = fixtures.get(name)
    const copy = (): string => {
      const to = join(directory, name)
      rmSync(to, { recursive: true, force: true })
      cpSync(location, to, { recursive: true })
      return to
    }
    const files = readdirSync(location).filter(
      (file) => !UNUSED.test(file) && readFileSync(join(location, file)).length
    )

    it('with a flipped bit is refused or read without loss, except for the last write of a log', async () => {
      const before = read(engine, location)
      const damaged = copy()
      const anywhere = fc.record({
        file: fc.constantFrom(...files),
        place: fc.double({ min: 0, max: 1, maxExcluded: true, noNaN: true }),
        bit: fc.nat(7)
      })
      await fc.assert(
        fc.property(anywhere, ({ file, place, bit }) => {
          const whole = readFileSync(join(damaged, file))
          const bytes = Buffer.from(whole)
          const at = Math.floor(place * bytes.length)
          bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << bit), at)
          overwrite(join(damaged, file), bytes)
          const after = readDamaged(engine, damaged)
          overwrite(join(damaged, file), whole)
          if (after === undefined) return
          // A batch of a Go peer contains several keys.
          expect(lostOf(before, after)).toBeLessThanOrEqual(LOGS.test(file) ? 20 : 0)
        }),
        { numRuns: flips }
      )
    })

    it('is refused if a file is truncated, except for the last log', async () => {
      const before = read(engine, location)
      const damaged = copy()
      const anywhere = fc.record({
        file: fc.constantFrom(...files),
        share: fc.double({ min: 0, max: 1, maxExcluded: true, noNaN: true })
      })
      await fc.assert(
        fc.property(anywhere, ({ file, share }) => {
          const whole = readFileSync(join(damaged, file))
          const lostAt = (length: number): number => {
            overwrite(join(damaged, file), whole.subarray(0, length))
            const after = readDamaged(engine, damaged)
            return after === undefined ? 0 : lostOf(before, after)
          }
          const length = Math.floor(share * whole.length)
          // A manifest that is truncated between two edits is a valid earlier one.
          const lost = lostAt(length) === 0 ? 0 : lostAt(length - 1)
          overwrite(join(damaged, file), whole)
          if (!LOGS.test(file)) expect(lost).toBe(0)
        }),
        { numRuns: truncations }
      )
    })

    it('is refused if a table is missing', () => {
      const damaged = copy()
      for (const file of files.filter((one) => one.endsWith('.sst'))) {
        renameSync(join(damaged, file), join(directory, 'table'))
        expect(() => read(engine, damaged)).toThrow(/missing/)
        renameSync(join(directory, 'table'), join(damaged, file))
      }
    })
  })
}
