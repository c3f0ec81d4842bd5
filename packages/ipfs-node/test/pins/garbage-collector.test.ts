import { readdir, utimes } from 'node:fs/promises'
import { join } from 'node:path'
import { codecByCode } from '@ipfs-cluster/dag/read'
import { diskSpace } from '@ipfs-cluster/runtime'
import { openStore } from '@ipfs-cluster/testing/ipfs-node/store/support'
import {
  after,
  collect,
  form,
  joined,
  lines,
  pseudoRandom,
  startNode,
  temporaryDirectory,
  until
} from '@ipfs-cluster/testing/ipfs-node/support'
import type { TestNode } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it, jest } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { Blocks } from '../../src/dag/blocks.ts'
import { digest } from '../../src/store/hashes.ts'
import { GC_GRACE_PERIOD } from '../../src/defaults.ts'
import { GarbageCollector } from '../../src/pins/garbage-collector.ts'
import { Leases } from '../../src/pins/leases.ts'
import { Pins } from '../../src/pins/pins.ts'
import { WatermarkCollector } from '../../src/pins/watermark-collector.ts'
import { BlockStore } from '../../src/store/block-store.ts'

const SHA2_256 = 0x12
const DAG_CBOR = 0x71

interface Setup {
  blocks: Blocks
  pins: Pins
  leases: Leases
  collector: GarbageCollector
  directory: string
  close(): Promise<void>
}

async function setup(init: { directory?: string; limit?: number } = {}): Promise<Setup> {
  const directory = init.directory ?? (await temporaryDirectory())
  const { store, database, close } = await openStore(directory, init)
  const blocks = new Blocks({ store })
  const leases = new Leases()
  const pins = new Pins({ database, blocks, leases })
  return { blocks, pins, leases, collector: new GarbageCollector({ blocks, pins, leases }), directory, close }
}

/** Sets the age of the blocks of a stopped store. By default, they are older than the grace period. */
async function age(directory: string, milliseconds = 2 * GC_GRACE_PERIOD): Promise<void> {
  const time = new Date(Date.now() - milliseconds)
  for (const name of await readdir(join(directory, 'blocks'))) await utimes(join(directory, 'blocks', name), time, time)
}

async function put(blocks: Blocks, value: unknown): Promise<CID> {
  const bytes = codecByCode(DAG_CBOR).encode(value)
  const cid = CID.createV1(DAG_CBOR, digest(bytes, SHA2_256))
  await blocks.put(cid, bytes)
  await blocks.store.flush()
  return cid
}

describe('GarbageCollector', () => {
  it('removes exactly the blocks that are not pinned', async () => {
    const { blocks, pins, collector } = await setup()
    const leaf = await put(blocks, 'leaf')
    const root = await put(blocks, { leaf })
    const direct = await put(blocks, { leaf, only: 'this block' })
    const loose = await put(blocks, 'loose')
    await pins.add(root, 'recursive')
    await pins.add(direct, 'direct')
    const removed = await collect(collector.collect())
    expect(removed).toEqual([{ multihash: expect.anything() }])
    for (const cid of [leaf, root, direct]) expect(await blocks.has(cid)).toBe(true)
    expect(await blocks.has(loose)).toBe(false)
    await pins.remove(root, { recursive: true })
    await collect(collector.collect())
    expect([await blocks.has(leaf), await blocks.has(root), await blocks.has(direct)]).toEqual([false, false, true])
  })

  it('removes nothing if a pinned DAG is incomplete', async () => {
    const { blocks, pins, collector } = await setup()
    const leaf = await put(blocks, 'leaf')
    const root = await put(blocks, { leaf })
    await pins.add(root, 'recursive')
    const loose = await put(blocks, 'loose')
    const location = blocks.store.locate(leaf.multihash.bytes)
    await blocks.store.remove([{ multihash: leaf.multihash.bytes, location: location! }])
    await expect(collect(collector.collect())).rejects.toThrow(
      'garbage collection aborted: could not retrieve some links'
    )
    expect(await blocks.has(loose)).toBe(true)
  })

  it('keeps the blocks and DAGs that are protected by a lease', async () => {
    const { blocks, leases, collector } = await setup()
    const protectedBlock = await put(blocks, 'protected')
    const leaf = await put(blocks, 'leaf')
    const root = await put(blocks, { leaf })
    const loose = await put(blocks, 'loose')
    const lease = leases.acquire()
    lease.protect(protectedBlock.multihash.bytes)
    lease.protectDag(root)
    await collect(collector.collect())
    expect(await Promise.all([protectedBlock, leaf, root, loose].map((cid) => blocks.has(cid)))).toEqual([
      true,
      true,
      true,
      false
    ])
    lease.release()
    await collect(collector.collect())
    expect(await Promise.all([protectedBlock, leaf, root].map((cid) => blocks.has(cid)))).toEqual([false, false, false])
  })

  it('considers pins that are added while it runs', async () => {
    const { blocks, pins, collector } = await setup()
    // More than one batch of garbage, so that the collection pauses before the root.
    for (let i = 0; i < 3000; i++) await put(blocks, { garbage: i })
    const leaf = await put(blocks, 'leaf')
    const root = await put(blocks, { leaf })
    const collecting = collector.collect()
    await collecting.next()
    const wasStored = await blocks.has(root)
    const pinned = await pins.add(root, 'recursive').then(
      () => true,
      () => false
    )
    for await (const _ of collecting);
    // The pin fails if the root was removed before, and is complete otherwise.
    expect(pinned).toBe(wasStored)
    expect([await blocks.has(root), await blocks.has(leaf)]).toEqual([pinned, pinned])
  })

  it('keeps a DAG whose pin starts after the marking, just before the removal', async () => {
    const { blocks, leases, collector } = await setup()
    const leaf = await put(blocks, 'leaf')
    const root = await put(blocks, { leaf })
    const loose = await put(blocks, 'loose')
    using lease = leases.acquire()
    const remove = blocks.store.remove.bind(blocks.store)
    jest.spyOn(blocks.store, 'remove').mockImplementationOnce((...args) => {
      // The removal first waits for the lock of the index.
      const removing = remove(...args)
      lease.protectDag(root)
      return removing
    })
    await collect(collector.collect())
    expect(await Promise.all([root, leaf, loose].map((cid) => blocks.has(cid)))).toEqual([true, true, false])
  })

  it('releases its lock if the results are not read to the end', async () => {
    const { blocks, collector } = await setup()
    for (let i = 0; i < 3000; i++) await put(blocks, { garbage: i })
    for await (const _ of collector.collect()) break
    expect((await collect(collector.collect())).length).toBeGreaterThan(0)
    expect(blocks.store.segments.totals().count).toBe(0)
  })
})

