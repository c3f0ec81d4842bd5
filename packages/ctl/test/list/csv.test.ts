import { Readable } from 'node:stream'
import { emptyPin, parseCid, POLICY_KEY, Time } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { streamUserText } from '@ipfs-cluster/runtime'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { readCell, writeCell } from '../../src/output/csv/cell.ts'
import { CELLS } from '../../src/list/csv-columns.ts'
import { csvForm } from '../../src/output/csv/form.ts'
import { readList } from '../../src/list/read-list.ts'
import { messageAt } from '../../src/list/row.ts'
import type { ListOptions, Row } from '../../src/list/row.ts'

const A = 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'
const B = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'

/** Reads a list that arrives byte by byte. */
function rowsOf(text: string, options?: ListOptions): Promise<Row[]> {
  const chunks = Readable.from([...Buffer.from(text)].map((byte) => Buffer.of(byte)))
  return Array.fromAsync(readList(streamUserText({ name: 'pins.csv', chunks }), options))
}

async function namesOf(text: string): Promise<string[]> {
  return (await rowsOf(text)).map((row) =>
    'error' in row ? messageAt(row.place, row.error) : `${String(row.target)} ${row.options.name}`
  )
}

const csvOf = (...pins: Partial<Pin>[]): string =>
  csvForm().list(
    { json: () => null, csv: CELLS },
    pins.map((pin) => ({ ...emptyPin(parseCid(A)), ...pin }))
  )

describe('a cell', () => {
  it.each([
    '=x',
    '+1',
    '-a',
    '@x',
    "'=x",
    '007',
    '1e5',
    '2024-01-02',
    '1/2',
    '12:30 PM',
    'Jan 5',
    '5%',
    'TRUE',
    '#N/A'
  ])('protects %j from a spreadsheet', (text) => expect(writeCell(text)).toBe(`'${text}`))

  it.each(['', 'Atlas, 1910', 'a\nb', '地図', 'IMG_0042.jpg', 'May', A])('leaves %j as it is', (text) =>
    expect(writeCell(text)).toBe(text)
  )

  it.each(["'90s music", "'tis", `'"x`])('keeps the apostrophe that a user has typed in %j', (text) =>
    expect(readCell(text)).toBe(text)
  )
})

describe('a list in CSV', () => {
  it('returns each name and metadata value as it was written', async () => {
    const unit = fc.oneof(
      fc.constantFrom(...`'",;=\\ \t\r\n#07e-\u00a0\u001b\0\uFEFF`),
      fc.string({ unit: 'binary', minLength: 1, maxLength: 1 })
    )
    const text = fc.string({ unit, maxLength: 6 })
    await fc.assert(
      fc.asyncProperty(text, text, async (name, value) => {
        expect(await rowsOf(csvOf({ name, metadata: { key: value } }))).toMatchObject([
          { options: { name, metadata: { key: value } } }
        ])
      }),
      { seed: 1, numRuns: 500 }
    )
  })

  it('returns the options of each pin, and skips shards', async () => {
    const expireAt = Time.parse('2030-01-31T12:00:00Z')
    const options = { mode: 'direct', replicationFactorMin: 2, replicationFactorMax: 3, expireAt } as const
    const metadata = { [POLICY_KEY]: 'cold', collection: 'maps' }
    expect(await rowsOf(csvOf({ ...options, metadata }, { type: 'shard-pin' }, { type: 'meta-pin' }))).toMatchObject([
      { options: { ...options, metadata } },
      { isSharded: true, place: { number: 4 } }
    ])
  })

  it.each([
    ['commas', `cid,name\n${A},"a, b"\n${B},c`],
    ['semicolons and CRLF', `CID;Name\r\n${A};a, b\r\n${B};c\r\n`],
    ['tabs, and an empty first column', `\tname\tCid\n\ta, b\t${A}\n\tc\t${B}\n`],
    ['bars and spaces', `cid | name\n${A} | a, b\n${B} | c`],
    ['quotes around each cell', `"cid","name"\n"${A}","a, b"\n"${B}","c"`],
    ['a title and empty rows', `My "pins",\n,\n\ncid,name\n,\n${A},"a, b"\n\n${B},c\n,\n`],
    ['the hint of Excel', `sep=;\ncid;name\n${A};a, b\n${B};c`],
    ['a repeated header', `cid,name\n${A},"a, b"\ncid,name\n${B},c`],
    ['two joined exports', `\uFEFFcid,name\n${A},"a, b"\n\uFEFFcid,name\n${B},c`],
    ['URLs', `cid,name\nipfs://${A},"a, b"\n/ipfs/${B},c`]
  ])('is read with %s', async (_, text) => expect(await namesOf(text)).toEqual([`${A} a, b`, `${B} c`]))

  it.each([
    ['nonsense,a,1', 'invalid CID "nonsense"'],
    [',a,1', 'an entry has no CID'],
    [`${A},a,b,1`, 'the row has 4 cells'],
    [`${A},a,two`, `${A} (a): invalid replication_factor_min "two"`],
    [`${A},a,"1,000"`, `${A} (a): invalid replication_factor_min`]
  ])('reports the row %j with its number, and continues', async (row, message) => {
    expect(await namesOf(`Title\ncid,name,replication_factor_min\n${A},"a\nb",1\n${row}\n${B},c,`)).toEqual([
      `${A} a\nb`,
      expect.stringContaining(`row 4: ${message}`),
      `${B} c`
    ])
  })

  it.each([`${B},"open\n${A},b`, `${B},"a"b\n${A},b`])('ends at the misplaced quote in %j', async (rest) => {
    expect(await namesOf(`cid,name\n${A},a\n${rest}`)).toEqual([`${A} a`, expect.stringMatching(/^row 3: a quote/)])
  })

  it('reads headers and values as a spreadsheet formats them', async () => {
    const options = { replicationFactorMin: 2, replicationFactorMax: 3, expireAt: Time.parse('2030-01-31T12:00:00Z') }
    const header = 'CID,Replication Factor Min,replication-factor-max,Expire At'
    expect(await rowsOf(`${header}\n${A},2.0,3.00E+00,2030-01-31 12:00:00Z`)).toMatchObject([{ options }])
  })

  it('refuses two columns for one option', async () => {
    expect(await namesOf(`cid,name,Name\n${A},a,b`)).toEqual(['row 1: the header has two columns "name"'])
  })

  it('states only the options that have a column, and reports unknown columns', async () => {
    const ignored: (readonly string[])[] = []
    const onIgnored = (columns: readonly string[]): unknown => ignored.push(columns)
    const rows = await rowsOf(`cid,Shelf,Metadata.Room,metadata.old\n${A},3,b,`, { onIgnored })
    expect(rows).toEqual([expect.objectContaining({ options: { metadata: { Room: 'b', old: null } } })])
    expect(ignored).toEqual([['Shelf']])
  })
})
