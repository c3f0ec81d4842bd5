import { readVector } from '@ipfs-cluster/testing/core/vectors'
import {
  dump,
  PEER_B,
  TestBlocks,
  testSet,
  TestTopic,
  withoutRevoked
} from '@ipfs-cluster/testing/merkle-crdt/replicas'
import type { TestSet } from '@ipfs-cluster/testing/merkle-crdt/replicas'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { parseCid } from '@ipfs-cluster/api'
import { readBlock } from '../src/blocks/delta-block.ts'
import { decodeDelta, encodeDelta } from '../src/blocks/delta.ts'
import type { Element } from '../src/blocks/delta.ts'
import { blockIdOf } from '../src/index.ts'
import { decodeBroadcast, encodeBroadcast } from '../src/sync/broadcast.ts'

type Dump = Record<string, string>

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')

interface Block {
  cid: string
  block_hex: string
  links: string[]
}

describe('replicas that write at the same time', () => {
  interface Concurrent {
    block_a: Block
    block_b: Block
    join_block_by_a: Block
    concurrent_remove_block_by_b: Block
    concurrent_add_block_by_a: Block
    broadcast_a: string
    broadcast_b: string
    datastore_a_after_merge: Dump
    datastore_b_after_merge: Dump
    datastore_a_final: Dump
    datastore_b_final: Dump
  }
  let vector: Concurrent
  let blocks: TestBlocks
  const replicas: TestSet[] = []

  async function replicaWith(
    ...made: Block[]
  ): Promise<{ replica: TestSet; follow(...heads: Block[]): Promise<void> }> {
    const topic = new TestTopic()
    const replica = testSet({}, { broadcaster: topic.broadcaster(PEER_B), deltas: blocks })
    replicas.push(replica)
    await replica.start()
    const follow = async (...heads: Block[]): Promise<void> => {
      for (const { cid } of heads) topic.deliver({ from: PEER_B, data: encodeBroadcast([parseCid(cid)]) })
      await replica.set.settled()
    }
    await follow(...made)
    return { replica, follow }
  }

  const withoutBlocks = async (replica: TestSet): Promise<Dump> =>
    Object.fromEntries(
      Object.entries(await dump(replica.datastore, '/c/')).filter(([key]) => !key.startsWith('/c/b/blocks/'))
    )

  beforeEach(async () => {
    vector = await readVector('crdt_concurrent.json')
    blocks = new TestBlocks()
    for (const block of [
      vector.block_a,
      vector.block_b,
      vector.join_block_by_a,
      vector.concurrent_add_block_by_a,
      vector.concurrent_remove_block_by_b
    ]) {
      blocks.bytes.set(blockIdOf(parseCid(block.cid)), Buffer.from(block.block_hex, 'hex'))
    }
  })

  afterEach(async () => {
    for (const replica of replicas.splice(0)) await replica.stop()
  })

  it('agree with Go replicas on the winner, in any order', async () => {
    for (const order of [
      [vector.block_a, vector.block_b],
      [vector.block_b, vector.block_a]
    ]) {
      const { replica } = await replicaWith(...order)
      expect(await withoutBlocks(replica)).toEqual(withoutRevoked(vector.datastore_a_after_merge))
    }
  })

  it('join two heads in the block that a Go replica makes', async () => {
    const { replica } = await replicaWith(vector.block_a, vector.block_b)
    const { delta } = readBlock(Buffer.from(vector.join_block_by_a.block_hex, 'hex'))
    const [{ key, value }] = delta.elements as [Element]
    await replica.set.put(key, value)
    const made = await replica.set.blocks.get(parseCid(vector.join_block_by_a.cid))
    expect(hex(made!)).toBe(vector.join_block_by_a.block_hex)
  })

  it('keep a key that is added while another replica removes it', async () => {
    const { concurrent_add_block_by_a: add, concurrent_remove_block_by_b: remove } = vector
    for (const order of [
      [add, remove],
      [remove, add]
    ]) {
      const { replica } = await replicaWith(...order)
      expect(await withoutBlocks(replica)).toEqual(withoutRevoked(vector.datastore_a_final))
      expect(await withoutBlocks(replica)).toEqual(withoutRevoked(vector.datastore_b_final))
    }
  })
})

