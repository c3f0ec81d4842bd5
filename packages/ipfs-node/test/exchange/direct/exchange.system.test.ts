import {
  connect,
  dagOf,
  exchangeWith,
  rawBlock,
  ServingHost,
  testHost
} from '@ipfs-cluster/testing/ipfs-node/exchange/direct/support'
import { Neighbors } from '@ipfs-cluster/testing/ipfs-node/exchange/neighbors'
import { collect, joined, lines, pseudoRandom, startNode } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it } from '@jest/globals'
import type { Stream } from '@libp2p/interface'
import { BLOCKS_PROTOCOL } from '../../../src/exchange/direct/index.ts'
import { keyOf } from '../../../src/store/block-store.ts'

const LOOPBACK = { profile: 'loopback' } as const

describe('the blocks protocol', () => {
  it('is supported by every node that is not offline', async () => {
    const node = await startNode(LOOPBACK)
    const offline = await startNode()
    expect((await node.client.id()).protocols).toContain(BLOCKS_PROTOCOL)
    expect((await offline.client.id()).protocols ?? []).not.toContain(BLOCKS_PROTOCOL)
  })

  it('pins a DAG from a host without Bitswap, and fetches every block once', async () => {
    const { root, blocks } = await dagOf(pseudoRandom(3_000_000))
    const host = new ServingHost()
    for (const [key, bytes] of blocks) host.blocks.set(key, bytes)
    const node = await startNode(LOOPBACK)
    await connect(node, await host.start())
    const progress = await lines(await node.post(`pin/add?arg=${root.toString()}&progress=true`))
    expect(progress.at(-2)).toEqual({ Progress: blocks.size, Bytes: expect.any(Number), FetchedAll: true })
    expect(host.served).toHaveLength(blocks.size)
    const content = await joined(node.client.cat(root, { offline: true } as never))
    expect(Buffer.compare(content, pseudoRandom(3_000_000))).toBe(0)
    expect(await lines(await node.post('pin/verify?verbose=true'))).toEqual([{ Cid: root.toString(), Ok: true }])
  })

  it('distributes wants among all peers that have the DAG', async () => {
    const blocks = Array.from({ length: 33 }, (_, i) => rawBlock(`${i}`))
    const hosts = [new ServingHost(), new ServingHost()]
    for (const host of hosts) for (const { cid, bytes } of blocks) host.blocks.set(keyOf(cid.multihash.bytes), bytes)
    const started = await Promise.all(hosts.map((host) => host.start()))
    // Without hedging, which a busy machine would trigger.
    const exchange = await exchangeWith(started, new Neighbors(), { hedgeDelay: 240_000 })
    const { signal } = new AbortController()
    for (const level of [blocks.slice(0, 1), blocks.slice(1)]) {
      const fetched = await Promise.all(level.map(({ cid }) => exchange.fetch(cid, signal)))
      expect(fetched.map(String)).toEqual(level.map(({ bytes }) => String(bytes)))
    }
    expect(hosts.flatMap(({ served }) => served)).toHaveLength(blocks.length)
    for (const { served } of hosts) expect(served.length).toBeGreaterThan(blocks.length / 4)
  })

  it('asks another peer for blocks that the first one lacks', async () => {
    const { root, blocks } = await dagOf(pseudoRandom(5_000_000))
    const node = await startNode(LOOPBACK)
    const hosts = [new ServingHost(), new ServingHost()]
    let index = 0
    for (const [key, bytes] of blocks) hosts[index++ % 2]?.blocks.set(key, bytes)
    for (const host of hosts) await connect(node, await host.start())
    await node.client.pin.add(root)
    expect(hosts.flatMap(({ served }) => served).sort()).toEqual([...blocks.keys()].sort())
  })

  it('resumes with another peer when the first one disconnects', async () => {
    const { root, blocks } = await dagOf(pseudoRandom(5_000_000))
    const node = await startNode(LOOPBACK)
    const breaking = new ServingHost()
    const whole = new ServingHost()
    for (const [key, bytes] of blocks) breaking.blocks.set(key, bytes)
    const first = await breaking.start()
    const { get } = breaking.store
    breaking.store.get = async (multihash) => {
      if (breaking.served.length === 8) {
        for (const connection of first.getConnections()) connection.abort(new Error('broken by the test'))
        throw new Error('broken by the test')
      }
      return get(multihash)
    }
    await connect(node, first)
    const pinning = node.client.pin.add(root)
    while (breaking.served.length < 8) await new Promise(setImmediate)
    for (const [key, bytes] of blocks) whole.blocks.set(key, bytes)
    await connect(node, await whole.start())
    await pinning
    // Only blocks that were in transit may have been served twice.
    expect(whole.served.length).toBeLessThan(blocks.size)
    expect(new Set([...whole.served, ...breaking.served]).size).toBe(blocks.size)
  })

  it('fetches only missing blocks', async () => {
    const content = pseudoRandom(2_000_000)
    const old = await dagOf(content)
    const fresh = await dagOf(Buffer.concat([content, Buffer.from('and more')]))
    const host = new ServingHost()
    for (const { blocks } of [old, fresh]) for (const [key, bytes] of blocks) host.blocks.set(key, bytes)
    const node = await startNode(LOOPBACK)
    await connect(node, await host.start())
    await node.client.pin.add(old.root)
    const before = host.served.length
    await node.client.pin.add(fresh.root)
    // The root and the last chunk.
    expect(host.served.length - before).toBe(2)
  })

  it('asks another peer if one is busy', async () => {
    const { root, blocks } = await dagOf(pseudoRandom(1_000_000))
    const node = await startNode(LOOPBACK)
    const busy = new ServingHost()
    const free = new ServingHost()
    for (const host of [busy, free]) for (const [key, bytes] of blocks) host.blocks.set(key, bytes)
    await connect(node, await busy.start(0))
    await connect(node, await free.start())
    await node.client.pin.add(root)
    expect(busy.served).toEqual([])
    expect(free.served).toHaveLength(blocks.size)
  })

  it('protects the fetched blocks of a running pin from garbage collection until it is aborted', async () => {
    const { root, blocks } = await dagOf(pseudoRandom(2_000_000))
    const host = new ServingHost()
    // Only the root can be fetched before the collection.
    const [rootKey = ''] = blocks.keys()
    host.blocks.set(rootKey, blocks.get(rootKey) ?? new Uint8Array())
    const node = await startNode(LOOPBACK)
    const streams: Stream[] = []
    await connect(node, await host.start())
    await connect(node, await testHost((stream) => void streams.push(stream)))
    const abort = new AbortController()
    const pinning = node.client.pin.add(root, { signal: abort.signal })
    while ((await collect(node.client.refs.local())).length === 0);
    expect(await collect(node.client.repo.gc())).toEqual([])
    abort.abort()
    await expect(pinning).rejects.toThrow()
    // The lease is released, so the root can be removed.
    while ((await collect(node.client.repo.gc())).length === 0);
    expect(await collect(node.client.refs.local())).toEqual([])
  })
})
