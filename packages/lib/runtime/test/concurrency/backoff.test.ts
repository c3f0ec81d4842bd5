import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { backoff } from '../../src/concurrency/backoff.ts'

describe('backoff', () => {
  it('doubles up to the longest wait', () => {
    const options = { initial: 100, max: 1000, jitter: 0 }
    expect([1, 2, 3, 4, 5, 60].map((failures) => backoff(failures, options, 0.9))).toEqual([
      100, 200, 400, 800, 1000, 1000
    ])
  })

  it('has no more jitter than configured', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 2000 }),
        fc.double({ min: 0, max: 0.999, noNaN: true }),
        (failures, random) => {
          const longest = backoff(failures, { initial: 50, max: 9000 }, 0)
          const wait = backoff(failures, { initial: 50, max: 9000 }, random)
          expect(wait).toBeLessThanOrEqual(longest)
          expect(wait).toBeGreaterThanOrEqual(Math.floor(longest / 2))
        }
      )
    )
  })
})
