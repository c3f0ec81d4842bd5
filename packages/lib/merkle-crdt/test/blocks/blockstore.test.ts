import { readVector } from '@ipfs-cluster/testing/core/vectors'
import { describe, expect, it } from '@jest/globals'
import { parseCid } from '@ipfs-cluster/api'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import { blockIdOf, cidOfBlockId, matches } from '../../src/blocks/block-id.ts'
import { DatastoreBlocks } from '../../src/blocks/blockstore.ts'
import { CrdtKeys } from '../../src/set/keys.ts'

describe('IDs of blocks and keys in the datastore', () => {
  it('match the Go release', async () => {
    const keys = new CrdtKeys('/c')
    for (const { json_value: vector } of await readVector<{ json_value: Record<string, string> }[]>(
      'dsstate_keys.json'
    )) {
      const cid = parseCid(vector['cid']!)
      const key = vector['dsstate_key']!.slice(1)
      expect(`/${blockIdOf(cid)}`).toBe(vector['multihash_key'])
      expect(keys.blocks + blockIdOf(cid)).toBe(vector['crdt_block_key_if_it_was_one'])
      expect(keys.value(key)).toBe(vector['crdt_value_key'])
      expect(keys.priority(key)).toBe(vector['crdt_priority_key'])
      expect(blockIdOf(cidOfBlockId(blockIdOf(cid)))).toBe(blockIdOf(cid))
    }
  })
})

describe('DatastoreBlocks', () => {
  it('finds blocks by any CID with their multihash, and never returns wrong bytes', async () => {
    const [trace] = (
      await readVector<{ traces: { blocks_hex_by_block_id: Record<string, string> }[] }>('crdt_traces.json')
    ).traces
    const [id, hex] = Object.entries(trace!.blocks_hex_by_block_id)[0]!
    const bytes = Buffer.from(hex, 'hex')
    const cid = cidOfBlockId(id.slice(1))
    const datastore = memoryDatastore()
    await datastore.open()
    const blocks = new DatastoreBlocks(datastore, '/c/b/blocks/')
    expect([await blocks.get(cid), await blocks.has(cid)]).toEqual([undefined, false])
    await datastore.put(`/c/b/blocks${id}`, bytes)
    expect(Buffer.from((await blocks.get(cid))!).toString('hex')).toBe(hex)
    expect(await blocks.has(cid.toV0())).toBe(true)
    await datastore.put(`/c/b/blocks${id}`, Buffer.from('corrupt'))
    await expect(blocks.get(cid)).rejects.toMatchObject({ code: 'ERR_DATASTORE_CORRUPT' })
    expect([matches(cid, bytes), matches(cid, bytes.subarray(1))]).toEqual([true, false])
    await datastore.close()
  })
})
