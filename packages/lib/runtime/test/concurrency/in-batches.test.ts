import { expect, it } from '@jest/globals'
import { inBatches } from '../../src/index.ts'

it('batches items by size and flushes the remainder', async () => {
  const batches = inBatches(ReadableStream.from([1, 2, 3, 9, 1]), 3, (item) => item)
  expect(await Array.fromAsync(batches)).toEqual([[1, 2], [3], [9], [1]])
  expect(await Array.fromAsync(inBatches(ReadableStream.from<number>([]), 3, (item) => item))).toEqual([])
})
