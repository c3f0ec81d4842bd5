import { readdir } from 'node:fs/promises'
import { block, openStore } from '@ipfs-cluster/testing/ipfs-node/store/support'
import { temporaryDirectory } from '@ipfs-cluster/testing/ipfs-node/support'
import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { compact } from '../../src/store/compact.ts'

it('keeps a bounded number of files open, however many it writes and reads', async () => {
  const before = (await readdir('/dev/fd')).length
  const { store } = await openStore(await temporaryDirectory(), { segmentSize: 80 })
  const blocks = Array.from({ length: 200 }, (_, i) => block(i + 1, 16))
  for (const { key, bytes } of blocks) await store.put(key, bytes)
  await store.flush()
  for (const { key } of blocks) expect(await store.get(key)).toHaveLength(16)
  expect((await readdir('/dev/fd')).length - before).toBeLessThan(100)
})

it('has running totals that match its segments after any changes', async () => {
  const step = fc.tuple(fc.constantFrom('put', 'put', 'remove', 'compact', 'restart'), fc.integer({ min: 1, max: 8 }))
  const property = fc.property(fc.array(step, { minLength: 10, maxLength: 30 }), async (steps) => {
    const directory = await temporaryDirectory()
    let opened = await openStore(directory, { segmentSize: 3500 })
    for (const [action, seed] of steps) {
      const { key, bytes } = block(seed)
      const location = opened.store.locate(key)
      if (action === 'put') await opened.store.put(key, bytes).then(() => opened.store.flush())
      if (action === 'remove' && location !== undefined) await opened.store.remove([{ multihash: key, location }])
      if (action === 'compact') await compact(opened.store)
      if (action === 'restart') opened = await opened.close().then(() => openStore(directory, { segmentSize: 3500 }))
      const { segments } = opened.store
      const sum = (values: number[]): number => values.reduce((a, b) => a + b, 0)
      expect(segments.totals()).toEqual({
        size: sum(segments.all().map(({ size }) => size)),
        live: sum(segments.all().map(({ row }) => row.live)),
        count: sum(segments.all().map(({ row }) => row.count))
      })
    }
    await opened.close()
  })
  await fc.assert(property, { numRuns: 10 })
})
