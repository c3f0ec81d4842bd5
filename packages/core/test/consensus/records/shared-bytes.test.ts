import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { sharedBytes } from '../../../src/consensus/records/shared-bytes.ts'

it('never lets the versions of a user cost less than their distinct blocks', async () => {
  const version = fc.record({ blocks: fc.subarray([1, 2, 3, 4]), base: fc.nat(7), isKept: fc.boolean() })
  await fc.assert(
    fc.property(fc.array(version, { maxLength: 8 }), (all) => {
      const kept = all.flatMap(({ blocks, base, isKept }, i) => {
        const shared = blocks.filter((block) => all[base]?.blocks.includes(block)).length
        return isKept
          ? { id: String(i), key: blocks.join(), blocks, base: { id: String(base), sharedBytes: shared } }
          : []
      })
      const full = [...new Map(kept.map(({ key, blocks }) => [key, blocks])).values()].flat()
      expect(full.length - sharedBytes(kept)).toBeGreaterThanOrEqual(new Set(full).size)
    })
  )
})

it('subtracts the shared bytes of a version only while its base is kept', () => {
  const first = { id: '1', key: 'a' }
  const second = { id: '2', key: 'b', base: { id: '1', sharedBytes: 90 } }
  expect([sharedBytes([second, first]), sharedBytes([second])]).toEqual([90, 0])
})
