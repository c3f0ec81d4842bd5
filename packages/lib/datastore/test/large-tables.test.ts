import { expect, it } from '@jest/globals'
import { shouldCompact } from '../src/large-tables.ts'

const MIB = 1024 * 1024

const HEAD = `                               Compactions
Level  Files Size(MB) Time(sec) Read(MB) Write(MB)
--------------------------------------------------
`
const IMPORTED = `${HEAD}  0        3       59         0        0         0\n  2        1       24         0        0         0\n`

it.each([
  ['tables of an import', IMPORTED, 1000, true],
  ['them on a disk with space for all tables and some writes', IMPORTED, 99, true],
  ['them on a disk with less space', IMPORTED, 98, false],
  ['usual tables', `${HEAD}  0        3       10         0        0         0\n`, 1000, false],
  [
    'a large table that overlaps with no other',
    `${HEAD}  2        1       24         0        0         0\n`,
    1000,
    false
  ],
  ['an empty store', HEAD, 1000, false]
])('decides whether to compact %s', (_, stats, freeMib, expected) => {
  expect(shouldCompact(stats, { maxTableSize: 8 * MIB, freeBytes: freeMib * MIB })).toBe(expected)
})
