import { encodeCarHeader } from '@ipfs-cluster/dag'
import { expect, it } from '@jest/globals'
import { varint } from 'multiformats'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { sha256 } from 'multiformats/hashes/sha2'
import { ExportedBlocks } from '../../../src/content/shards/exported-blocks.ts'

/**
 * Requests some of 40 blocks by index, and checks their bytes.
 *
 * @param options - `prefetched` is requested first, and awaited last
 * @returns the indexes that were fetched one by one, and the number of exported blocks
 */
async function read(
  order: number[],
  { size = 10, missing = -1, forged = -1, prefetched = -1 } = {}
): Promise<[number[], number]> {
  const dataOf = (i: number): Buffer => Buffer.alloc(size, i)
  const cidOf = async (i: number): Promise<CID> => CID.createV1(raw.code, await sha256.digest(dataOf(i)))
  let exported = 0
  async function* car(): AsyncGenerator<Uint8Array> {
    yield encodeCarHeader([await cidOf(0)])
    for (let i = 0; i < 40; i++) {
      if (i === missing) throw new Error('block was not found locally')
      const { bytes } = await cidOf(i)
      const length = bytes.length + size
      exported++
      yield varint.encodeTo(length, new Uint8Array(varint.encodingLength(length)))
      yield Buffer.concat([bytes, dataOf(i === forged ? 255 : i)])
    }
  }
  const blocks = new ExportedBlocks(car())
  const fetched: number[] = []
  const request = async (i: number): Promise<void> => {
    const data = await blocks.get(await cidOf(i), async () => {
      fetched.push(i)
      return dataOf(i)
    })
    expect(dataOf(i).equals(data)).toBe(true)
  }
  const inOrder = async (): Promise<void> => {
    for (const i of order) await request(i)
  }
  await Promise.all([prefetched >= 0 && request(prefetched), inOrder()])
  expect(blocks.hasFailed).toBe(missing >= 0 || forged >= 0)
  return [fetched, exported]
}

it('serves reordered and repeated requests from the export', async () => {
  expect(await read([0, 3, 1, 2, 1, 4])).toEqual([[], 5])
})

it.each([{ missing: 2 }, { forged: 2 }])('fetches the remaining blocks after the fault %j', async (fault) => {
  const [fetched] = await read([0, 1, 2, 3], fault)
  expect(fetched).toEqual([2, 3])
})

it('reads at most 16 MiB ahead', async () => {
  expect(await read([39, 0], { size: 1 << 20 })).toEqual([[39], 16])
})

it('fetches a prefetched block instead of waiting for a large file that precedes it', async () => {
  const file = Array.from({ length: 39 }, (_, i) => i)
  const [fetched] = await read(file, { size: 1 << 20, prefetched: 39 })
  expect(fetched).toEqual([39])
})
