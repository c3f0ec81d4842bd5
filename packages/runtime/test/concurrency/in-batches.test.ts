import { expect, it } from '@jest/globals'
import { inBatches } from '../../src/index.ts'

it('collects items until they have the size, and passes on the rest', async () => {
  const batches = inBatches(ReadableStream.from([1, 2, 3, 9, 1]), 3, (item) => item)
  expect(await Array.fromAsync(batches)).toEqual([[1, 2], [3], [9], [1]])
  expect(await Array.fromAsync(inBatches(ReadableStream.from<number>([]), 3, (item) => item))).toEqual([])
})
