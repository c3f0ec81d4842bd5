import { CodedCluster, HOLDERS } from '@ipfs-cluster/testing/core/content/shards/support'
import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { choices } from '@ipfs-cluster/testing/erasure/shards'
import { describe, expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { decode as decodeDigest } from 'multiformats/hashes/digest'
import type { Block } from '../../../src/ipfs/interface.ts'
import { LostBlocks, ShardFinder } from '../../../src/content/shards/index.ts'

/** Requests blocks like an IPFS node that has the index shard. */
function reader(cluster: CodedCluster): (cid: Block['cid']) => Promise<Uint8Array | undefined> {
  const components = cluster.components()
  const blocks = new LostBlocks(components, new ShardFinder(components))
  const indexShard = String(cluster.shards.at(-1))
  return async (cid) => blocks.getBlock({ cid: String(cid), indexShard })
}

describe('lost blocks', () => {
  it('are rebuilt whichever two peers are lost', async () => {
    const cluster = new CodedCluster({ blocks: 12 })
    for (const lost of choices(HOLDERS, 2)) {
      for (const peer of lost) cluster.live.delete(peer)
      const read = reader(cluster)
      const blocks = await Promise.all(cluster.blocks.map(async ({ cid }) => read(cid)))
      for (const [i, { data }] of cluster.blocks.entries()) expect(Buffer.compare(blocks[i]!, data)).toBe(0)
      for (const peer of lost) cluster.live.add(peer)
    }
  })

  it('cannot be read while too many peers are lost', async () => {
    const cluster = new CodedCluster()
    for (const peer of ['b', 'c', 'd']) cluster.live.delete(peer)
    const [, { cid, data } = cluster.blocks[0]!] = cluster.blocks
    await expect(reader(cluster)(cid)).rejects.toMatchObject({ code: 'ERR_SHARDS_LOST' })
    cluster.live.add('c')
    expect(await reader(cluster)(cid)).toHaveLength(data.length)
  })

  it('include parity blocks, but none of other groups', async () => {
    const cluster = new CodedCluster()
    cluster.live.delete('e')
    const parity = [...cluster.coded.groups[0]![4]!]
    expect(parity.length).toBeGreaterThan(0)
    const read = reader(cluster)
    for (const [key, data] of parity) {
      const cid = CID.createV1(raw.code, decodeDigest(Buffer.from(key, 'latin1')))
      expect(Buffer.compare((await read(cid))!, data)).toBe(0)
    }
    expect(await read(testCid(1))).toBeUndefined()
  })

  it('can be read from more groups than may be open at the same time', async () => {
    const clusters = Array.from({ length: 10 }, (_, i) => new CodedCluster({ seed: 1000 * i + 1, blocks: 4 }))
    const [first] = clusters
    for (const { stored } of clusters) for (const [peer, blocks] of stored) first!.blocksOf(peer, blocks)
    for (const { state, shards } of clusters) for (const shard of shards) first!.state.put(state.now(shard)!)
    const components = first!.components()
    const blocks = new LostBlocks(components, new ShardFinder(components))
    const read = await Promise.all(
      clusters.flatMap(({ shards, blocks: all }) =>
        all.map(async ({ cid }) => blocks.getBlock({ cid: String(cid), indexShard: String(shards.at(-1)) }))
      )
    )
    expect(read.every((data) => data !== undefined)).toBe(true)
  })
})
