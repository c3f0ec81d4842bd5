import { blockKey, cborBlock, rawBlock } from '@ipfs-cluster/dag'
import { ErasureEncoder } from '@ipfs-cluster/erasure'
import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { BlockIndex } from '../../src/invariants/block-index.ts'
import { Repository } from '../../src/ipfs/repository.ts'

const CODE = { data: 3, parity: 2 }
const SHARDS = [0, 1, 2, 3, 4]

const leaves = Array.from({ length: 6 }, (_, i) => rawBlock(new Uint8Array(20_000).fill(i)))
const root = cborBlock(leaves.map(({ cid }) => cid))
const content = [...leaves, root].map(({ cid }) => blockKey(cid))
const encoder = new ErasureEncoder({ code: CODE })
const coded = [...[...leaves, root].flatMap((block) => [...encoder.put(block)]), ...encoder.finish()]
const index = new BlockIndex()
for (const { block } of coded) index.learn(block)

function nodeWith(blocks: readonly string[]): Repository {
  const node = new Repository()
  node.pin({ cid: 'pin', type: 'recursive', blocks: new Set(blocks) })
  return node
}

/** The index shard has the number 5. */
function nodeWithShards(...shards: number[]): Repository {
  return nodeWith(coded.filter(({ shard }) => shards.includes(shard)).map(({ block }) => blockKey(block.cid)))
}

it('lists the blocks of a DAG', async () => {
  expect(new Set(await index.blocksOf(root.cid))).toEqual(new Set(content))
})

it('does not count blocks that are stored but not pinned', () => {
  const node = nodeWith(content.slice(0, -1))
  node.store({ ...root, size: 1 })
  expect(index.isReadable(content, [node])).toBe(false)
})

it('tolerates fewer losses than there are replicas', async () => {
  await fc.assert(
    fc.property(fc.constantFrom(['a'], ['a', 'b']), fc.nat(4), fc.nat(4), (blocks, replicas, losses) => {
      const nodes = [nodeWith(['b']), ...Array.from({ length: replicas }, () => nodeWith(blocks))]
      expect(index.tolerates(blocks, nodes, losses)).toBe(losses < replicas)
    })
  )
})

it('tolerates losses while enough shards remain', async () => {
  await fc.assert(
    fc.property(fc.subarray(SHARDS), fc.nat(3), (shards, losses) => {
      const nodes = shards.map((shard) => nodeWithShards(shard, 5))
      expect(index.tolerates(content, nodes, losses)).toBe(shards.length - losses >= CODE.data)
    })
  )
})

it('cannot rebuild a shard without the index shard', () => {
  expect(index.isReadable(content, [nodeWithShards(1, 2, 3, 4)])).toBe(false)
})

it('counts a node with two shards as two losses', () => {
  expect([nodeWithShards(0, 5), nodeWithShards(0, 3)].map((node) => index.lossesOf(content, node))).toEqual([1, 2])
})
