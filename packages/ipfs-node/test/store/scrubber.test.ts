import { join } from 'node:path'
import { describe, expect, it } from '@jest/globals'
import { Scrubber } from '../../src/store/scrubber.ts'
import type { ScrubberInit } from '../../src/store/scrubber.ts'
import { after, temporaryDirectory, until } from '../helpers.ts'
import { block, damage, openStore } from './support.ts'
import type { OpenStore } from './support.ts'

const BLOCKS = Array.from({ length: 40 }, (_, i) => block(i + 1))

/** Starts a scrubber, and records the blocks that it reads. */
function scrubber({ store, database }: OpenStore, init: ScrubberInit): { reads: string[]; stop: () => Promise<void> } {
  const reads: string[] = []
  const counted = {
    entries: (from?: Uint8Array) => store.entries(from),
    get: (multihash: Uint8Array) => {
      reads.push(Buffer.from(multihash).toString('hex'))
      return store.get(multihash)
    }
  }
  const running = new Scrubber({ store: counted, database, log: () => {} }, init)
  running.start()
  const stop = (): Promise<void> => running.stop()
  after(stop)
  return { reads, stop }
}

async function filled(): Promise<OpenStore & { directory: string }> {
  const directory = await temporaryDirectory()
  const opened = await openStore(directory)
  for (const { key, bytes } of BLOCKS) await opened.store.put(key, bytes)
  await opened.store.flush()
  return { ...opened, directory }
}

describe('Scrubber', () => {
  it('detects damage in blocks that are not read otherwise', async () => {
    const opened = await filled()
    await damage(join(opened.directory, 'blocks/00000001.car'), 20_000)
    scrubber(opened, { dutyCycle: 1 })
    await until(async () => (await opened.store.lost().next()).done !== true)
    expect(opened.store.segments.totals().count).toBe(BLOCKS.length - 1)
  })

  it('resumes after a restart, and pauses after a round', async () => {
    const opened = await filled()
    // Its first pause is longer than the test.
    const first = scrubber(opened, { dutyCycle: 1e-9 })
    await until(async () => first.reads.length === 16)
    await first.stop()
    const second = scrubber(opened, { dutyCycle: 1 })
    await until(async () => second.reads.length === BLOCKS.length - 16)
    await second.stop()
    expect(new Set([...first.reads, ...second.reads]).size).toBe(BLOCKS.length)
    const third = scrubber(opened, { dutyCycle: 1 })
    await third.stop()
    expect(third.reads).toEqual([])
  })
})
