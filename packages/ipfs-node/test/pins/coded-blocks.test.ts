import type { BlockReader } from '@ipfs-cluster/dag/read'
import { CodedGroup } from '@ipfs-cluster/testing/ipfs-node/exchange/coded-group'
import * as dagCbor from '@ipld/dag-cbor'
import { describe, expect, it } from '@jest/globals'
import { codedRows, cidsToProvide } from '../../src/pins/coded-blocks.ts'
import { keyOf } from '../../src/store/block-store.ts'

const group = new CodedGroup()

/** Reads the shard nodes of the group, except the first `missing` ones. */
function reader(missing = 0): BlockReader {
  const blocks = new Map(group.nodes.slice(missing).map(({ cid, bytes }) => [keyOf(cid.multihash.bytes), bytes]))
  return {
    get: async ({ multihash }) => {
      const bytes = blocks.get(keyOf(multihash.bytes))
      if (bytes === undefined) throw new Error('not found')
      return bytes
    }
  }
}

describe('the pin of an index shard', () => {
  it('has a row for each block of the group', async () => {
    const rows = await codedRows(reader(), group.indexShard)
    expect(rows.map(({ value }) => value[0])).toEqual([0, 0, 1, 1, 2, 2])
    expect(new Set(rows.map(({ key }) => key.toString('hex'))).size).toBe(rows.length)
  })

  it('has no rows if a shard node is missing, like any other pin', async () => {
    expect(await codedRows(reader(1), group.indexShard)).toEqual([])
    expect(await codedRows(reader(), group.nodes[0]!.cid)).toEqual([])
    expect(await codedRows(reader(), group.root.cid)).toEqual([])
  })

  it('has no rows if its format is newer', async () => {
    const get: BlockReader['get'] = async (...args) =>
      dagCbor.encode({ ...dagCbor.decode<object>(await reader().get(...args)), version: 2 })
    expect(await codedRows({ get }, group.indexShard)).toEqual([])
  })

  it('is also provided by the root of the pin', async () => {
    expect((await cidsToProvide(reader(), group.indexShard)).map(({ multihash }) => multihash)).toEqual([
      group.indexShard.multihash,
      group.root.cid.multihash
    ])
    expect(await cidsToProvide(reader(), group.root.cid)).toEqual([group.root.cid])
  })
})
