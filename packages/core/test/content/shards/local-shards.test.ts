import { CodedCluster } from '@ipfs-cluster/testing/core/content/shards/support'
import { beforeEach, describe, expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { LocalShards, ShardFinder } from '../../../src/content/shards/index.ts'

let cluster: CodedCluster
let shards: LocalShards
/** The data shard of peer b. */
let shard: CID

beforeEach(() => {
  cluster = new CodedCluster()
  shards = shardsOf('b')
  shard = cluster.shards[1]!
})

function shardsOf(peer: string): LocalShards {
  const components = cluster.components(peer)
  return new LocalShards(components, new ShardFinder(components))
}

/** Changes a byte of some blocks of a shard on a peer, and removes others, by their indices. */
function damage(
  peer: string,
  index: number,
  { corrupt = [], missing = [] }: { corrupt?: number[]; missing?: number[] }
): void {
  const blocks = cluster.blocksOf(peer)
  const keys = [...cluster.coded.groups[0]![index]!.keys()]
  for (const i of corrupt) blocks.set(keys[i]!, Buffer.from(blocks.get(keys[i]!)!).fill(7, 10, 11))
  for (const i of missing) blocks.delete(keys[i]!)
}

/** True if a peer has all blocks of a shard. */
function isIntact(peer: string, index: number): boolean {
  const blocks = [...cluster.coded.groups[0]![index]!]
  return blocks.every(([key, data]) => Buffer.compare(cluster.blocksOf(peer).get(key) ?? new Uint8Array(), data) === 0)
}

describe('a check of a shard', () => {
  it('reads all its blocks, and none from other peers', async () => {
    const { blocks, size, damaged } = await shards.check(shard)
    expect({ blocks, damaged }).toEqual({ blocks: cluster.coded.groups[0]![1]!.size, damaged: [] })
    expect(size).toBe(cluster.state.now(shard)!.shardSize)
    expect(cluster.read).toBe(0)
  })

  it('reports corrupt and missing blocks, and lists the shard as damaged until it is repaired', async () => {
    damage('b', 1, { corrupt: [2], missing: [4, 5] })
    const { damaged } = await shards.check(shard)
    expect(damaged.map(({ state }) => state)).toEqual(['corrupt', 'missing', 'missing'])
    expect(shards.damaged).toMatchObject([{ shard, blocks: 3 }])
    await shards.repair(shard)
    expect(shards.damaged).toEqual([])
  })

  it('fails while the IPFS node does not respond', async () => {
    cluster.live.delete('b')
    await expect(shards.check(shard)).rejects.toThrow('it does not answer')
    expect(shards.damaged).toEqual([])
  })
})

describe('a repair of a shard', () => {
  it('rebuilds only damaged blocks, even if the IPFS node keeps a corrupt one because it is pinned', async () => {
    damage('b', 1, { corrupt: [2, 7], missing: [4, 5] })
    const before = new Map(cluster.blocksOf('b'))
    expect(await shards.repair(shard)).toBe(4)
    expect(isIntact('b', 1)).toBe(true)
    const untouched = [...before].filter(([key, data]) => cluster.blocksOf('b').get(key) === data)
    expect(untouched).toHaveLength(before.size - 2)
    expect(cluster.pinned).toContain(`b ${shard.toString()}`)
  })

  it('works in batches', async () => {
    damage('b', 1, { corrupt: [2, 7], missing: [4, 8] })
    const components = cluster.components('b')
    const small = new LocalShards(components, new ShardFinder(components), { batchBytes: 1 })
    expect(await small.repair(shard)).toBe(4)
    expect(isIntact('b', 1)).toBe(true)
  })

  it('reads the other shards only at the offsets of the damaged blocks', async () => {
    damage('b', 1, { corrupt: [2] })
    await shards.repair(shard)
    // One or two blocks of four shards, and the lists of all, which are large compared to these shards.
    expect(cluster.read).toBeLessThan(2 * cluster.state.now(shard)!.shardSize)
  })

  it('reads the list of blocks from the index shard if it is corrupt', async () => {
    const last = cluster.coded.groups[0]![1]!.size - 1
    damage('b', 1, { corrupt: [last, 0] })
    expect(await shards.repair(shard)).toBe(2)
    expect(isIntact('b', 1)).toBe(true)
  })

  it('reads blocks of the index shard from its replicas', async () => {
    damage('b', 6, { corrupt: [1], missing: [2] })
    expect(await shards.repair(cluster.shards[6]!)).toBe(2)
    expect(isIntact('b', 6)).toBe(true)
  })

  it('is left to the pin tracker if the IPFS node has unpinned the shard', async () => {
    cluster.pinned.delete(`b ${shard.toString()}`)
    await expect(shards.check(shard)).rejects.toMatchObject({ code: 'ERR_NOT_PINNED' })
    expect(await shards.repair(shard)).toBe(0)
    expect(cluster.recovered).toEqual([`b ${shard.toString()}`])
  })

  it('does not change the shard while too many others are lost', async () => {
    damage('b', 1, { corrupt: [2] })
    for (const peer of ['d', 'e', 'f']) cluster.live.delete(peer)
    await expect(shards.repair(shard)).rejects.toMatchObject({ code: 'ERR_SHARDS_LOST' })
    expect(cluster.pinned).toContain(`b ${shard.toString()}`)
    expect(shards.damaged).toHaveLength(1)
  })
})
