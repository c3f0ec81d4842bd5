import { createHmac, hkdfSync } from 'node:crypto'
import { compareText, nameFromBytes, parseCid } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import {
  formatIndex,
  formatPage,
  formatRow,
  parseIndex,
  parsePage,
  rowKey,
  sortKey,
  subtreeKey
} from '../../src/format/pages.ts'
import type { Index, Row } from '../../src/format/pages.ts'
import { isFileName } from '../../src/system-path.ts'

const IDENTITY = 'AGE-SECRET-KEY-1OWN'

const byte = fc.oneof(fc.constantFrom(...Buffer.from('\\xe9tn\t\n\r!.é\x01')), fc.integer({ min: 1, max: 255 }))
const name = fc
  .array(byte, { minLength: 1, maxLength: 5 })
  .map((bytes) => nameFromBytes(Uint8Array.from(bytes)))
  .filter(isFileName)
const path = fc.array(name, { minLength: 1, maxLength: 3 }).map((steps) => steps.join('/'))
const byKey = (a: string, b: string): number => compareText(sortKey(a), sortKey(b))

const index: Index = {
  alias: 'bob:home',
  owner: 'bob',
  history: 'e'.repeat(32),
  counter: 7,
  time: 1_700_000_000,
  isIncomplete: true,
  key: 'a'.repeat(64),
  options: 'b'.repeat(64),
  root: { type: 'directory', mode: 0o750, uid: 1, gid: 2, mtimeNs: -1_500_000_000n },
  recipients: [{ key: 'age1abc', role: 'user:carol' }],
  pages: [
    {
      name: 'c'.repeat(32),
      cid: parseCid('bafkqaaa'),
      size: 9,
      sha256: 'e'.repeat(64),
      first: { path: 'a\nmac\tb', position: 5 }
    }
  ]
}

it('reads the rows that it has written, with any bytes as names and any time', async () => {
  const row = fc.record({
    path,
    target: name,
    mtimeNs: fc.option(fc.bigInt(-(10n ** 19n), 10n ** 19n), { nil: undefined })
  })
  await fc.assert(
    fc.property(fc.uniqueArray(row, { selector: (each) => each.path }), (some) => {
      const rows = some.map((each): Row => ({ type: 'symlink', mode: 0o777, uid: 0, gid: 0, size: 0, ...each }))
      rows.sort((a, b) => byKey(a.path, b.path))
      expect(parsePage(Buffer.from(formatPage(rows.map(formatRow))).toString())).toEqual(rows)
    })
  )
})

it('sorts a directory before its entries, and gives its subtree one prefix', async () => {
  await fc.assert(
    fc.property(path, path, (a, b) => {
      expect(byKey(a, `${a}/${b}`)).toBeLessThan(0)
      for (const other of [b, `${a}/${b}`, `${a}${b}`])
        expect(sortKey(other).startsWith(subtreeKey(a))).toBe(other.startsWith(`${a}/`))
    })
  )
})

it('sorts rows by their paths, and the parts of a file by their positions', async () => {
  const place = fc.record({ path, position: fc.maxSafeNat() })
  await fc.assert(
    fc.property(place, place, (a, b) => {
      const order = (x: typeof a, y: typeof a): number => Math.sign(compareText(rowKey(x), rowKey(y)))
      expect(order(a, b)).toBe(Math.sign(byKey(a.path, b.path) || a.position - b.position))
      expect(order(a, { ...a, position: b.position })).toBe(Math.sign(a.position - b.position))
    })
  )
})

it('authenticates an index as its specification says', () => {
  const text = formatIndex(index, [IDENTITY])
  const body = text.slice(0, text.lastIndexOf('mac\t'))
  const key = Buffer.from(hkdfSync('sha256', IDENTITY, '', 'ipfs-cluster-index 4', 32))
  expect(text).toBe(`${body}mac\t${createHmac('sha256', key).update(body).digest('hex')}\n`)
  expect(parseIndex(text, ['AGE-SECRET-KEY-1OTHER', IDENTITY])).toEqual({ index, isAuthentic: true })
  expect(parseIndex(formatIndex(index, []), [IDENTITY]).isAuthentic).toBe(false)
})

it('accepts no changed index as authentic', () => {
  const text = formatIndex(index, [IDENTITY])
  const isAuthentic = (changed: string): boolean => {
    try {
      return parseIndex(changed, [IDENTITY]).isAuthentic
    } catch {
      return false
    }
  }
  const replaced = Array.from(text, (each, i) => text.slice(0, i) + (each === '1' ? '2' : '1') + text.slice(i + 1))
  const appended = [
    'recipient\tage1evil\tnamed\n',
    `page\t${'d'.repeat(32)}\tbafkqaaa\t1\t${'e'.repeat(64)}\t0\tz\n`
  ].map((line) => text + line)
  expect([...replaced, ...appended].filter(isAuthentic)).toEqual([])
})

it('counts the lines of an index before it parses them', () => {
  expect(() => parseIndex(formatIndex(index, []) + 'x\n'.repeat(400_000), [])).toThrow('too many lines')
})
