import { expect, it } from '@jest/globals'
import { MIN_STALL_TIMEOUT } from '../../../src/tracker/defaults.ts'
import { StallTimeout } from '../../../src/tracker/queue/stall-timeout.ts'

it('adapts to the time in which pins get their first block', () => {
  const timeout = new StallTimeout()
  expect(timeout.milliseconds).toBe(MIN_STALL_TIMEOUT)
  for (let i = 0; i < 50; i++) timeout.onFirstProgress(300)
  expect(timeout.milliseconds).toBeCloseTo(450)
  for (let i = 0; i < 50; i++) timeout.onFirstProgress(60_000)
  expect(timeout.milliseconds).toBeGreaterThan(89_000)
  for (let i = 0; i < 100; i++) timeout.onFirstProgress(1)
  expect(timeout.milliseconds).toBe(MIN_STALL_TIMEOUT)
})
