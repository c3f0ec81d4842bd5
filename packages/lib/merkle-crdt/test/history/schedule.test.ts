import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import type { Schedule } from '../../proto/base.js'
import { takeExpired, withCheckpoint } from '../../src/history/schedule.ts'

const EMPTY: Schedule = { history: 0, checkpoints: [], dependents: [] }

it('expires only heads that are older than the history, and keeps few checkpoints', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(300), { size: 'large' }), (pauses) => {
      let schedule = EMPTY
      let now = 0
      for (const pause of pauses) {
        now += pause
        const { heads, rest } = takeExpired(withCheckpoint(schedule, 800, [String(now)], now), now)
        schedule = rest
        expect(Number(heads?.[0] ?? -Infinity)).toBeLessThanOrEqual(now - 800)
        expect(rest.checkpoints.length).toBeLessThanOrEqual(8)
      }
    }),
    { numRuns: 5 }
  )
})

it('waits for the whole duration after the setting has changed', () => {
  const schedule = withCheckpoint(withCheckpoint(EMPTY, Infinity, ['old'], 0), 800, ['new'], 5000)
  expect(takeExpired(schedule, 5799).heads).toBeUndefined()
  expect(takeExpired(schedule, 5800).heads).toEqual(['new'])
})

it('continues after the clock was set back', () => {
  const schedule = withCheckpoint(withCheckpoint(EMPTY, 800, ['old'], 1e12), 800, ['new'], 0)
  expect(takeExpired(schedule, 800).heads).toEqual(['old'])
})
