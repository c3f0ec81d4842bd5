import { open, readdir, readFile, stat, truncate, writeFile } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { block, openStore, SHA2_256 } from '@ipfs-cluster/testing/ipfs-node/store/support'
import { collect, temporaryDirectory } from '@ipfs-cluster/testing/ipfs-node/support'
import { CarBlockIterator } from '@ipld/car/iterator'
import { describe, expect, it, jest } from '@jest/globals'
import { ClassicLevel } from 'classic-level'
import * as fc from 'fast-check'
import { digest } from '../../src/store/hashes.ts'
import { decodeSectionHeader, encodeSectionHeader } from '../../src/store/car-section.ts'
import { compact } from '../../src/store/compact.ts'

async function diskSize(directory: string): Promise<number> {
  const names = await readdir(join(directory, 'blocks'))
  const sizes = await Promise.all(names.map(async (name) => (await stat(join(directory, 'blocks', name))).size))
  return sizes.reduce((sum, size) => sum + size, 0)
}

describe('BlockStore', () => {
  it('keeps no view of the buffer of a block once it is written', async () => {
    const { store } = await openStore(await temporaryDirectory())
    const { key, bytes } = block(1)
    const section = Buffer.concat([key, bytes])
    await store.put(section.subarray(0, key.length), section.subarray(key.length))
    section.fill(0)
    await store.flush()
    expect(await store.size(key)).toBe(bytes.length)
  })

  it('indexes a block only after its segment is synced, and syncs the index', async () => {
    const directory = await temporaryDirectory()
    const { store } = await openStore(directory)
    const { key, bytes } = block(1)
    const since = performance.now()
    await store.put(key, bytes)
    await using handle = await open(directory)
    using sync = jest.spyOn(Object.getPrototypeOf(handle) as FileHandle, 'datasync')
    using index = jest.spyOn(ClassicLevel.prototype, 'batch')
    sync.mockRejectedValueOnce(new Error('I/O error'))
    await expect(store.flush()).rejects.toThrow('I/O error')
    expect(index).not.toHaveBeenCalled()
    // A later sync would succeed without the data, so the block must be written again.
    await store.flush()
    expect([index.mock.calls, await store.has(key)]).toEqual([[], false])
    await expect(store.flush(since)).rejects.toThrow('I/O error')
    await store.put(key, bytes)
    await store.flush()
    expect(index.mock.calls).toEqual([[expect.anything(), { sync: true }]])
  })

  it('returns blocks before and after a flush, and after a restart', async () => {
    const directory = await temporaryDirectory()
    const first = await openStore(directory, { segmentSize: 10_000 })
    const blocks = Array.from({ length: 50 }, (_, i) => block(i + 1))
    const puts = blocks.map(({ key, bytes }) => first.store.put(key, bytes))
    expect(Buffer.from((await first.store.get(blocks[7]!.key)) ?? [])).toEqual(Buffer.from(blocks[7]!.bytes))
    await Promise.all(puts)
    expect(await first.store.size(blocks[8]!.key)).toBe(1000)
    await first.store.flush()
    await first.close()

    const second = await openStore(directory, { segmentSize: 10_000 })
    for (const { key, bytes } of blocks) {
      expect(Buffer.compare((await second.store.get(key)) ?? new Uint8Array(0), bytes)).toBe(0)
    }
    expect(second.store.segments.totals().count).toBe(50)
    expect(await second.store.get(block(99).key)).toBeUndefined()
  })

  it('stores the same block once', async () => {
    const { store } = await openStore(await temporaryDirectory())
    const { key, bytes } = block(1)
    await Promise.all([store.put(key, bytes), store.put(key, bytes)])
    await store.flush()
    await store.put(key, bytes)
    await store.flush()
    expect(store.segments.totals()).toMatchObject({ count: 1, live: 1000 })
  })

  it('never returns an incomplete block', async () => {
    const directory = await temporaryDirectory()
    const first = await openStore(directory)
    const kept = block(1)
    const lost = block(2)
    await first.store.put(kept.key, kept.bytes)
    await first.close()
    // As after a crash between writing blocks and indexing them.
    const file = join(directory, 'blocks', '00000001.car')
    const intact = await readFile(file)
    await writeFile(file, Buffer.concat([intact, encodeSectionHeader(lost.key, 1000), lost.bytes.subarray(0, 500)]))
    await writeFile(join(directory, 'blocks', '00000002.car'), 'begun and never indexed')

    const { store, close } = await openStore(directory)
    expect(await store.get(lost.key)).toBeUndefined()
    expect(await store.get(kept.key)).toBeDefined()
    await store.put(lost.key, lost.bytes)
    await close()
    const again = await openStore(directory)
    expect(Buffer.compare((await again.store.get(lost.key)) ?? new Uint8Array(0), lost.bytes)).toBe(0)
    expect(await readdir(join(directory, 'blocks'))).toEqual(['00000001.car'])
  })

  it('writes valid CAR files', async () => {
    const directory = await temporaryDirectory()
    const { store, close } = await openStore(directory)
    const blocks = [block(1), block(2, 300), block(3, 70_000)]
    for (const { key, bytes } of blocks) await store.put(key, bytes)
    await close()
    const car = await CarBlockIterator.fromBytes(await readFile(join(directory, 'blocks', '00000001.car')))
    const read = await collect(car)
    expect(read.map(({ bytes }) => bytes.length)).toEqual([1000, 300, 70_000])
    expect(read.map(({ cid }) => Buffer.from(cid.multihash.bytes))).toEqual(blocks.map(({ key }) => Buffer.from(key)))
  })

  it('frees the disk space of removed blocks, and keeps the others', async () => {
    const directory = await temporaryDirectory()
    const { store } = await openStore(directory, { segmentSize: 50_000 })
    const blocks = Array.from({ length: 200 }, (_, i) => block(i + 1))
    for (const { key, bytes } of blocks) await store.put(key, bytes)
    await store.flush()
    const before = await diskSize(directory)
    const kept = blocks.filter((_, i) => i % 4 === 0)
    const keptKeys = new Set(kept.map(({ key }) => Buffer.from(key).toString('hex')))
    const entries = (await collect(store.entries())).filter(
      ({ multihash }) => !keptKeys.has(Buffer.from(multihash).toString('hex'))
    )
    await store.remove(entries)
    // Add a block during the compaction.
    const late = block(1000)
    await Promise.all([compact(store), store.put(late.key, late.bytes)])
    await store.flush()
    expect(await diskSize(directory)).toBeLessThan(before / 3)
    for (const { key, bytes } of [...kept, late]) {
      expect(Buffer.compare((await store.get(key)) ?? new Uint8Array(0), bytes)).toBe(0)
    }
    expect(await store.has(blocks[1]!.key)).toBe(false)
    expect(store.segments.totals()).toMatchObject({ count: 51, live: 51_000 })
  })

  it('does not remove blocks that keep protects', async () => {
    const { store } = await openStore(await temporaryDirectory())
    const held = block(1)
    const free = block(2)
    await store.put(held.key, held.bytes)
    await store.put(free.key, free.bytes)
    await store.flush()
    const entries = await collect(store.entries())
    const removed = await store.remove(entries, (key) => Buffer.compare(key, held.key) === 0)
    expect(removed).toHaveLength(1)
    expect(await store.has(held.key)).toBe(true)
    expect(await store.has(free.key)).toBe(false)
  })

  it('fails with ENOSPC on a full disk, and recovers', async () => {
    const directory = await temporaryDirectory()
    const full = await openStore(directory, { reserve: Number.MAX_SAFE_INTEGER })
    const { key, bytes } = block(1)
    await expect(full.store.put(key, bytes)).rejects.toMatchObject({ code: 'ENOSPC' })
    expect(await full.store.has(key)).toBe(false)
    await full.close()
    const { store } = await openStore(directory)
    await store.put(key, bytes)
    await store.flush()
    expect(await store.has(key)).toBe(true)
  })

  it('frees disk space on a full disk', async () => {
    const directory = await temporaryDirectory()
    const first = await openStore(directory, { segmentSize: 50_000 })
    const blocks = Array.from({ length: 40 }, (_, i) => block(i + 1))
    for (const { key, bytes } of blocks) await first.store.put(key, bytes)
    await first.close()
    const before = await diskSize(directory)
    const { store } = await openStore(directory, { segmentSize: 50_000, reserve: Number.MAX_SAFE_INTEGER })
    await store.remove((await collect(store.entries())).slice(10))
    await compact(store)
    expect(await diskSize(directory)).toBeLessThan(before / 3)
    expect(await collect(store.entries())).toHaveLength(10)
  })

  it('drops the blocks beyond the end of a truncated file, and stores them again', async () => {
    const directory = await temporaryDirectory()
    const first = await openStore(directory)
    const kept = block(1)
    const lost = block(2)
    await first.store.put(kept.key, kept.bytes)
    await first.store.put(lost.key, lost.bytes)
    await first.close()
    await truncate(join(directory, 'blocks', '00000001.car'), 1500)
    const second = await openStore(directory)
    expect(await second.store.has(kept.key)).toBe(true)
    expect(await second.store.has(lost.key)).toBe(false)
    await second.store.put(lost.key, lost.bytes)
    await second.close()
    const { store } = await openStore(directory)
    for (const { key, bytes } of [kept, lost]) {
      expect(Buffer.compare((await store.get(key)) ?? new Uint8Array(0), bytes)).toBe(0)
    }
  })
})

describe('a section header', () => {
  it('is decoded at any offset', async () => {
    await fc.assert(
      fc.property(
        fc.uint8Array({ maxLength: 64 }),
        fc.nat(5_000_000),
        fc.uint8Array({ maxLength: 40 }),
        (body, length, before) => {
          const { bytes } = digest(body, SHA2_256)
          const header = encodeSectionHeader(bytes, length)
          const decoded = decodeSectionHeader(Buffer.concat([before, header]), before.length)
          expect(decoded).toMatchObject({ blockSize: length, headerSize: header.length })
          expect(Buffer.from(decoded?.multihash ?? [])).toEqual(Buffer.from(bytes))
          expect(decodeSectionHeader(header.subarray(0, header.length - 1), 0)).toBeUndefined()
        }
      )
    )
  })
})
