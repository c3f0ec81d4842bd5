import { stripVTControlCharacters } from 'node:util'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import stringWidth from 'string-width'
import { peerList } from '../../src/output/peer-list.ts'
import type { Block, Cell, Columns, Printer } from '../../src/output/printer.ts'
import { TableForm } from '../../src/output/table/form.ts'
import { TableStream } from '../../src/output/table/stream.ts'
import { PLAIN } from '../../src/output/text/paint.ts'

const CID = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const columns: Columns = { CID: 'id', SIZE: 'optional', NAME: 'text', STATE: 'fixed', MORE: 'wide', NOTES: 'note' }
const printer: Printer<Block> = { json: () => null, view: (block) => [block] }

function render(width: number, block: Block, { isWide = false, paint = PLAIN } = {}): string[] {
  const form = new TableForm({ width, isWide, paint })
  return (form.one(printer, block) + form.end()).split('\n').slice(0, -1)
}

describe('a table', () => {
  const table = { columns, rows: [[CID, 12, '写真のアルバム.tar', 'error', 'x', 'disk full']] }

  it.each([
    [100, [`${'CID'.padEnd(59)}  SIZE  NAME                STATE`, `${CID}  12    写真のアルバム.tar  error`]],
    [80, [`${'CID'.padEnd(59)}  NAME          STATE`, `${CID}  写真のアル…   error`]],
    [40, ['CID', '  SIZE  NAME                STATE', CID, '  12    写真のアルバム.tar  error']]
  ])('fits %i columns', (width, lines) => {
    expect(render(width, table)).toEqual([...lines, '  disk full'])
  })

  it('prints each row on one line in a pipe, with further columns in the format wide', () => {
    expect(render(Infinity, table)[1]).toBe(`${CID}  12    写真のアルバム.tar  error  disk full`)
    expect(render(Infinity, table, { isWide: true })[1]).toContain('error  x     disk full')
  })

  it('stays aligned and within the width for any names, and keeps each CID', async () => {
    const unit = fc.constantFrom('a', ' ', '写', '👩‍👩‍👧', 'e\u0301', '\n', '\t', '\u001b[31m', '\u202e', '\u009b')
    const names = fc.array(fc.string({ unit, size: 'medium' }), { minLength: 1 })
    const paint = { ...PLAIN, good: (text: string) => `\u001b[32m${text}\u001b[0m` }
    await fc.assert(
      fc.property(names, fc.integer({ min: 20, max: 200 }), (texts, width) => {
        const rows = texts.map((text): Cell[] => [CID, 1, { text, tone: 'good' }, 'STATE'])
        const lines = render(width, { columns, rows })
        expect(lines.filter((line) => line.startsWith(CID))).toHaveLength(rows.length)
        expect(lines.join('')).not.toMatch(/[\p{Cc}\p{Bidi_Control}]/u)
        const widths = lines.filter((line) => line !== CID && line !== 'CID').map((line) => stringWidth(line))
        expect(widths).toEqual(new Array(rows.length + 1).fill(Math.min(width, ...widths)))
        expect(render(width, { columns, rows }, { paint }).map(stripVTControlCharacters)).toEqual(lines)
      })
    )
  })

  it('does not pad all rows to the width of one huge name', () => {
    const rows = ['a\n'.repeat(200_000), 'b'].map((name) => [CID, 1, name, 'ok'])
    expect(render(Infinity, { columns, rows })[2]?.length).toBeLessThan(400)
  })
})

describe('a streamed table', () => {
  it.each([
    [80, 20_000],
    [Infinity, 20_000]
  ])('of width %d aligns %i rows, and buffers at most 500', (width, count) => {
    const stream = new TableStream({ CID: 'id', NAME: 'text', STATE: 'fixed' }, { width, isWide: false, paint: PLAIN })
    const lengths = new Set<number>()
    let printed = 0
    let backlog = 0
    for (let i = 0; i < count; i++) {
      const lines = stream
        .add([CID, `backup-${i}`, 'error'])
        .split('\n')
        .slice(0, -1)
      for (const line of lines) lengths.add(line.length)
      printed += lines.length
      backlog = Math.max(backlog, i - printed)
    }
    expect([lengths.size, printed, stream.end()]).toEqual([1, count + 1, ''])
    expect(backlog).toBeLessThan(500)
  })

  it('repeats the header if a longer CID moves the columns', () => {
    const stream = new TableStream({ CID: 'id', N: 'fixed' }, { width: 80, isWide: false, paint: PLAIN })
    const texts = ['abc', 'abcde', 'a'].map((cid) => stream.add([cid, 1]) + stream.flush())
    expect(texts).toEqual(['CID  N\nabc  1\n', 'CID    N\nabcde  1\n', 'a      1\n'])
  })
})

describe('details', () => {
  const block: Block = {
    details: [
      [['Problem:'], 'the disk of this peer is almost full'],
      [['Empty:'], '']
    ]
  }

  it('wrap beside their labels, or below them on a narrow terminal', () => {
    expect(render(40, block)).toEqual(['Problem:  the disk of this peer is', '          almost full'])
    expect(render(30, block)).toEqual(['Problem:', '  the disk of this peer is', '  almost full'])
  })

  it.each([
    [40, 1000],
    [40, 20_000],
    [Infinity, 20_000]
  ])('of width %d keep all of %i words', (width, count) => {
    const lines = render(width, { details: [[['A'], '写真 '.repeat(count)]] })
    expect(lines.join('').match(/写真/g)).toHaveLength(count)
  })
})

it('never wraps a quoted command', async () => {
  const command = '"ipfs-cluster-ctl peers drain --wait node2".'
  await fc.assert(
    fc.property(fc.lorem({ maxCount: 30 }), fc.integer({ min: 1, max: 120 }), (words, width) => {
      const text = `${words} ${command} ${words}`
      const blocks: Block[] = [text, { details: [[['Fix:'], text]] }, { columns, rows: [[CID, 1, '', '', '', text]] }]
      for (const block of blocks) expect(render(width, block).join('\n')).toContain(command)
    })
  )
})

it.each([
  ['node10 node2', 12, 'node2,node10'],
  ['node3 node1 node5 node2', 12, 'node[1-3,5]'],
  ['node3 node1 node5 node2', 8, '4 peers'],
  ['node01 node02', 12, 'node0[1-2]'],
  ['berlin1 tokyo2', 12, '2 peers']
])('lists the peers %j in %i columns as %j', (names, width, expected) => {
  expect(render(width, { columns: { PEERS: 'text' }, rows: [[peerList(names.split(' '))]] })[1]).toBe(expected)
})

it('gives the space that an abbreviation saves to other columns', () => {
  const rows = [[peerList(['node1', 'node2', 'node3']), 'holiday-photos.tar']]
  expect(render(30, { columns: { PEERS: 'text', NAME: 'text' }, rows })[1]).toBe('node[1-3]  holiday-photos.tar')
})
