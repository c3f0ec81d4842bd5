import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from '@jest/globals'
import { readGoDatastore } from '../src/index.ts'
import { unpackFixtures } from '../test-suites/fixtures.ts'
import type { Fixture } from '../test-suites/fixtures.ts'

const fixtures = await unpackFixtures()
afterAll(() => fixtures[Symbol.dispose]())

function linesOf({ engine, location }: Pick<Fixture, 'engine' | 'location'>): string[] {
  const lines = new Map<string, string>()
  for (const changes of readGoDatastore(engine, location)) {
    for (const { key, value } of changes) {
      if (value === undefined) lines.delete(key)
      else lines.set(key, [key, value.length, hashOf(value).slice(0, 16)].join('\t'))
    }
  }
  return [...lines.values()].sort()
}

function hashOf(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}

/** Hashes of all files. Of sparse ones the start: nothing else is in them. */
function filesOf(location: string): string[] {
  return readdirSync(location).map((name) => {
    const path = join(location, name)
    return /killed.*\.(mem|vlog)$/.test(path) ? name : `${name} ${hashOf(readFileSync(path))}`
  })
}

describe('every key and value is read, and no file is changed', () => {
  it.each([
    ['Pebble of v1.1.6', 'pebble-24'],
    ['Pebble of v1.1.6, killed', 'pebble-24-killed'],
    ['Pebble with tables of old and new releases', 'pebble-24-upgraded'],
    ['Pebble with snappy', 'pebble-24-snappy'],
    ['Pebble with zstd', 'pebble-24-zstd'],
    ['Pebble with tables of version 6', 'pebble-21'],
    ['Pebble of v1.1.3', 'pebble-19'],
    ['Pebble of v1.0.8', 'pebble-16'],
    ['Pebble of v1.0.8 with zstd', 'pebble-16-zstd'],
    ['Pebble with tables of RocksDB', 'pebble-13'],
    ['Pebble of v1.0.5', 'pebble-01-snappy'],
    ['Badger 3', 'badger3'],
    ['Badger 3, killed', 'badger3-killed'],
    ['Badger 3 after garbage collection', 'badger3-gc'],
    ['Badger 3 with snappy', 'badger3-snappy'],
    ['Badger 3 with zstd', 'badger3-zstd'],
    ['Badger 1.6', 'badger'],
    ['Badger 1.6, killed', 'badger-killed'],
    ['Badger 1.6 after garbage collection', 'badger-gc']
  ])('%s', (_, name) => {
    const fixture = fixtures.get(name)
    const before = filesOf(fixture.location)
    expect(linesOf(fixture)).toEqual(fixture.entries.toSorted())
    expect(filesOf(fixture.location)).toEqual(before)
  })
})

it('reports unsupported features', () => {
  const fixture = fixtures.get('pebble-24-minlz-refuse')
  expect(() => linesOf(fixture)).toThrow(
    expect.objectContaining({ reason: 'unsupported', message: expect.stringContaining('MinLZ') })
  )
})
