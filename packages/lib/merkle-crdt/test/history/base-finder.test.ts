import { PEER_A } from '@ipfs-cluster/testing/merkle-crdt/replicas'
import { chainOf } from '@ipfs-cluster/testing/merkle-crdt/support'
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { BaseFinder } from '../../src/history/base-finder.ts'
import type { HistoryReport } from '../../src/index.ts'

const { id, cid } = chainOf(1)[0]!

function finderFor(keepsAll: boolean, changes: Partial<HistoryReport>): BaseFinder {
  const report = {
    isArchive: false,
    isPruned: false,
    hasBlocks: false,
    folded: [cid],
    blocks: 1,
    size: 1e8,
    ...changes
  }
  return new BaseFinder({ providers: [PEER_A], ask: async () => new Map([[PEER_A, report]]) }, keepsAll)
}

async function joins(finder: BaseFinder, waited: number, isFirst = false): Promise<boolean> {
  return (await finder.find({ wanted: new Map([[id, waited]]), isFirst }, new AbortController().signal)) !== undefined
}

beforeEach(() => void jest.useFakeTimers())
afterEach(() => void jest.useRealTimers())

it('lets an archive join only for a deleted block that no peer supplies', async () => {
  expect(await joins(finderFor(true, {}), 60_000, true)).toBe(false)
  expect(await joins(finderFor(true, { isPruned: true }), 5000, true)).toBe(false)
})

it('lets an archive wait for other peers after it has learned that a block is deleted', async () => {
  const finder = finderFor(true, { isPruned: true })
  expect(await joins(finder, 60_000)).toBe(false)
  expect(finder.awaited).toEqual([id])
  jest.advanceTimersByTime(15_000)
  expect(await joins(finder, 75_000)).toBe(true)
})

it('lets a new replica join at once, if the base has a wanted block', async () => {
  expect(await joins(finderFor(false, {}), 0, true)).toBe(true)
  expect(await joins(finderFor(false, { folded: [] }), 0, true)).toBe(false)
})

it('fetches available blocks until a join would have been faster', async () => {
  const finder = finderFor(false, {})
  const results = []
  for (let i = 0; i < 3; i++, jest.advanceTimersByTime(30_000)) results.push(await joins(finder, 0))
  expect(results).toEqual([false, false, true])
})

it('avoids a provider for a while after a failure', async () => {
  const finder = finderFor(false, {})
  finder.onFailure(PEER_A)
  expect(await joins(finder, 0, true)).toBe(false)
  jest.advanceTimersByTime(2000)
  expect(await joins(finder, 0, true)).toBe(true)
})