describe('a fresh replica that receives heads', () => {
  interface Trace {
    seed: number
    blocks_hex_by_block_id: Record<string, string>
    broadcasts_after_exchange: { broadcast_hex: string }[]
    fresh_replica_datastore_without_blocks: Dump
    live_values_hex: Record<string, string>
  }

  it.each([0, 1, 2])('has the state of the Go replica in trace %i, in any order of the messages', async (index) => {
    const { traces } = await readVector<{ traces: Trace[] }>('crdt_traces.json')
    const trace = traces[index]!
    const messages = trace.broadcasts_after_exchange.map(({ broadcast_hex }) => Buffer.from(broadcast_hex, 'hex'))
    for (const order of [messages, [...messages].reverse(), [...messages, ...messages]]) {
      const blocks = new TestBlocks()
      for (const [id, bytes] of Object.entries(trace.blocks_hex_by_block_id))
        blocks.bytes.set(id.slice(1), Buffer.from(bytes, 'hex'))
      const topic = new TestTopic()
      const replica = testSet({}, { broadcaster: topic.broadcaster('self'), deltas: blocks })
      await replica.start()
      for (const data of order) topic.deliver({ from: PEER_B, data })
      await replica.set.settled()

      const stored = await dump(replica.datastore, '/c/')
      const storedBlocks = Object.entries(stored).filter(([key]) => key.startsWith('/c/b/blocks/'))
      for (const [key] of storedBlocks) delete stored[key]
      expect(stored).toEqual(withoutRevoked(trace.fresh_replica_datastore_without_blocks))
      expect(Object.fromEntries(storedBlocks)).toEqual(
        Object.fromEntries(
          Object.entries(trace.blocks_hex_by_block_id).map(([id, bytes]) => [`/c/b/blocks${id}`, bytes])
        )
      )
      const keys = (await Array.fromAsync(replica.set.entries())).flat().map(({ key }) => `/${key}`)
      expect(keys).toEqual(Object.keys(trace.live_values_hex).sort())
      expect(new Set(blocks.asked).size).toBe(blocks.asked.length)
      await replica.stop()
    }
  })
})

describe('messages', () => {
  interface Message {
    name: string
    json_value: unknown
    hex: string
  }

  it('match the Go release', async () => {
    const vectors = await readVector<Message[]>('crdt_messages.json')
    for (const { name, json_value, hex: expected } of vectors) {
      const bytes = Buffer.from(expected, 'hex')
      if (name.startsWith('broadcast')) {
        const heads = decodeBroadcast(bytes)
        expect(heads.map((cid) => cid.toString())).toEqual(json_value)
        if (name !== 'broadcast-legacy') expect(hex(encodeBroadcast(heads))).toBe(expected)
      } else if (name.startsWith('block')) {
        const { cid, links } = json_value as { cid: string; links: string[] }
        const block = readBlock(bytes)
        expect([block.cid.toString(), block.links]).toEqual([cid, links.map((link) => blockIdOf(parseCid(link)))])
        expect(hex(encodeDelta(block.delta))).toBe(hex(bytes.subarray(bytes.length - encodeDelta(block.delta).length)))
      } else if (name === 'delta-tombstone') {
        expect(decodeDelta(bytes)).toEqual({
          elements: [],
          tombstones: [{ key: 'KEY', id: 'CIQ1' }],
          priority: 300
        })
        expect(hex(encodeDelta(decodeDelta(bytes)))).toBe(expected)
      } else expect(name).toMatch(/^topic/)
    }
  })
})
