import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { RateLimiter } from '../../src/concurrency/rate-limiter.ts'

describe('RateLimiter', () => {
  it('allows a burst, then the sustained rate', () => {
    const clock = { time: 0 }
    const limit = new RateLimiter<string>({ perSecond: 10, burst: 20 }, () => clock.time)
    expect(limit.tryConsume('a', 20)).toBe(true)
    expect(limit.tryConsume('a', 1)).toBe(false)
    expect(limit.tryConsume('b', 20)).toBe(true)
    clock.time = 1000
    expect(limit.tryConsume('a', 10)).toBe(true)
    expect(limit.tryConsume('a', 1)).toBe(false)
  })

  it('drops the sender that was inactive for longest when there are too many', () => {
    const limit = new RateLimiter<string>({ perSecond: 1, burst: 1 }, () => 0)
    for (const sender of ['active', 'idle']) limit.tryConsume(sender, 1)
    for (let i = 0; i < 5000; i++) {
      limit.tryConsume(String(i), 1)
      expect(limit.tryConsume('active', 1)).toBe(false)
    }
    expect(limit.tryConsume('idle', 1)).toBe(true)
  })

  it('never exceeds burst plus rate', async () => {
    const step = fc.record({ wait: fc.nat(2000), units: fc.nat(30) })
    await fc.assert(
      fc.property(fc.array(step), (steps) => {
        const clock = { time: 0 }
        const limit = new RateLimiter<string>({ perSecond: 10, burst: 20 }, () => clock.time)
        let taken = 0
        for (const { wait, units } of steps) {
          clock.time += wait
          if (limit.tryConsume('a', units)) taken += units
          expect(taken).toBeLessThanOrEqual(20 + clock.time / 100 + 1e-6)
        }
      })
    )
  })
})