describe('WatermarkCollector', () => {
  /** A block of about 10 kB. */
  const content = (seed: number): Uint8Array => pseudoRandom(10_000, seed)

  /** A store with a capacity of 100 kB that has restarted, with old blocks that are not pinned. */
  async function withOldBlocks(count: number): Promise<Setup & { old: CID[] }> {
    const { blocks, directory, close } = await setup()
    const old: CID[] = []
    for (let seed = 1; seed <= count; seed++) old.push(await put(blocks, content(seed)))
    await close()
    await age(directory)
    return { ...(await setup({ directory, limit: 100_000 })), old }
  }

  /** Runs one check to its end. @returns which of the blocks are left */
  async function check({ blocks, pins, collector }: Setup, watermark: number, cids: CID[]): Promise<boolean[]> {
    const { store } = blocks
    const started = jest.spyOn(store.segments, 'capacity')
    // Without its signal a collection is not aborted, so `stop` waits for the check.
    const unabortable: Pick<GarbageCollector, 'collect' | 'shrink'> = {
      shrink: (size) => collector.shrink(size, {}),
      collect: ({ signal: _, ...options } = {}) => collector.collect(options)
    }
    const task = new WatermarkCollector(
      { store, pins, collector: unabortable, log: () => {} },
      { watermark, interval: 1 }
    )
    task.start()
    await until(() => started.mock.calls.length > 0)
    await task.stop()
    started.mockRestore()
    return Promise.all(cids.map((cid) => blocks.has(cid)))
  }

  it('removes old blocks that are not pinned, but only above the watermark', async () => {
    const node = await withOldBlocks(3)
    await node.pins.add(node.old[0]!, 'recursive')
    expect(await check(node, 35, node.old)).toEqual([true, true, true])
    expect(await check(node, 25, node.old)).toEqual([true, false, false])
  })

  it('spares blocks that are new, written again or leased', async () => {
    const node = await withOldBlocks(3)
    const added = await put(node.blocks, content(9))
    await put(node.blocks, content(1))
    node.leases.acquire().protect(node.old[1]!.multihash.bytes)
    expect(await check(node, 1, [added, ...node.old])).toEqual([true, true, true, false])
  })

  it('spares new blocks after a restart, until the grace period is over', async () => {
    const first = await setup()
    const { directory } = first
    const cid = await put(first.blocks, content(1))
    await first.close()
    // The kernel sets the times of files, and ignores a fake date.
    await age(directory, 0)
    const second = await setup({ directory, limit: 100_000 })
    expect(await check(second, 1, [cid])).toEqual([true])
    const now = jest.spyOn(Date, 'now').mockReturnValue(Date.now() + 2 * GC_GRACE_PERIOD)
    after(async () => now.mockRestore())
    expect(await check(second, 1, [cid])).toEqual([false])
  })

  it.each([
    ['keeps read blocks if removing the others is enough', 25, [true, true, false, false]],
    ['removes read blocks too if that is not enough', 15, [false, false, false, false]]
  ])('%s', async (_case, watermark, left) => {
    const node = await withOldBlocks(4)
    for (const cid of node.old.slice(0, 2)) await node.blocks.get(cid, {})
    expect(await check(node, watermark, node.old)).toEqual(left)
  })
})

