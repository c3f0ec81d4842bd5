import { blockOf } from '@ipfs-cluster/testing/core/content/import/car/cars'
import * as dagCbor from '@ipld/dag-cbor'
import { describe, expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { dagBlocks } from '../../../src/content/import/dag-blocks.ts'
import { blockKey, cborBlock, rawBlock } from '@ipfs-cluster/dag'
import type { Block } from '../../../src/ipfs/interface.ts'

/** Traverses a DAG, and counts the concurrent reads. */
async function read(blocks: readonly Block[], root: CID): Promise<{ cids: string[]; most: number }> {
  const stored = new Map(blocks.map(({ cid, data }) => [blockKey(cid), data]))
  let reading = 0
  let most = 0
  const readBlock = async (cid: CID): Promise<Uint8Array> => {
    most = Math.max(most, ++reading)
    await new Promise(setImmediate)
    reading--
    const data = stored.get(blockKey(cid))
    if (data === undefined) throw new Error(`${cid.toString()} is not there`)
    return data
  }
  const found = await Array.fromAsync(dagBlocks(root, readBlock))
  return { cids: found.map(({ cid }) => cid.toString()), most }
}

describe('the blocks of a DAG', () => {
  it('are ordered children first, and are read ahead', async () => {
    const leaves = Array.from({ length: 40 }, (_, i) => rawBlock(Buffer.from([i])))
    const inner = [leaves.slice(0, 30), leaves.slice(30)].map((some) => cborBlock(some.map(({ cid }) => cid)))
    const root = cborBlock({ a: inner[0]!.cid, b: [inner[1]!.cid, 5] })
    const { cids, most } = await read([...leaves, ...inner, root], root.cid)
    const expected = [...leaves.slice(0, 30), inner[0]!, ...leaves.slice(30), inner[1]!, root]
    expect(cids).toEqual(expected.map(({ cid }) => cid.toString()))
    expect(most).toBeGreaterThanOrEqual(8)
    expect(most).toBeLessThanOrEqual(16)
  })

  it('are yielded once for repeated subtrees', async () => {
    const blocks = [rawBlock(Buffer.from('leaf'))]
    for (let depth = 0; depth < 60; depth++) {
      const { cid } = blocks.at(-1)!
      blocks.push(cborBlock([cid, cid]))
    }
    const { cids } = await read(blocks, blocks.at(-1)!.cid)
    expect(cids.slice(1)).toEqual(blocks.map(({ cid }) => cid.toString()))
  })

  it('cannot be read below an unsupported, invalid or missing node', async () => {
    const git = blockOf('tree', 'sha2-256', 0x78)
    await expect(read([git], git.cid)).rejects.toMatchObject({ code: 'ERR_BAD_REQUEST' })
    const damaged = blockOf('no map', 'sha2-256', dagCbor.code)
    await expect(read([damaged], damaged.cid)).rejects.toMatchObject({ code: 'ERR_BAD_ENCODING' })
    await expect(read([], damaged.cid)).rejects.toThrow('is not there')
  })
})
