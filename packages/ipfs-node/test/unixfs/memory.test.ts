import { listDirectory, readFile, selectBlocks, unixfsNode, writeCar, writeTar } from '@ipfs-cluster/dag/read'
import type { ReadOptions } from '@ipfs-cluster/dag/read'
import { memoryBudget } from '@ipfs-cluster/runtime'
import { describe, expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { DagBuilder } from './support.ts'

const MIB = 1 << 20
const dag = new DagBuilder()
const { blocks } = dag

type Reader = (root: CID, options: ReadOptions) => Promise<AsyncIterable<unknown>>

const READERS: Record<string, Reader> = {
  'a file': async (root, options) => readFile(blocks, await unixfsNode(blocks, root), options),
  'an archive': async (root, options) =>
    writeTar(blocks, await unixfsNode(blocks, dag.directory({ root })), 'a', options),
  'a selection': async (root, options) => selectBlocks(blocks, root, { scope: 'all', duplicates: true }, options),
  'a CAR': async (root, options) => writeCar(blocks, root, { ...options, readLeaves: true } as ReadOptions)
}

/** @returns the most bytes that the reader has held, and those that it holds at its end */
async function measure(
  limit: number,
  open: (options: ReadOptions) => Promise<AsyncIterable<unknown>>
): Promise<[number, number]> {
  const budget = memoryBudget(limit)
  let peak = 0
  for await (const _ of await open({ memory: budget.open('', { onEvict: () => {} }) }))
    peak = Math.max(peak, budget.used)
  return [peak, budget.used]
}

describe.each(Object.entries(READERS))('reading %s', (_, read) => {
  const large = dag.file(Array.from({ length: 20 }, (_each, i) => [dag.raw(String(i % 10).repeat(MIB)), MIB]))

  it('is charged for its blocks, and frees them', async () => {
    const [peak, rest] = await measure(100 * MIB, (options) => read(large, options))
    expect([peak >= MIB, peak < 10 * MIB, rest]).toEqual([true, true, 0])
  })

  it('fails above its budget', async () => {
    await expect(measure(MIB, (options) => read(large, options))).rejects.toMatchObject({ status: 429 })
  })

  it('holds little more than the block of a wide file', async () => {
    const leaf = dag.raw('a')
    const wide = dag.file(Array.from({ length: 5000 }, () => [leaf, 1]))
    expect((await measure(100 * MIB, (options) => read(wide, options)))[0]).toBeLessThan(3 * MIB)
  })
})

it('charges a listing for the block of its directory', async () => {
  const node = await unixfsNode(blocks, dag.directory({ ['a'.repeat(5000)]: dag.raw('a') }))
  if (node.type !== 'directory') throw new Error('not a directory')
  expect(await measure(MIB, async (options) => listDirectory(blocks, node, options))).toEqual([node.blockSize, 0])
})
