import { chainOf, MapBlocks, someCid } from '@ipfs-cluster/testing/merkle-crdt/support'
import { describe, expect, it } from '@jest/globals'
import { AnnouncedHeads } from '../../src/sync/announced-heads.ts'

const [low, middle, high] = chainOf(3)

describe('AnnouncedHeads', () => {
  it('has the height of the last heads of each replica, and reads them once', async () => {
    const blocks = new MapBlocks([low!, middle!, high!])
    const announced = new AnnouncedHeads()
    announced.set('a', [high!.cid])
    announced.set('a', [low!.cid, middle!.cid])
    announced.set('b', [high!.cid, someCid('not fetched')])
    const expected = new Map([
      ['a', 2],
      ['b', 3]
    ])
    expect(await announced.heights(blocks)).toEqual(expected)
    const reads = blocks.read.length
    expect(await announced.heights(blocks)).toEqual(expected)
    expect(blocks.read).toHaveLength(reads)
  })

  it('leaves out replicas whose heads are not stored yet', async () => {
    const blocks = new MapBlocks()
    const announced = new AnnouncedHeads()
    announced.set('a', [low!.cid])
    expect(await announced.heights(blocks)).toEqual(new Map())
    blocks.add(low!)
    expect(await announced.heights(blocks)).toEqual(new Map([['a', 1]]))
  })

  it('remembers a bounded number of replicas, those that announced last', async () => {
    const announced = new AnnouncedHeads()
    for (let n = 0; n < 1500; n++) announced.set(`replica ${n}`, [low!.cid])
    const heights = await announced.heights(new MapBlocks([low!]))
    expect([heights.size, heights.has('replica 499'), heights.has('replica 500')]).toEqual([1000, false, true])
  })
})
