import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { positionOf, regionAround, sharedBits } from '../../src/network/key-space.ts'

const K = 20
const SERVERS = Array.from({ length: 2000 }, (_, n) => positionOf(Buffer.from(`server ${n}`)))
const position = fc.nat({ max: 2 ** 32 - 1 })

function closest(key: number): number[] {
  return SERVERS.toSorted((a, b) => ((a ^ key) >>> 0) - ((b ^ key) >>> 0)).slice(0, K)
}

describe('regionAround', () => {
  it.each([
    [0x8000_0001, 0, 0, 0xffff_ffff],
    [0x8000_0001, 1, 0x8000_0000, 0xffff_ffff],
    [0x1234_5678, 16, 0x1234_0000, 0x1234_ffff],
    [0x1234_5678, Infinity, 0x1234_5678, 0x1234_5678]
  ])('of %d with %d bits', (around, bits, first, last) => {
    expect(regionAround(around, bits)).toEqual({ first, last })
  })
})

describe('sharedBits', () => {
  it('gives each key of the region at least a quarter of its closest servers', async () => {
    await fc.assert(
      fc.property(position, position, (key, offset) => {
        const found = closest(key)
        const { first, last } = regionAround(key, sharedBits(key, found))
        const other = first + (offset % (last - first + 1))
        expect(closest(other).filter((server) => found.includes(server)).length).toBeGreaterThanOrEqual(K / 4)
      }),
      { numRuns: 50 }
    )
  })

  it('covers the key space with fewer lookups than there are servers', () => {
    let lookups = 0
    for (let key = 0; key < 2 ** 32; lookups++) key = regionAround(key, sharedBits(key, closest(key))).last + 1
    expect(lookups).toBeLessThan(SERVERS.length / 2)
  })
})
