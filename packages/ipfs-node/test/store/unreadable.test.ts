import { open, readdir, rename } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { block, openStore } from '@ipfs-cluster/testing/ipfs-node/store/support'
import { temporaryDirectory } from '@ipfs-cluster/testing/ipfs-node/support'
import { expect, it, jest } from '@jest/globals'
import { compact } from '../../src/store/compact.ts'

/** Two blocks fit in a segment. */
const INIT = { segmentSize: 2500 }
const BLOCKS = [1, 2, 3, 4].map((seed) => block(seed))

async function filled(): Promise<string> {
  const directory = await temporaryDirectory()
  const { store, close } = await openStore(directory, INIT)
  for (const { key, bytes } of BLOCKS) await store.put(key, bytes)
  await close()
  return directory
}

async function expectBlocks(directory: string, blocks = BLOCKS): Promise<void> {
  const { store } = await openStore(directory, INIT)
  await compact(store)
  for (const { key, bytes } of blocks) expect(await store.get(key)).toEqual(Buffer.from(bytes))
  expect(store.segments.totals()).toMatchObject({ count: blocks.length, live: blocks.length * 1000 })
}

async function failReads(directory: string): Promise<Disposable> {
  await using handle = await open(directory)
  const read = jest.spyOn(Object.getPrototypeOf(handle) as FileHandle, 'read')
  return read.mockRejectedValue(Object.assign(new Error('read EIO'), { code: 'EIO' }))
}

it.each(['00000001.car', '00000002.car'])(
  'finds %s again after starts without it, and keeps its ID free',
  async (name) => {
    const directory = await filled()
    const file = join(directory, 'blocks', name)
    const aside = join(directory, 'aside')
    await rename(file, aside)
    const first = await openStore(directory, INIT)
    await compact(first.store)
    await first.close()
    const second = await openStore(directory, INIT)
    await second.store.put(block(5).key, block(5).bytes)
    await second.close()
    expect(await readdir(join(directory, 'blocks'))).not.toContain(name)
    await rename(aside, file)
    await expectBlocks(directory, [...BLOCKS, block(5)])
  }
)

it('finds a block again whose file was missing during a read', async () => {
  const directory = await filled()
  const file = join(directory, 'blocks/00000001.car')
  const aside = join(directory, 'aside')
  const { store, close } = await openStore(directory, INIT)
  await rename(file, aside)
  expect(await store.get(block(1).key)).toBeUndefined()
  await rename(aside, file)
  expect(await store.get(block(2).key)).toBeDefined()
  await compact(store)
  await close()
  await expectBlocks(directory)
})

it.each(['a read', 'a compaction'])('finds blocks again after an I/O error during %s', async (step) => {
  const directory = await filled()
  const { store, close } = await openStore(directory, INIT)
  const { key } = block(1)
  if (step === 'a compaction') await store.remove([{ multihash: key, location: store.locate(key)! }])
  {
    using _reads = await failReads(directory)
    await (step === 'a read' ? store.get(key) : compact(store))
  }
  await compact(store)
  await close()
  await expectBlocks(directory)
})

it('keeps segments that are unreadable while the index is rebuilt', async () => {
  const directory = await filled()
  await rename(join(directory, 'index'), join(directory, 'aside'))
  {
    using _reads = await failReads(directory)
    const { store, close } = await openStore(directory, INIT)
    await compact(store)
    await close()
  }
  await expectBlocks(directory)
})
