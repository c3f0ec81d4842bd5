import { readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ipfsHttp } from '@ipfs-cluster/core/ipfs'
import { CodedCluster } from '@ipfs-cluster/testing/core/content/shards/support'
import { startKubo } from '@ipfs-cluster/testing/core/kubo'
import { expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import * as Digest from 'multiformats/hashes/digest'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { LocalShards, ShardFinder } from '../../packages/core/src/content/shards/index.ts'

/** Paths of the block files of a Kubo, by their content in hex. */
async function blockFiles(repo: string): Promise<Map<string, string>> {
  const names = await readdir(join(repo, 'blocks'), { recursive: true })
  const paths = names.filter((name) => name.endsWith('.data')).map((name) => join(repo, 'blocks', name))
  return new Map(await Promise.all(paths.map(async (path) => [(await readFile(path)).toString('hex'), path] as const)))
}

needs('kubo').describe('a shard stored in Kubo', () => {
  it('has its corrupt and missing blocks replaced', async () => {
    const cluster = new CodedCluster()
    const shard = cluster.shards[1]!
    const index = cluster.shards[6]!
    const { api, repo, stop } = await startKubo(pathOf('kubo'))
    const ipfs = ipfsHttp({ nodeMultiaddress: api })({})
    try {
      // Peer b has a data shard and a copy of the index shard, which share blocks.
      const blocks = [...cluster.blocksOf('b')].map(([key, data]) => {
        return { cid: CID.createV1(raw.code, Digest.decode(Buffer.from(key, 'latin1'))), data }
      })
      const nodes = [shard, index].map((cid) => ({
        cid,
        data: cluster.blocksOf('b').get(Buffer.from(cid.multihash.bytes).toString('latin1'))!
      }))
      await ipfs.putBlocks([...blocks, ...nodes.map((node) => ({ ...node, pin: true }))])
      const files = await blockFiles(repo)
      const data = [...cluster.coded.groups[0]![1]!.values()]
      const pathOf = (block: Uint8Array | undefined): string => files.get(Buffer.from(block!).toString('hex'))!
      for (const block of [data[2], data.at(-1)]) await writeFile(pathOf(block), Buffer.from(block!).fill(7, 10, 11))
      await rm(pathOf(data[4]))

      const components = cluster.components('b')
      const readBlock: typeof components.readBlock = async (peer, cid, options) =>
        peer === 'b' ? ipfs.getBlock(cid, { ...options, isLocal: true }) : components.readBlock(peer, cid, options)
      const own = { ...components, ipfs, readBlock }
      const shards = new LocalShards(own, new ShardFinder(own))
      const { damaged } = await shards.check(shard)
      expect(damaged.map(({ state }) => state)).toEqual(['corrupt', 'missing', 'corrupt'])
      expect(await shards.repair(shard)).toBe(3)
      expect(await shards.check(shard)).toMatchObject({ damaged: [] })
      expect(await shards.check(index)).toMatchObject({ damaged: [] })
      for (const cid of [shard, index]) expect(await ipfs.pinStatus({ cid, maxDepth: -1 })).toBe('recursive')
      // The repair leaves unpinned blocks behind.
      await Array.fromAsync(ipfs.repoGc())
      expect([...(await blockFiles(repo)).keys()].toSorted()).toEqual([...files.keys()].toSorted())
    } finally {
      await ipfs.stop?.()
      await stop()
    }
  })
})
