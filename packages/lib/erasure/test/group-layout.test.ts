import { blockKey, rawBlock } from '@ipfs-cluster/dag'
import { range, StoredContent } from '@ipfs-cluster/testing/erasure/shards'
import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { GroupFilter, GroupLayout } from '../src/group-layout.ts'
import { ShardList } from '../src/shard-list.ts'

const CODE = { data: 3, parity: 2 }
const blockOf = (number: number, size = 8): ReturnType<typeof rawBlock> =>
  rawBlock(Buffer.from(String(number).padEnd(size)))

it('ranks the data blocks in the order of the add, and finds no others', async () => {
  await fc.assert(
    fc.property(fc.array(fc.integer({ min: 4, max: 300 }), { minLength: 1, maxLength: 60 }), async (sizes) => {
      const blocks = sizes.map((size, i) => blockOf(i, size))
      const lists = await new StoredContent(blocks, CODE).lists(0)
      const layout = new GroupLayout({ code: CODE, list: new ShardList() }, lists)
      expect(layout.dataEnd).toBe(blocks.length)
      for (const [rank, { cid, data }] of blocks.entries()) {
        expect(blockKey(layout.blockAt(rank).cid)).toBe(blockKey(cid))
        expect(layout.sizeAt(rank)).toBe(data.length)
        expect(layout.blockAt(layout.rankOf(cid)!).cid).toEqual(layout.blockAt(rank).cid)
        expect(layout.filter.mayHave(GroupFilter.keyOf(cid.multihash.bytes))).toBe(true)
      }
      expect(layout.rankOf(blockOf(-1).cid)).toBeUndefined()
    }),
    { numRuns: 30 }
  )
})

it('prefers the copy in the index shard, and takes less than 100 bytes for each block', () => {
  const lists = range(0, 6).map(() => new ShardList(34 * 1000))
  for (const number of range(0, 6000)) lists[number % 6]!.add(blockOf(number % 5999).cid, 8)
  const layout = new GroupLayout({ code: CODE, list: lists.pop()! }, lists)
  expect(layout.rankOf(blockOf(0).cid)).toBeGreaterThanOrEqual(layout.parityEnd)
  expect(layout.byteLength).toBeLessThan(100 * 6000)
})
