import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { crc32c, findChecksum, mask } from '../src/crc32c.ts'

/** Bit by bit, as the polynomial defines it. */
function expected(bytes: Uint8Array): number {
  let crc = -1
  for (const byte of bytes) {
    crc ^= byte
    for (let bit = 0; bit < 8; bit++) crc = (crc & 1) === 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1
  }
  return ~crc >>> 0
}

it('computes the checksums of RFC 3720, masked as LevelDB stores them', () => {
  expect(crc32c(new Uint8Array(32))).toBe(0x8a9136aa)
  expect(crc32c(Buffer.from('..123456789..'), 2, 11)).toBe(0xe3069283)
  expect(mask(0)).toBe(0xa282ead8)
})

it('is correct for slices of any length', async () => {
  const bytes = Uint8Array.from({ length: 200_000 }, (_, i) => (i * i) >>> 5)
  const length = fc.oneof(fc.nat(2000), fc.integer({ min: 64 * 1024 - 20, max: 66 * 1024 }), fc.nat(190_000))
  await fc.assert(
    fc.property(fc.nat(10_000), length, (start, size) => {
      expect(crc32c(bytes, start, start + size)).toBe(expected(bytes.subarray(start, start + size)))
    })
  )
})

it('finds the end of a block by its checksum', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ minLength: 1, maxLength: 300 }), (block) => {
      const bytes = Buffer.concat([Buffer.from('..'), block, Buffer.alloc(8)])
      bytes.writeUInt32LE(mask(expected(block)), 2 + block.length)
      expect(findChecksum(bytes, 2, 1000)).toBe(2 + block.length)
    })
  )
})
