import { until } from '@ipfs-cluster/testing/until'
import { describe, expect, it } from '@jest/globals'
import { collectGarbage, collectYoungGarbage, countFullCollections } from '../../src/memory/collect-garbage.ts'

describe('collectGarbage', () => {
  it.each(['usual', 'thorough'] as const)('frees unreachable objects in a %s collection', async (thoroughness) => {
    const held = new WeakRef(Buffer.alloc(1024))
    await collectGarbage(thoroughness)
    await collectGarbage(thoroughness)
    expect(held.deref()).toBeUndefined()
  })
})

it('countFullCollections counts full collections, and no others', async () => {
  const before = countFullCollections()
  for (let i = 0; i < 100; i++) collectYoungGarbage()
  await collectGarbage('usual')
  await until(() => countFullCollections() > before)
  expect(countFullCollections() - before).toBeLessThan(100)
})

it('collectYoungGarbage frees the buffers that were created since the last one', () => {
  const before = process.memoryUsage().arrayBuffers
  for (let i = 0; i < 64; i++) {
    new Uint8Array(1024 * 1024).fill(i)
    if (i % 8 === 7) collectYoungGarbage()
  }
  expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(32 * 1024 * 1024)
})
