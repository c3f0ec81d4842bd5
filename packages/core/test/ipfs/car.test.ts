import { encodeCarHeader } from '@ipfs-cluster/dag'
import { CarBlockIterator } from '@ipld/car'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { encodeCar } from '../../src/ipfs/car.ts'
import { rawBlock } from '../../test-suites/ipfs-connector.ts'
import type { Block } from '@ipfs-cluster/core/ipfs'
import type { CarStats } from '../../src/ipfs/car.ts'

describe('encodeCar', () => {
  it('can be decoded by @ipld/car', async () => {
    const sizes = fc.array(fc.oneof(fc.nat(200), fc.integer({ min: 60_000, max: 70_000 })), { maxLength: 20 })
    await fc.assert(
      fc.property(sizes, async (lengths) => {
        const blocks = lengths.map((length, i) => rawBlock(String(i).padEnd(length, '.')))
        const stats = { blocks: 0, bytes: 0, roots: [] }
        const car = await CarBlockIterator.fromBytes(
          Buffer.concat((await Array.fromAsync(encodeCar(blocks, stats))).flat())
        )
        expect(await car.getRoots()).toEqual([])
        const read: Block[] = []
        for await (const { cid, bytes } of car) read.push({ cid, data: Buffer.from(bytes) })
        expect(read.map(({ cid, data }) => [cid.toString(), data.toString()])).toEqual(
          blocks.map(({ cid, data }) => [cid.toString(), data.toString()])
        )
        expect(stats).toEqual({
          blocks: blocks.length,
          bytes: blocks.reduce((sum, { data }) => sum + data.length, 0),
          roots: []
        })
      }),
      { numRuns: 30 }
    )
  })

  it('returns the blocks to pin, which a header can name', async () => {
    const blocks = ['a', 'b', 'c'].map((text) => ({ ...rawBlock(text), pin: text === 'b' }))
    const stats: CarStats = { blocks: 0, bytes: 0, roots: [] }
    await Array.fromAsync(encodeCar(blocks, stats))
    expect(stats.roots).toEqual([blocks[1]?.cid])
    const car = await CarBlockIterator.fromBytes(encodeCarHeader(stats.roots))
    expect((await car.getRoots()).map(String)).toEqual([String(blocks[1]?.cid)])
    expect(await Array.fromAsync(car)).toEqual([])
  })

  it('joins small blocks, and reads no more than a chunk ahead', async () => {
    let created = 0
    const blocks = function* (): Generator<Block> {
      for (; created < 1000; created++) yield rawBlock(String(created).padEnd(1000, '.'))
    }
    const car = encodeCar(blocks(), { blocks: 0, bytes: 0, roots: [] })
    const { value } = await car.next()
    expect(value).toHaveLength(1)
    expect(value?.[0]?.length).toBeGreaterThan(60_000)
    expect(created).toBeLessThan(100)
  })
})
