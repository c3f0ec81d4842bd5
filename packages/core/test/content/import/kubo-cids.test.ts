import { readFileSync } from 'node:fs'
import { cidToText } from '@ipfs-cluster/api'
import { file, noise, runAdd } from '@ipfs-cluster/testing/core/content/import/support'
import { describe, expect, it } from '@jest/globals'
import type { AddParams } from '@ipfs-cluster/api'
import type { AddEntry } from '../../../src/content/import/interface.ts'

type Params = Partial<AddParams>

/** CIDs by `ipfs add --only-hash --max-file-links=174` of Kubo 0.44, for the same content and options. */
interface Recorded {
  /** Length of the content, options, CID. */
  files: [number, Params, string][]
  hashes: [number, Params, string][]
  entries: Record<string, [path: string, kind: AddEntry['kind'], content: string][]>
  /** Key in `entries`, options, CID. */
  folders: [string, Params, string][]
  /** Number of files, length of their names, options, CID. */
  large: [number, number, Params, string][]
}

const fixture = new URL('../../fixtures/kubo-cids.json', import.meta.url)
const recorded = JSON.parse(readFileSync(fixture, 'utf8')) as Recorded

async function rootOf(entries: Iterable<AddEntry>, params: Params): Promise<string> {
  const { outputs, error } = await runAdd(entries, params)
  expect(error).toBeUndefined()
  return cidToText(outputs.at(-1)!.cid!)
}

describe('the CID of Kubo', () => {
  it.each(recorded.files)('for %d bytes with %j', async (length, params, cid) => {
    expect(await rootOf([file('f', noise(length, 7))], params)).toBe(cid)
  })

  it.each(recorded.hashes)('for %d bytes with %j', async (length, params, cid) => {
    expect(await rootOf([file('f', noise(length, 7))], params)).toBe(cid)
  })

  it.each(recorded.folders)('for the directory %s with %j', async (name, params, cid) => {
    const entries = recorded.entries[name]!.map(([path, kind, content]) => ({ ...file(path, content), kind }))
    expect(await rootOf(entries, params)).toBe(cid)
  })

  it.each(recorded.large)(
    'for a directory of %d files with names of %d characters and %j',
    async (count, length, params, cid) => {
      const entries = Array.from({ length: count }, (_, i) =>
        file(`d/${String(i).padStart(length, 'n')}`, String(i % 10))
      )
      expect(await rootOf(entries, params)).toBe(cid)
    }
  )
})