describe('the capacity of a node', () => {
  const storageMax = async ({ client }: TestNode): Promise<number> => Number((await client.repo.stat()).storageMax)

  it('is the free space of its file system less the reserve, even with a higher limit', async () => {
    const { free } = await diskSpace(await temporaryDirectory())
    // Other programs write to the same file system.
    const diskReserve = Math.floor(free / 2)
    const capacity = await storageMax(await startNode({ diskReserve, storageLimit: 2 * free }))
    expect(Math.abs(capacity - diskReserve)).toBeLessThan(free / 4)
    expect(await storageMax(await startNode({ diskReserve: 2 * free }))).toBe(0)
  })

  it('is reported while the index cannot be written', async () => {
    const node = await startNode({ storageLimit: 300_000 })
    const flush = jest.spyOn(BlockStore.prototype, 'flush').mockRejectedValue(new Error('No space left on device'))
    expect(await storageMax(node).finally(() => flush.mockRestore())).toBe(300_000)
  })

  it('is the storage limit, above which writes fail until an unpin and a collection free space', async () => {
    const node = await startNode({ storageLimit: 300_000 })
    const { client } = node
    expect(await storageMax(node)).toBe(300_000)
    const { cid } = await client.add(pseudoRandom(200_000, 1))
    await expect(client.add(pseudoRandom(200_000, 2))).rejects.toThrow('no space left on device')
    await client.pin.rm(cid)
    await collect(client.repo.gc())
    await client.add(pseudoRandom(200_000, 2))
  })

  it('may be below what is stored: pins stay, and unpins and collections work', async () => {
    const before = await startNode()
    const { repo } = before
    const kept = await before.client.add(pseudoRandom(200_000, 1))
    const unpinned = await before.client.add(pseudoRandom(200_000, 2))
    await before.client.add(pseudoRandom(200_000, 3), { pin: false })
    await before.node.stop()
    await age(repo)
    const { client } = await startNode({ repo, storageLimit: 1000, gc: { interval: 10 } })
    const size = async (): Promise<number> => Number((await client.repo.stat()).repoSize)
    await until(async () => (await size()) < 450_000)
    for (const { cid } of [kept, unpinned]) expect(await joined(client.cat(cid))).toHaveLength(200_000)
    await expect(client.add('new')).rejects.toThrow('no space left on device')
    await client.pin.rm(unpinned.cid)
    await collect(client.repo.gc())
    expect(await size()).toBeLessThan(250_000)
    expect(Buffer.compare(await joined(client.cat(kept.cid)), pseudoRandom(200_000, 1))).toBe(0)
  })
})

describe('garbage collection of a node', () => {
  it('keeps the blocks of concurrent adds', async () => {
    const { client, post } = await startNode({ segmentSize: 2 << 20 })
    const adding = Promise.all(
      Array.from({ length: 12 }, async (_, i) => {
        // Half of the chunks are the same in all files, and so already stored.
        const content = Buffer.concat([pseudoRandom(600_000, 99), pseudoRandom(400_000, i + 1)])
        const [added] = await lines(await post(`add?chunker=size-50000`, { body: form({ [`f${i}`]: content }) }))
        return { content, cid: added?.['Hash'] as string }
      })
    )
    let isDone = false
    const collecting = (async () => {
      while (!isDone) await (await post('repo/gc')).text()
    })()
    const all = await adding
    isDone = true
    await collecting
    for (const { content, cid } of all) expect(Buffer.compare(await joined(client.cat(cid)), content)).toBe(0)
    expect((await lines(await post('pin/verify'))).length).toBe(0)
  })

  it('frees disk space', async () => {
    const { client, post } = await startNode({ segmentSize: 1 << 20 })
    const dropped = await client.add(pseudoRandom(5_000_000, 1))
    const kept = await client.add(pseudoRandom(300_000, 2))
    await client.pin.rm(dropped.cid)
    await (await post('repo/gc?silent=true')).text()
    expect(Number((await client.repo.stat()).repoSize)).toBeLessThan(400_000)
    expect((await joined(client.cat(kept.cid))).length).toBe(300_000)
  })
})
