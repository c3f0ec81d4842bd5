import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, collect, form, joined, pseudoRandom, startNode, until } from '@ipfs-cluster/testing/ipfs-node/support'
import type { TestNode } from '@ipfs-cluster/testing/ipfs-node/support'
import { expect, it, jest } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import type { IpfsNodeInit } from '../../src/index.ts'
import { BlockStore } from '../../src/store/block-store.ts'
import { Segments } from '../../src/store/segments.ts'

const MB = 1_000_000
const CAPACITY = 20 * MB
const UPLOAD = pseudoRandom(12 * MB, 99)

/** A node with pins of 1 MB that were just written, and that it can evict in their order. */
async function withTrash(count: number, init: Partial<IpfsNodeInit> = {}): Promise<TestNode & { trash: CID[] }> {
  const trash: CID[] = []
  const evictTrash = async (bytes: number): Promise<boolean> => {
    const evicted = trash.splice(0, Math.ceil(bytes / MB))
    for (const cid of evicted) await node.client.pin.rm(cid)
    return evicted.length > 0
  }
  const node = await startNode({ storageLimit: CAPACITY, gc: { interval: 3_600_000 }, evictTrash, ...init })
  for (let seed = 1; seed <= count; seed++) trash.push((await node.client.add(pseudoRandom(MB, seed))).cid)
  return { ...node, trash }
}

async function expectStored({ post }: TestNode, cid: CID, content: Uint8Array): Promise<void> {
  expect(Buffer.compare(await (await post(`cat?offline=true&arg=${cid.toString()}`)).bytes(), content)).toBe(0)
}

it.each(['add', 'dag/import', 'pin/add'])('evicts trash in the middle of %s', async (command) => {
  const source = await startNode({ profile: 'loopback' })
  const { cid } = await source.client.add(UPLOAD)
  const node = await withTrash(19, { profile: 'loopback', bootstrap: source.node.swarmMultiaddrs })
  if (command === 'add') await node.client.add(UPLOAD)
  else if (command === 'pin/add') await node.client.pin.add(cid)
  else await (await node.post(command, { body: form({ car: await joined(source.client.dag.export(cid)) }) })).text()
  await expectStored(node, cid, UPLOAD)
  await expectStored(node, node.trash.at(-1)!, pseudoRandom(MB, 19))
})

it('evicts trash for concurrent uploads when the disk is full', async () => {
  const available = jest.spyOn(Segments.prototype, 'available').mockImplementation(async function (this: Segments) {
    return Math.max(0, CAPACITY - this.totals().size)
  })
  after(async () => available.mockRestore())
  const node = await withTrash(19, { storageLimit: 0 })
  const files = Array.from({ length: 9 }, (_, i) => pseudoRandom(2 * MB, 100 + i))
  const added = await Promise.all(files.map((file) => node.client.add(file)))
  for (const [i, { cid }] of added.entries()) await expectStored(node, cid, files[i]!)
})

it('keeps the trash above the watermark while no write needs the space', async () => {
  const { client, post, trash } = await withTrash(12, { gc: { interval: 10, watermark: 53, gracePeriod: 0 } })
  // A collection removes each of these, so the first one has ended before the second.
  for (const seed of [50, 51]) {
    const { cid } = await client.add(pseudoRandom(1000, seed))
    await client.pin.rm(cid)
    await until(async () => !(await post(`block/stat?offline=true&arg=${cid.toString()}`)).ok)
  }
  expect(trash).toHaveLength(12)
})

it('does not evict trash down to the watermark for a small write', async () => {
  const { client, trash } = await withTrash(19, { gc: { interval: 3_600_000, watermark: 50 } })
  await client.add(pseudoRandom(1.5 * MB, 50))
  expect(trash).toHaveLength(17)
})

it('keeps the trash if garbage collection frees enough for a write', async () => {
  const { client, trash } = await withTrash(19, { gc: { interval: 3_600_000, gracePeriod: 0 } })
  await client.pin.rm((await client.add(pseudoRandom(0.8 * MB, 50))).cid)
  await client.add(pseudoRandom(0.5 * MB, 51))
  expect(trash).toHaveLength(19)
})

it('drops cached blocks before trash', async () => {
  const source = await startNode({ profile: 'loopback' })
  const node = await withTrash(3, { profile: 'loopback', bootstrap: source.node.swarmMultiaddrs })
  await collect(node.client.cat((await source.client.add(pseudoRandom(12 * MB, 50))).cid))
  await node.client.add(UPLOAD)
  expect(node.trash).toHaveLength(3)
})

it('frees trash that was uploaded twice, and is a small part of its segment', async () => {
  const { client } = await withTrash(1)
  for (const content of [pseudoRandom(MB, 1), pseudoRandom(18.5 * MB, 50)]) await client.add(content)
  await expect(client.add(pseudoRandom(MB, 51))).resolves.toBeDefined()
})

it('keeps uploads that await their pin, also if removed pins had the same blocks', async () => {
  const node = await withTrash(12)
  await node.client.pin.rm(node.trash.shift()!)
  await collect(node.client.repo.gc())
  const files = [1, 2, 50].map((seed) => pseudoRandom(MB, seed))
  const added = await Promise.all(files.map((file) => node.client.add(file, { pin: false })))
  await expect(node.client.add(pseudoRandom(CAPACITY, 51))).rejects.toThrow('no space left on device')
  expect(node.trash).toEqual([])
  for (const [i, { cid }] of added.entries()) await expectStored(node, cid, files[i]!)
})

it('keeps the trash while garbage collection is suspended', async () => {
  const node = await withTrash(12)
  await writeFile(join(node.repo, 'restored'), '')
  await expect(node.client.add(UPLOAD)).rejects.toThrow('no space left on device')
  expect(node.trash).toHaveLength(12)
})

it('does not report the copies of a running compaction as used space', async () => {
  const { client } = await withTrash(19)
  const sizes: number[] = []
  const drop = jest.spyOn(BlockStore.prototype, 'drop').mockImplementation(async function (this: BlockStore, segment) {
    sizes.push(Number((await client.repo.stat()).repoSize))
    drop.mockRestore()
    return this.drop(segment)
  })
  after(async () => drop.mockRestore())
  await client.add(pseudoRandom(1.5 * MB, 50))
  expect(sizes[0]).toBeLessThan(CAPACITY)
})
