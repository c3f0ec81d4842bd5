import { readdir, rm, stat, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import type { TestBlock } from '@ipfs-cluster/testing/ipfs-node/store/support'
import { block, damage, openStore } from '@ipfs-cluster/testing/ipfs-node/store/support'
import { collect, temporaryDirectory } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import type { BlockStore } from '../../src/store/block-store.ts'
import { compact } from '../../src/store/compact.ts'
import { scanSegment } from '../../src/store/scan.ts'
import { Segment } from '../../src/store/segment.ts'

const SEGMENT = 'blocks/00000001.car'

/** True if each block can be read. Checks that its bytes are correct. */
async function intact(store: BlockStore, blocks: readonly TestBlock[]): Promise<boolean[]> {
  return Promise.all(
    blocks.map(async ({ key, bytes }) => {
      const read = await store.get(key)
      if (read !== undefined) expect(Buffer.compare(read, bytes)).toBe(0)
      return read !== undefined
    })
  )
}

async function filled(directory: string, blocks: readonly TestBlock[]): Promise<void> {
  const { store, close } = await openStore(directory)
  for (const { key, bytes } of blocks) await store.put(key, bytes)
  await close()
}

describe('a damaged block', () => {
  it('counts as missing after it was read, and can be put again', async () => {
    const directory = await temporaryDirectory()
    const blocks = [block(1), block(2), block(3)]
    await filled(directory, blocks)
    await damage(join(directory, SEGMENT), 1500)
    let losses = 0
    const { store } = await openStore(directory)
    store.onLost(() => losses++)
    const [, hit] = blocks as [TestBlock, TestBlock, TestBlock]
    expect([await store.isDamaged(hit.key), await store.has(hit.key), losses]).toEqual([true, true, 0])
    expect(await intact(store, blocks)).toEqual([true, false, true])
    expect([await store.isDamaged(hit.key), await store.has(hit.key), losses]).toEqual([false, false, 1])
    expect(await collect(store.lost())).toEqual([[Buffer.from(hit.key)]])
    expect(store.segments.totals()).toMatchObject({ count: 2, live: 2000 })
    await store.put(hit.key, hit.bytes)
    expect(await intact(store, blocks)).toEqual([true, true, true])
    await store.clearLost([hit.key])
    expect(await collect(store.lost())).toEqual([])
  })

  it('is replaced by a put', async () => {
    const directory = await temporaryDirectory()
    const blocks = [block(1)]
    await filled(directory, blocks)
    await damage(join(directory, SEGMENT), 500)
    const { store } = await openStore(directory)
    await store.put(blocks[0]!.key, blocks[0]!.bytes)
    expect(await intact(store, blocks)).toEqual([true])
  })

  it('does not affect others when its segment is compacted', async () => {
    const directory = await temporaryDirectory()
    const blocks = Array.from({ length: 12 }, (_, i) => block(i + 1))
    await filled(directory, blocks)
    const { store } = await openStore(directory)
    const rubbish = (await collect(store.entries())).filter(
      ({ multihash }) => !blocks.slice(4).some(({ key }) => Buffer.compare(key, multihash) === 0)
    )
    await store.remove(rubbish)
    // Damages the length prefix of the sixth block, and a byte of the eighth.
    await damage(join(directory, SEGMENT), positionOf(store, blocks[5]!) - 38, 0x7f)
    await damage(join(directory, SEGMENT), positionOf(store, blocks[7]!))
    await compact(store)
    expect(await readdir(join(directory, 'blocks'))).toEqual(['00000002.car'])
    expect(await intact(store, blocks.slice(4))).toEqual([true, true, true, false, true, true, true, true])
    expect(await collect(store.lost())).toEqual([[Buffer.from(blocks[7]!.key)]])
  })

  it('does not affect others if its sector is unreadable', async () => {
    const directory = await temporaryDirectory()
    const blocks = Array.from({ length: 5 }, (_, i) => block(i + 1, 10_000))
    await filled(directory, blocks)
    class BadSegment extends Segment {
      override async read(offset: number, length: number): Promise<Buffer> {
        const badByte = 25_000
        if (offset <= badByte && badByte < offset + length) throw Object.assign(new Error('read EIO'), { code: 'EIO' })
        return super.read(offset, length)
      }
    }
    const segment = new BadSegment({ directory: join(directory, 'blocks'), onChange() {}, onUse() {} }, 1)
    segment.size = (await stat(segment.path)).size
    const found = (await collect(scanSegment(segment))).map(({ multihash }) => Buffer.from(multihash))
    await segment.close()
    expect(found).toEqual([0, 1, 3, 4].map((i) => Buffer.from(blocks[i]!.key)))
  })

  it('is never returned, whatever bits are flipped, with or without the index', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.integer({ min: 0, max: 400 }), { minLength: 1, maxLength: 12 }),
        fc.array(fc.record({ at: fc.double({ min: 0, max: 1, maxExcluded: true, noNaN: true }), bit: fc.nat(7) }), {
          maxLength: 4
        }),
        fc.option(fc.double({ min: 0.2, max: 1, noNaN: true }), { nil: undefined }),
        fc.boolean(),
        async (lengths, flips, cut, losesIndex) => {
          const directory = await temporaryDirectory()
          const blocks = lengths.map((length, i) => block(i + 1, length + 8))
          await filled(directory, blocks)
          const file = join(directory, SEGMENT)
          const { size } = await stat(file)
          const hits = flips.map(({ at, bit }) => ({ position: Math.floor(at * size), bit }))
          for (const { position, bit } of hits) await damage(file, position, 1 << bit)
          if (cut !== undefined) await truncate(file, Math.floor(cut * size))
          if (losesIndex) await rm(join(directory, 'index'), { recursive: true })
          const { store, close } = await openStore(directory)
          const found = await intact(store, blocks)
          let start = 18
          for (const [i, { key, bytes }] of blocks.entries()) {
            const headStart = start
            start += headSize(key, bytes) + bytes.length
            const isHit = hits.some(({ position }) => position >= headStart && position < start)
            // Undamaged blocks must still be found.
            if (!isHit && start <= (cut === undefined ? size : Math.floor(cut * size)))
              expect([i, found[i]]).toEqual([i, true])
          }
          await close()
        }
      ),
      { numRuns: 40 }
    )
  })
})

function headSize(key: Uint8Array, bytes: Uint8Array): number {
  const body = 2 + key.length + bytes.length
  return (body < 128 ? 1 : 2) + 2 + key.length
}

function positionOf(store: BlockStore, { key }: TestBlock): number {
  return store.locate(key)?.offset ?? 0
}
