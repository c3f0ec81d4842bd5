import { expect, it } from '@jest/globals'
import { collectYoungGarbage } from '@ipfs-cluster/runtime'
import { blockOfParts, rawBlock, withPin } from '@ipfs-cluster/dag'

const MIB = 1024 * 1024
const { cid } = rawBlock(new Uint8Array(0))

it('copies a block with another pin', () => {
  const parts = [Uint8Array.of(1, 2), Uint8Array.of(3)]
  const copy = withPin(blockOfParts(cid, parts), true)
  expect(copy).toMatchObject({ cid, parts, pin: true })
  expect([...copy.data]).toEqual([1, 2, 3])
  expect(withPin({ cid, data: copy.data, pin: true }, false)).toEqual({ cid, data: copy.data, pin: false })
})

it('frees the buffers of a block with the young objects', () => {
  const before = process.memoryUsage().arrayBuffers
  for (let i = 0; i < 64; i++) {
    blockOfParts(cid, [new Uint8Array(MIB / 2), new Uint8Array(MIB / 2)])
    if (i % 8 === 7) collectYoungGarbage()
  }
  // Buffers are freed in another thread, but at the latest by the next collection.
  collectYoungGarbage()
  expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(32 * MIB)
})
