import { noise } from '@ipfs-cluster/testing/core/content/import/support'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { ByteQueue } from '../src/byte-queue.ts'
import { joined } from '../../dag/src/pieces.ts'

type Step = { do: 'push' | 'take' | 'peek'; bytes: number }

const bytes = fc.oneof(fc.nat(20), fc.integer({ min: 1000, max: 1050 }), fc.nat(40_000))
const step: fc.Arbitrary<Step> = fc.record({ do: fc.constantFrom('push', 'take', 'peek'), bytes })

describe('the chunks of a ByteQueue', () => {
  it('return all bytes in order, and do not overwrite them later', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
        const pieces = new ByteQueue()
        let expected = Buffer.alloc(0)
        let seed = 1
        const taken: { actual: Uint8Array; expected: Buffer }[] = []
        for (const one of steps) {
          if (one.do === 'push') {
            const piece = noise(one.bytes, seed++)
            pieces.push(piece)
            expected = Buffer.concat([expected, piece])
          } else if (one.do === 'take') {
            const actual = joined(pieces.take(one.bytes))
            taken.push({ actual, expected: expected.subarray(0, one.bytes) })
            expect(taken.at(-1)!.expected.equals(actual)).toBe(true)
            expected = expected.subarray(one.bytes)
          } else {
            expect(expected.subarray(0, one.bytes).equals(joined(pieces.peek(one.bytes)))).toBe(true)
          }
          expect(pieces.length).toBe(expected.length)
        }
        expect(taken.every((piece) => piece.expected.equals(piece.actual))).toBe(true)
        expect(expected.equals(joined(pieces.take(Infinity)))).toBe(true)
      }),
      { numRuns: 500 }
    )
  })

  it('are few, even if the content arrives byte by byte', () => {
    const pieces = new ByteQueue()
    const content = noise(1_000_000)
    for (let i = 0; i < content.length; i++) pieces.push(content.subarray(i, i + 1))
    const all = pieces.take(content.length)
    expect(all.length).toBeLessThan(100)
    expect(Buffer.concat(all).equals(content)).toBe(true)
  })

  it('share a buffer if small and large ones alternate', () => {
    const pieces = new ByteQueue()
    const large = noise(2000)
    for (let i = 0; i < 1000; i++) for (const piece of [Uint8Array.of(i), large]) pieces.push(piece)
    expect(new Set(pieces.take(Infinity).map(({ buffer }) => buffer)).size).toBeLessThan(10)
  })

  it('are not copied when they are large', () => {
    const pieces = new ByteQueue()
    const piece = noise(5000)
    pieces.push(piece)
    expect(pieces.take(5000)[0]?.buffer).toBe(piece.buffer)
  })
})
