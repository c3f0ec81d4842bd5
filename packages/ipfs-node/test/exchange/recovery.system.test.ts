import { BitswapClient } from '@ipfs-cluster/testing/ipfs-node/exchange/bitswap/bitswap-client'
import { CodedGroup } from '@ipfs-cluster/testing/ipfs-node/exchange/coded-group'
import { connect as connectHost, rawBlock, testHost } from '@ipfs-cluster/testing/ipfs-node/exchange/direct/support'
import { Neighbors } from '@ipfs-cluster/testing/ipfs-node/exchange/neighbors'
import { form, startNode, until } from '@ipfs-cluster/testing/ipfs-node/support'
import type { TestNode } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it, jest } from '@jest/globals'
import type { Stream } from '@libp2p/interface'
import type { CID } from 'multiformats/cid'
import type { Message } from '../../src/exchange/bitswap/message.ts'
import { Recovery } from '../../src/exchange/recovery.ts'

/** Starts a node with the index shard of a group, and records the CIDs of the blocks that it has rebuilt. */
async function indexNode(group: CodedGroup): Promise<{ node: TestNode; rebuilt: string[] }> {
  const rebuilt: string[] = []
  const node = await startNode({
    profile: 'loopback',
    rebuildBlock: async (cid, { indexShard }) => {
      expect(indexShard.toString()).toBe(group.indexShard.toString())
      rebuilt.push(cid.toString())
      return group.rebuild(cid)
    }
  })
  await group.pinIndex(node.api)
  return { node, rebuilt }
}

async function connect(one: TestNode, other: TestNode): Promise<void> {
  await one.client.swarm.connect(other.node.swarmMultiaddrs[0] as never)
}

describe('a node with the index shard of an erasure-coded group', () => {
  it('has lost blocks rebuilt for a peer that cannot get them from others', async () => {
    const group = new CodedGroup()
    const { node, rebuilt } = await indexNode(group)
    const messages: Message[] = []
    await using client = await BitswapClient.connect(node.node.swarmMultiaddrs[0] ?? '', (message) =>
      messages.push(message)
    )
    const blocks = (): string[] => messages.flatMap(({ blocks }) => blocks.map(({ bytes }) => String(bytes)))
    const presences = (): boolean[] => messages.flatMap(({ presences }) => presences.map(({ have }) => have))
    const [first, second] = group.shards[0]!

    await client.sendWants([first.cid])
    await until(async () => Promise.resolve(messages.length > 0))
    expect({ presences: presences(), rebuilt }).toEqual({ presences: [false], rebuilt: [] })
    await until(async () => Promise.resolve(messages.length > 1))
    expect(blocks()).toEqual([String(first.bytes)])

    // The node has learned that the peer cannot reach the shard.
    await client.sendWants([second.cid], 'have')
    await until(async () => Promise.resolve(messages.length > 2))
    expect({ presences: presences(), rebuilt: rebuilt.length }).toEqual({ presences: [false, true], rebuilt: 1 })
    await client.sendWants([second.cid])
    await until(async () => Promise.resolve(messages.length > 3))
    expect(blocks()).toEqual([first, second].map(({ bytes }) => String(bytes)))
    expect(presences()).toHaveLength(2)
  })

  it('fetches blocks for a peer from other nodes', async () => {
    const group = new CodedGroup()
    // This node cannot rebuild blocks. On a busy machine, a rebuild would race the fetch.
    const node = await startNode({ profile: 'loopback' })
    await group.pinIndex(node.api)
    const [{ cid, bytes }] = group.shards[1]!
    const holder = await startNode({ profile: 'loopback' })
    await holder.post('block/put?cid-codec=raw', { body: form({ bytes }) })
    await connect(node, holder)
    const reader = await startNode({ profile: 'loopback' })
    await connect(reader, node)
    expect(await reader.client.block.get(cid as never)).toEqual(new Uint8Array(bytes))
  })

  it('does not rebuild a block that another node sends in time', async () => {
    const { cid, bytes } = rawBlock('wanted')
    const rebuild = jest.fn(async () => bytes)
    const recovery = new Recovery({ coded: { find: async () => undefined }, fetch: async () => bytes, rebuild })
    expect(await recovery.get(cid, { indexShard: cid, shard: 0 })).toBe(bytes)
    expect(rebuild).not.toHaveBeenCalled()
  })

  it('finds the blocks of the group itself, unless the request is offline', async () => {
    const group = new CodedGroup()
    const { node, rebuilt } = await indexNode(group)
    const [{ cid, bytes }] = group.shards[0]!
    expect((await node.post(`block/get?arg=${cid.toString()}&offline=true`)).status).toBe(500)
    expect(rebuilt).toEqual([])
    expect(await node.client.block.get(cid as never)).toEqual(new Uint8Array(bytes))
    expect(rebuilt).toHaveLength(1)
  })

  it('rebuilds a block while a silent stranger has not responded', async () => {
    const group = new CodedGroup()
    const { node } = await indexNode(group)
    const streams: Stream[] = []
    await connectHost(node, await testHost((stream) => void streams.push(stream)))
    const [{ cid, bytes }] = group.shards[0]!
    expect(await node.client.block.get(cid as never)).toEqual(new Uint8Array(bytes))
    await until(async () => streams.length > 0)
    expect(streams.map(({ status }) => status)).toEqual(['open'])
  })

  it('reserves slots for recovering the blocks of trusted nodes', async () => {
    const { log, logged } = new Neighbors()
    const wanted = rawBlock('wanted')
    const blocked = Promise.withResolvers<undefined>()
    const recovery = new Recovery({
      coded: { find: async () => undefined },
      fetch: async (cid) => (cid.equals(wanted.cid) ? wanted.bytes : blocked.promise),
      log
    })
    const place = { indexShard: wanted.cid, shard: 0 }
    const others = Array.from({ length: 100 }, (_, i) => recovery.get(rawBlock(`${i}`).cid, place, `stranger${i}`))
    expect(await recovery.get(wanted.cid, place)).toBe(wanted.bytes)
    expect(logged).toHaveLength(1)
    blocked.resolve(undefined)
    await Promise.all(others)
  })

  it('does not recover blocks of other groups, or after the index shard was unpinned', async () => {
    const group = new CodedGroup()
    const other = new CodedGroup('other')
    const { node, rebuilt } = await indexNode(group)
    await node.client.pin.rm(group.indexShard)
    const cids = [group, other].map(({ shards }) => shards[0]![0].cid)
    await Promise.all(
      cids.map(async (cid: CID) => {
        await expect(node.client.block.get(cid as never, { signal: AbortSignal.timeout(1000) })).rejects.toThrow()
      })
    )
    expect(rebuilt).toEqual([])
  })

  it('rejects a rebuilt block that does not match its CID', async () => {
    const group = new CodedGroup()
    const node = await startNode({ profile: 'loopback', rebuildBlock: async () => Buffer.from('wrong') })
    await group.pinIndex(node.api)
    const { cid } = group.shards[0]![0]
    await expect(node.client.block.get(cid as never, { signal: AbortSignal.timeout(1000) })).rejects.toThrow()
  })
})
