import { copyFile, open, readdir, rename } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { block, openStore } from '@ipfs-cluster/testing/ipfs-node/store/support'
import { temporaryDirectory } from '@ipfs-cluster/testing/ipfs-node/support'
import { expect, it, jest } from '@jest/globals'
import { compact } from '../../src/store/compact.ts'
import { disk } from '../../src/store/files.ts'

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
  await expect(store.get(block(1).key)).rejects.toThrow('00000001.car: ENOENT')
  await rename(aside, file)
  expect(await store.get(block(1).key)).toBeDefined()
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
    await (step === 'a read' ? expect(store.get(key)).rejects.toThrow('read EIO') : compact(store))
  }
  await compact(store)
  await close()
  await expectBlocks(directory, step === 'a read' ? BLOCKS : BLOCKS.slice(1))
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

it('takes a short read before a bad sector for no evidence of loss', async () => {
  const { store } = await openStore(await filled(), INIT)
  const { key, bytes } = block(1)
  const badByte = store.locate(key)!.offset + 500
  {
    const { read } = disk
    using _reads = jest.spyOn(disk, 'read').mockImplementation(async (file, buffer, position) => {
      if (position >= badByte) throw Object.assign(new Error('read EIO'), { code: 'EIO' })
      return read(file, buffer.subarray(0, badByte - position), position)
    })
    await expect(store.get(key)).rejects.toThrow('read EIO')
  }
  expect(await store.get(key)).toEqual(Buffer.from(bytes))
})

it('reads from a read-only disk', async () => {
  const directory = await filled()
  const { open: openFile } = disk
  using _opens = jest.spyOn(disk, 'open').mockImplementation(async (path, flags) => {
    if (flags !== 'r') throw Object.assign(new Error('read-only file system'), { code: 'EROFS' })
    return openFile(path, flags)
  })
  await expectBlocks(directory)
})

it('does not acknowledge a write to a file that was replaced, and continues in a new one', async () => {
  const directory = await temporaryDirectory()
  const { store, close } = await openStore(directory, INIT)
  const file = join(directory, 'blocks/00000001.car')
  await store.put(block(1).key, block(1).bytes)
  await store.flush()
  await copyFile(file, join(directory, 'copy'))
  await rename(join(directory, 'copy'), file)
  await store.put(block(2).key, block(2).bytes)
  await expect(store.flush()).rejects.toThrow('removed or replaced')
  await store.put(block(2).key, block(2).bytes)
  await close()
  await expectBlocks(directory, BLOCKS.slice(0, 2))
})
