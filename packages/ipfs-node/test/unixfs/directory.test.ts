import { listDirectory, unixfsNode } from '@ipfs-cluster/dag/read'
import { collect } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { DagBuilder } from './support.ts'

const digits = (value: number): string => value.toString(16).toUpperCase().padStart(2, '0')

async function names({ blocks }: DagBuilder, cid: CID): Promise<string[]> {
  const directory = await unixfsNode(blocks, cid)
  if (directory.type !== 'directory') throw new Error('no directory')
  return (await collect(listDirectory(blocks, directory))).map(({ name }) => name)
}

describe('a sharded directory', () => {
  it('is listed like any other', async () => {
    const dag = new DagBuilder()
    const file = dag.raw('file')
    const inner = dag.shard({ '0Fa': file, '10b': file })
    expect(await names(dag, dag.shard({ '00': inner, '01c': file }))).toEqual(['a', 'b', 'c'])
  })

  it('is rejected if a shard appears twice, which could multiply the entries with each level', async () => {
    const dag = new DagBuilder()
    let shard = dag.shard({})
    for (let level = 0; level < 8; level++) {
      const same = shard
      shard = dag.shard(Object.fromEntries(Array.from({ length: 256 }, (_, i) => [digits(i), same])))
    }
    await expect(names(dag, shard)).rejects.toThrow('appears twice')
  })

  it("is rejected if it is deeper than the bits of a name's hash", async () => {
    const dag = new DagBuilder()
    let shard = dag.shard({ '00x': dag.raw('file') })
    for (let level = 0; level < 63; level++) shard = dag.shard({ '00': shard })
    expect(await names(dag, shard)).toEqual(['x'])
    await expect(names(dag, dag.shard({ '00': shard }))).rejects.toThrow('more than 64 levels deep')
  })

  it.each([0n, 1n, 3n, 2048n])('is rejected with a fanout of %s', async (fanout) => {
    const dag = new DagBuilder()
    await expect(names(dag, dag.shard({}, fanout))).rejects.toThrow('a power of two up to 1024')
  })

  it('is rejected if a shard has more links than its fanout', async () => {
    const dag = new DagBuilder()
    const file = dag.raw('file')
    await expect(names(dag, dag.shard({ '0a': file, '0b': file, '1c': file }, 2n))).rejects.toThrow('more than 2 links')
  })
})
