import { expect, it } from '@jest/globals'
import { BurstDelay } from '../../../src/tracker/queue/burst-delay.ts'

const newDelay = (): BurstDelay => new BurstDelay({ pause: 100, max: 1000 })

it('does not delay pins that find the queue empty', () => {
  const delay = newDelay()
  for (const now of [0, 1, 2]) {
    delay.onPin(0, now)
    expect([delay.isActive(now), delay.end]).toEqual([false, undefined])
  }
})

it('delays queued pins until there is a pause', () => {
  const delay = newDelay()
  delay.onPin(0, 0)
  delay.onPin(1, 10)
  delay.onPin(2, 90)
  expect(delay.end).toBe(190)
  expect([delay.isActive(189), delay.isActive(190), delay.end]).toEqual([true, false, undefined])
})

it('delays no pin beyond the maximum, however many arrive', () => {
  const delay = newDelay()
  const active: number[] = []
  for (let now = 0; now < 3000; now += 50) {
    delay.onPin(now, now)
    if (delay.isActive(now)) active.push(now)
  }
  expect([active[0], active.at(-1)]).toEqual([50, 950])
})
