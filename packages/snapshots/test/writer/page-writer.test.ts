/** The writer refuses each page and index that the reader would refuse. */
import { randomBytes } from 'node:crypto'
import { rawBlock } from '@ipfs-cluster/dag'
import { expect, it } from '@jest/globals'
import type { Link } from '../../src/cache/upload-cache.ts'
import { MAX_TEXT, placeOf } from '../../src/format/pages.ts'
import type { EntryRow, Index } from '../../src/format/pages.ts'
import type { PageRange } from '../../src/tree/encrypted-directory.ts'
import { ObjectCache } from '../../src/writer/object-cache.ts'
import { PageWriter } from '../../src/writer/page-writer.ts'

const HEADER = {
  alias: 'a',
  owner: '',
  history: '0'.repeat(32),
  counter: 0,
  key: '1'.repeat(64),
  options: '',
  recipients: []
}
const METADATA = { mode: 0o700, uid: 0, gid: 0, mtimeNs: undefined }

const newLink = (): Link => ({ cid: rawBlock(randomBytes(16)).cid, size: 1 })
const row = (path: string, fields?: Partial<EntryRow>): EntryRow => ({
  type: 'file',
  path,
  size: 0,
  ...METADATA,
  ...fields
})

/** A page of the base of an edit. */
function linked(first: string, next?: string): PageRange {
  const places = { first: placeOf(row(first)), next: next === undefined ? undefined : placeOf(row(next)) }
  return { ...newLink(), ...places, name: '2'.repeat(32), sha256: '3'.repeat(64) }
}

type Pages = (EntryRow[] | PageRange)[]

async function write(pages: Pages, root?: Partial<Index['root']>): Promise<unknown> {
  const store = { put: async () => newLink(), directory: async () => newLink() }
  const writer = new PageWriter({ header: HEADER, identities: [], store, cache: new ObjectCache() })
  for (const page of pages) {
    if (!Array.isArray(page)) {
      await writer.addPage(page)
      continue
    }
    await writer.begin(placeOf(page[0]!))
    for (const each of page) writer.append({ row: each })
  }
  return writer.finish({ type: 'directory', ...METADATA, ...root })
}

it('accepts new and linked pages that are in order', async () => {
  await expect(write([[row('a'), row('b')], linked('c', 'e'), [row('e')]])).resolves.toBeDefined()
})

it.each<[string, Pages, string, Partial<Index['root']>?]>([
  ['a repeated name', [[row('a'), row('twin'), row('twin'), row('z')]], 'not in order at "twin"'],
  ['a name that is repeated in the next page', [[row('a'), row('twin')], [row('twin')]], 'not in order at "twin"'],
  ['a new page that reaches into a linked one', [[row('a'), row('d')], linked('c')], 'not in order at "c"'],
  ['a new page that begins inside a linked one', [linked('a', 'e'), [row('c')]], 'not in order at "c"'],
  ['a new page after the last linked one', [linked('a'), [row('c')]], 'not in order at "c"'],
  ['an invalid name', [[row('a/..')]], 'invalid file name: "a/.."'],
  ['a link without a target', [[row('link', { type: 'symlink', target: '' })]], 'from "link"'],
  ['a page that is too large', [[row('a'), row('b'.repeat(MAX_TEXT.page))]], 'too large'],
  ['two pages with one name', [linked('a', 'b'), linked('b')], 'the same name'],
  ['an invalid owner of the root', [[row('a')]], 'the index has an unknown format', { uid: -1 }],
  ['a root file without a row', [], 'has no row', { type: 'file' }]
])('refuses %s', async (_, pages, reason, root = {}) => {
  await expect(write(pages, root)).rejects.toMatchObject({
    code: 'ERR_FAILED',
    message: expect.stringContaining(reason),
    advice: expect.stringContaining('Nothing was pinned')
  })
})
