import { Readable } from 'node:stream'
import { cborBlock, parseCar } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'
import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { verifiedCar } from '../../src/import/verified-car.ts'
import { newLeaf } from './cars.ts'

const a = newLeaf()
const b = newLeaf()
const unrelated = newLeaf()
const inline = CID.createV1(0x71, identity.digest(cborBlock([b.cid]).data))
const inner = cborBlock([a.cid, inline])
const root = cborBlock([inner.cid, a.cid])
const DAG = [root, inner, a, b]

async function copy(input: Iterable<Block>): Promise<string[]> {
  const { blocks } = await parseCar(
    verifiedCar({ roots: [root.cid], blocks: Readable.from(input) }, root.cid, 'recursive')
  )
  return (await Array.fromAsync(blocks, ({ cid }) => String(cid))).sort()
}

function* endless(first: Block[], next: () => Block): Generator<Block> {
  yield* first
  for (;;) yield next()
}

it('copies exactly the DAG from blocks in any order, and rejects any incomplete selection', async () => {
  const expected = [...DAG.map(({ cid }) => cid), inline].map(String).sort()
  await fc.assert(
    fc.property(fc.shuffledSubarray([...DAG, ...DAG, unrelated]), async (blocks) => {
      const isComplete = DAG.every((block) => blocks.includes(block))
      expect(await copy(blocks).catch(String)).toEqual(isComplete ? expected : expect.stringContaining('incomplete'))
    })
  )
})

it('stops reading an endless CAR', async () => {
  expect(await copy(endless(DAG, newLeaf))).toHaveLength(5)
  const data = new Uint8Array(1 << 20)
  await expect(copy(endless([root], () => ({ cid: newLeaf().cid, data })))).rejects.toThrow('too many unrelated')
  await expect(copy(endless([root], () => ({ cid: root.cid, data })))).rejects.toThrow('keeps repeating')
})
