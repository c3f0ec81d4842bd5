import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { block, damage, openStore } from '@ipfs-cluster/testing/ipfs-node/store/support'
import type { OpenStore } from '@ipfs-cluster/testing/ipfs-node/store/support'
import { after, collect, temporaryDirectory, until } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it } from '@jest/globals'
import { Scrubber } from '../../src/store/scrubber.ts'
import type { ScrubberInit } from '../../src/store/scrubber.ts'

const BLOCKS = Array.from({ length: 40 }, (_, i) => block(i + 1))

/** Starts a scrubber, and records the blocks that it verifies. */
function scrubber({ store, database }: OpenStore, init: ScrubberInit): { reads: string[]; running: Scrubber } {
  const reads: string[] = []
  const counted = {
    segments: store.segments,
    entries: () => store.entries(),
    get: store.get.bind(store),
    rescan: () => store.rescan(),
    locate: (multihash: Uint8Array) => {
      reads.push(Buffer.from(multihash).toString('hex'))
      return store.locate(multihash)
    }
  }
  const running = new Scrubber({ store: counted, database, log: () => {} }, init)
  running.start()
  after(() => running.stop())
  return { reads, running }
}

async function filled(): Promise<OpenStore & { directory: string }> {
  const directory = await temporaryDirectory()
  const opened = await openStore(directory, { segmentSize: 10_500 })
  for (const { key, bytes } of BLOCKS) await opened.store.put(key, bytes)
  await opened.store.flush()
  return { ...opened, directory }
}

describe('Scrubber', () => {
  it.each([
    ['a block', (path: string) => damage(path, 5000), { reported: 1, indexed: 39 }],
    ['a deleted file', (path: string) => rm(path), { reported: 10, indexed: 40 }]
  ])('detects damage that no read finds: %s', async (_, harm, { reported, indexed }) => {
    const opened = await filled()
    await harm(join(opened.directory, 'blocks/00000002.car'))
    scrubber(opened, { dutyCycle: 1 })
    await until(async () => (await collect(opened.store.lost())).flat().length === reported)
    await until(() => opened.store.segments.totals().count === indexed)
  })

  it('reads in the order of the files, and resumes after a restart', async () => {
    const opened = await filled()
    // Its first pause is longer than the test.
    const first = scrubber(opened, { dutyCycle: 1e-9 })
    await until(async () => first.reads.length === 10)
    await first.running.stop()
    const second = scrubber(opened, { dutyCycle: 1 })
    await until(async () => second.reads.length === BLOCKS.length - 10)
    await second.running.stop()
    const reads = [...first.reads, ...second.reads]
    expect(reads).toEqual(BLOCKS.map(({ key }) => Buffer.from(key).toString('hex')))
  })

  it('reports a round that takes longer than the interval', async () => {
    const opened = await filled()
    const slow = scrubber(opened, { dutyCycle: 1e-9, interval: 1 })
    await until(async () => slow.running.problem !== undefined)
    await slow.running.stop()
    const fast = scrubber(opened, { dutyCycle: 1 })
    expect(fast.running.problem).toBeUndefined()
  })
})
