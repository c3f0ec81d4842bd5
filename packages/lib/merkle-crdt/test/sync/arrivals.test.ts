import { blockUpon } from '@ipfs-cluster/testing/merkle-crdt/support'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { makeBlock } from '../../src/blocks/delta-block.ts'
import type { DeltaBlock } from '../../src/blocks/delta-block.ts'
import { MAX_BUFFERED_SIZE, MAX_MERGED_BLOCKS, MAX_MERGED_CHANGES } from '../../src/defaults.ts'
import { Arrivals } from '../../src/sync/arrivals.ts'

/** A block that changes that many keys. */
function blockOf(changes: number, label: number): DeltaBlock {
  const elements = Array.from({ length: changes }, (_, i) => ({ key: `${label} ${i}`, value: new Uint8Array(1) }))
  return makeBlock({ elements, tombstones: [], priority: 1 }, [])
}

const changesOf = (blocks: readonly DeltaBlock[]): number =>
  blocks.reduce((sum, { delta }) => sum + delta.elements.length, 0)

describe('Arrivals', () => {
  it('gives all blocks in order, in groups with a bounded number of changes', async () => {
    const sizes = fc.array(fc.integer({ min: 1, max: 2 * MAX_MERGED_CHANGES }), { minLength: 1, maxLength: 10 })
    await fc.assert(
      fc.property(sizes, (counts) => {
        const arrivals = new Arrivals()
        const blocks = counts.map(blockOf)
        for (const block of blocks) arrivals.add({ block, from: undefined })
        const merged: DeltaBlock[] = []
        for (let group = arrivals.next(); group.length > 0; group = arrivals.next()) {
          const some = group.map(({ block }) => block)
          expect(some.length === 1 || changesOf(some) <= MAX_MERGED_CHANGES).toBe(true)
          merged.push(...some)
          arrivals.remove(group)
        }
        expect(merged).toEqual(blocks)
      }),
      { numRuns: 20 }
    )
  })

  it('merges many small blocks together', () => {
    const arrivals = new Arrivals()
    for (let i = 0; i < 2 * MAX_MERGED_BLOCKS; i++) arrivals.add({ block: blockOf(1, i), from: undefined })
    expect(arrivals.next()).toHaveLength(MAX_MERGED_BLOCKS)
  })

  it('is full when its blocks have too many bytes, and has capacity again once they are merged', async () => {
    const arrivals = new Arrivals()
    const size = MAX_BUFFERED_SIZE / 4
    const add = (label: string): void => arrivals.add({ block: blockUpon([], label, size), from: undefined })
    for (const label of ['a', 'b', 'c']) add(label)
    expect(arrivals.isFull).toBe(false)
    add('d')
    expect(arrivals.isFull).toBe(true)
    const waitForCapacity = arrivals.waitForCapacity({})
    arrivals.remove(arrivals.next())
    await waitForCapacity
    expect(arrivals.isFull).toBe(false)
  })
})
