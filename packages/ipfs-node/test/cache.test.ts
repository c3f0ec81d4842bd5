import { pseudoRandom, startNode, until } from '@ipfs-cluster/testing/ipfs-node/support'
import type { TestNode } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it } from '@jest/globals'
import type { IpfsNodeInit } from '../src/index.ts'

type Stat = Record<'RepoSize' | 'CacheHits' | 'CacheMisses' | 'CacheEvictions', number>

/** Content of one block. */
const block = (seed: number): Uint8Array => pseudoRandom(100_000, seed)

async function startBeside(other: TestNode, init: Partial<IpfsNodeInit> = {}): Promise<TestNode> {
  const node = await startNode({ profile: 'loopback', ...init })
  await node.client.swarm.connect(other.node.swarmMultiaddrs[0] as never)
  return node
}

async function add({ client }: TestNode, content: Uint8Array): Promise<string> {
  return String((await client.add(content, { pin: false })).cid)
}

async function expectRead({ gateway }: TestNode, cid: string, content: Uint8Array): Promise<void> {
  const response = await fetch(`${gateway}/ipfs/${cid}`)
  expect(Buffer.compare(await response.bytes(), content)).toBe(0)
}

async function statOf({ post }: TestNode): Promise<Stat> {
  return (await (await post('repo/stat?size-only=true')).json()) as Stat
}

async function has({ post }: TestNode, cid: string): Promise<boolean> {
  return (await post(`block/stat?arg=${cid}&offline=true`)).ok
}

describe('the cache of a node', () => {
  it('fetches content once, and serves it to clients and nodes while the holder is down', async () => {
    const holder = await startNode({ profile: 'loopback' })
    const reader = await startBeside(holder)
    const cid = await add(holder, block(1))
    for (let i = 0; i < 2; i++) await expectRead(reader, cid, block(1))
    await holder.node.stop()
    await expectRead(reader, cid, block(1))
    await expectRead(await startBeside(reader), cid, block(1))
    expect(await statOf(reader)).toMatchObject({ CacheHits: 2, CacheMisses: 1, CacheEvictions: 0 })
  })

  it('serves content that exceeds the storage limit, and leaves space for pins', async () => {
    const holder = await startNode({ profile: 'loopback' })
    const reader = await startBeside(holder, { storageLimit: 1_000_000, gc: { watermark: 50, interval: 1e9 } })
    for (let seed = 1; seed <= 12; seed++) await expectRead(reader, await add(holder, block(seed)), block(seed))
    const pinned = await add(holder, block(13))
    await reader.client.pin.add(pinned)
    expect(await has(reader, pinned)).toBe(true)
    expect(await statOf(reader)).toMatchObject({ CacheMisses: 12 })
  })

  it('evicts blocks that were read once, but not those that were read again or uploaded', async () => {
    const holder = await startNode({ profile: 'loopback' })
    const reader = await startBeside(holder, { storageLimit: 1_000_000, gc: { watermark: 25, interval: 10 } })
    const cids = await Promise.all([1, 2, 3].map((seed) => add(holder, block(seed))))
    const read = (seed: number): Promise<void> => expectRead(reader, cids[seed - 1]!, block(seed))
    for (const seed of [1, 1, 2]) await read(seed)
    await add(reader, block(2))
    await read(3)
    await until(async () => (await statOf(reader)).CacheEvictions > 0)
    expect(await Promise.all(cids.map((cid) => has(reader, cid)))).toEqual([true, true, false])
  })
})
