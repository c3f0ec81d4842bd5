import { blockKey, rawBlock } from '@ipfs-cluster/dag'
import { CODE, CodedCluster, ROOT } from '@ipfs-cluster/testing/core/content/shards/support'
import { testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { describe, expect, it, jest } from '@jest/globals'
import { encodeManifest } from '../../../../lib/erasure/src/manifest.ts'
import { ShardList } from '../../../../lib/erasure/src/shard-list.ts'
import { shardNode } from '../../../../lib/erasure/src/shard-node.ts'
import { ShardFinder } from '../../../src/content/shards/index.ts'
import { CodedBlocks } from '../../../src/content/shards/coded-blocks.ts'
import { GROUP_CACHE_LIMITS, GroupCache } from '../../../src/content/shards/group-cache.ts'
import { wrongBlocks } from './reading.ts'

const ABSENT = rawBlock(Buffer.from('absent')).cid

/** A pin of ten groups, and a function that opens further readers of one peer. */
function setUp(limits = GROUP_CACHE_LIMITS) {
  const cluster = new CodedCluster({ blocks: 80, shardSize: 11_000 })
  cluster.pinContent()
  const components = cluster.components()
  const finder = new ShardFinder(components, new GroupCache(limits))
  const open = async (signal?: AbortSignal): Promise<CodedBlocks> =>
    (await CodedBlocks.open({ ...components, finder }, ROOT, { signal }))!
  /** The number of blocks that a new reader requests from peers to find one. */
  async function costOf(cid = ABSENT): Promise<number> {
    const before = cluster.asked.length
    await (await open()).getBlock(cid)
    return cluster.asked.length - before
  }
  return { cluster, finder, open, costOf }
}

describe('the readers of one peer', () => {
  it('read the lists of each group once, also for a block that the pin lacks', async () => {
    const { cluster, costOf } = setUp()
    expect(cluster.coded.manifest.groups).toHaveLength(10)
    await Promise.all([costOf(), costOf(), costOf()])
    expect(cluster.asked).toHaveLength(10 * 7)
    expect(await costOf()).toBe(0)
    expect(await costOf(cluster.blocks[43]!.cid)).toBe(6 + 1)
    expect(await costOf(cluster.blocks[43]!.cid)).toBe(1)
  })

  it('look for the root in the last group first', async () => {
    const { cluster, costOf } = setUp()
    expect(await costOf(cluster.blocks.at(-1)!.cid)).toBe(7 + 1)
  })

  it('read only the group of a block again if no layout fits into the cache', async () => {
    const { cluster, costOf, open } = setUp({ ...GROUP_CACHE_LIMITS, layouts: 1 })
    await costOf()
    expect(await costOf()).toBe(0)
    expect(await costOf(cluster.blocks[43]!.cid)).toBe(6 + 1)
    expect(await wrongBlocks(cluster, await open())).toEqual([])
  })

  it('work if nothing fits into the cache', async () => {
    const { cluster, open } = setUp({ layouts: 1, filters: 1, indexes: 1, manifests: 1 })
    expect(await wrongBlocks(cluster, await open())).toEqual([])
  })

  it('report each searched group as progress', async () => {
    const onProgress = jest.fn()
    await (await setUp().open()).getBlock(ABSENT, { onProgress })
    expect(onProgress).toHaveBeenCalledTimes(10)
  })

  it('do not fail with a reader that has left', async () => {
    const { cluster, open } = setUp()
    const leaving = new AbortController()
    const readers = [await open(leaving.signal), await open()]
    const [first, second] = readers.map((reader) => reader.getBlock(cluster.blocks[43]!.cid))
    leaving.abort(new Error('the client went away'))
    await expect(first).rejects.toThrow('went away')
    expect(await second).toHaveLength(cluster.blocks[43]!.data.length)
  })

  it('read the other groups while one has damaged lists, and that one after its repair', async () => {
    const { cluster, open } = setUp()
    const key = blockKey(cluster.shards[0]!)
    const intact = cluster.blocksOf('a').get(key)!
    for (const peer of ['a', 'b', 'c']) cluster.blocksOf(peer).set(key, Buffer.from('damaged'))
    expect(await (await open()).getBlock(cluster.blocks[43]!.cid)).toBeDefined()
    // The damaged group could have the block.
    for (const cid of [cluster.blocks[0]!.cid, ABSENT])
      await expect((await open()).getBlock(cid)).rejects.toMatchObject({ code: 'ERR_SHARDS_LOST' })
    cluster.blocksOf('b').set(key, intact)
    expect(await wrongBlocks(cluster, await open())).toEqual([])
  })

  it.each([
    ['an oversized digest', new Uint8Array(1 << 20)],
    ['no lists', new Uint8Array(32)]
  ])('read a hostile index shard with %s only once', async (_, group) => {
    const { cluster, open, finder } = setUp()
    const node = shardNode({ code: CODE, group, index: 6 }, new ShardList())
    const manifest = encodeManifest({ code: CODE, groups: [[...cluster.shards.slice(0, -1), node.cid]] })
    cluster.hold(node.cid, ['a'], null, [[blockKey(node.cid), node.data]])
    const root = rawBlock(Buffer.from('hostile')).cid
    cluster.state.put(testPin(root, { type: 'meta-pin', reference: manifest.cid }))
    const components = { ...cluster.components(), finder }
    const ipfs = { ...components.ipfs, getBlock: async () => manifest.data }
    const hostile = await CodedBlocks.open({ ...components, ipfs }, root)
    for (const _ of [1, 2]) await expect(hostile!.getBlock(ABSENT)).rejects.toMatchObject({ code: 'ERR_BAD_ENCODING' })
    expect(cluster.asked).toHaveLength(1)
    expect(await wrongBlocks(cluster, await open())).toEqual([])
  })

  it('notice a lost peer at once', async () => {
    const { cluster, open } = setUp()
    expect(await (await open()).isIntact()).toBe(true)
    cluster.live.delete('d')
    expect(await (await open()).isIntact()).toBe(false)
  })
})
