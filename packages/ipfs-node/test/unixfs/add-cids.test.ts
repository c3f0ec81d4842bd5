import { readFileSync } from 'node:fs'
import { lines, startNode } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it } from '@jest/globals'

interface Case {
  name: string
  query: string
  contentType: string
  body: string
  expected: { name: string; cid: string; size: number }[]
}

const cases = JSON.parse(readFileSync(new URL('../fixtures/add-cids.json', import.meta.url), 'utf8')) as Case[]

describe('the CIDs of added files', () => {
  it.each(cases)('match those of Go: $name', async ({ query, contentType, body, expected }) => {
    const { post } = await startNode()
    const response = await post(`add?${query}`, { body, headers: { 'Content-Type': contentType } })
    const added = (await lines(response)).map(({ Hash, Name, Size }) => ({ name: Name, cid: Hash, size: Number(Size) }))
    const byCid = (a: { cid: unknown }, b: { cid: unknown }): number => String(a.cid).localeCompare(String(b.cid))
    // Kubo reports the CID as the name of a file without one.
    const wanted = expected.map((entry) =>
      entry.name === '' && !query.includes('wrap') ? { ...entry, name: entry.cid } : entry
    )
    expect(added.sort(byCid)).toEqual(wanted.sort(byCid))
  })
})
