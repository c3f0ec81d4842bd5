import { randomBytes } from 'node:crypto'
import { rm, truncate } from 'node:fs/promises'
import { rawBlock } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'
import { startNode } from '@ipfs-cluster/testing/ipfs-node/support'
import type { TestNode } from '@ipfs-cluster/testing/ipfs-node/support'
import { expect, it } from '@jest/globals'
import { readExtents } from '../../src/store/extents.ts'
import type { Extent } from '../../src/store/extents.ts'

const blocksOf = (sizes: number[]): Block[] => sizes.map((size) => rawBlock(randomBytes(size)))

async function store({ node }: TestNode, blocks: Block[]): Promise<void> {
  await node.storeCalls.putBlocks(blocks.map(({ cid, data }) => ({ cid: cid.bytes, data, pin: false })))
}

async function locate({ node }: TestNode, blocks: Block[]): Promise<(Extent | undefined)[]> {
  const cids = Buffer.concat(blocks.map(({ cid }) => cid.bytes))
  return node.storeCalls.locateBlocks({ cids, isCheck: blocks.map(() => true) })
}

/** @returns the CID of the bytes of each extent */
async function read(extents: (Extent | undefined)[]): Promise<(string | undefined)[]> {
  const found = new Map((await Array.fromAsync(readExtents(extents))).flat())
  return extents.map((_, i) => found.get(i)).map((bytes) => bytes && String(rawBlock(bytes).cid))
}

it('reads neighboring blocks with one system call, in any order and with repeats', async () => {
  const node = await startNode()
  const blocks = blocksOf([0, ...Array.from({ length: 100 }, () => 100), 300_000])
  await store(node, blocks)
  const wanted = [...blocks.toReversed(), ...blocks.slice(0, 3)]
  const extents = await locate(node, wanted)
  expect(await read(extents)).toEqual(wanted.map(({ cid }) => String(cid)))
  expect(await Array.fromAsync(readExtents(extents))).toHaveLength(1)
})

it('omits only the blocks that are not stored, or whose file is deleted or truncated', async () => {
  const node = await startNode({ segmentSize: 1 })
  const blocks = blocksOf([10, 10, 10, 10])
  for (const block of blocks.slice(1)) await store(node, [block])
  const extents = await locate(node, blocks)
  await rm(extents[1]!.path)
  await truncate(extents[2]!.path, extents[2]!.offset + 9)
  expect(await read(extents)).toEqual([undefined, undefined, undefined, String(blocks[3]!.cid)])
})
