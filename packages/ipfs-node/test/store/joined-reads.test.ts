import { expect, it } from '@jest/globals'
import { JoinedReads } from '../../src/store/joined-reads.ts'

const FILE = Buffer.from(Array.from({ length: 1 << 20 }, (_, i) => i % 251))

function open(badByte = -1): { reads: JoinedReads; calls: number[] } {
  const calls: number[] = []
  const reads = new JoinedReads(async (offset, length) => {
    calls.push(length)
    if (offset <= badByte && badByte < offset + length) throw new Error('read EIO')
    return FILE.subarray(offset, offset + length)
  })
  return { reads, calls }
}

it('reads neighbors with one call, whatever their order, and distant blocks by themselves', async () => {
  const { reads, calls } = open()
  const offsets = [2000, 0, 900_000, 1000, 1000]
  const blocks = await Promise.all(offsets.map((offset) => reads.read(offset, 100)))
  expect(blocks).toEqual(offsets.map((offset) => FILE.subarray(offset, offset + 100)))
  expect(calls).toEqual([2100, 100])
})

it.each([
  { badByte: 500, expected: ['fulfilled', 'fulfilled', 'fulfilled'] },
  { badByte: 1050, expected: ['fulfilled', 'rejected', 'fulfilled'] }
])('fails only the block that contains the bad byte $badByte', async ({ badByte, expected }) => {
  const { reads } = open(badByte)
  const results = await Promise.allSettled([0, 1000, 2000].map((offset) => reads.read(offset, 100)))
  expect(results.map(({ status }) => status)).toEqual(expected)
})

it('returns fewer bytes at the end of the file', async () => {
  const { reads } = open()
  const blocks = await Promise.all([-150, -50, 50].map((offset) => reads.read(FILE.length + offset, 100)))
  expect(blocks.map(({ length }) => length)).toEqual([100, 50, 0])
})
