import { expect, it } from '@jest/globals'
import { UnsettledPins } from '../../src/pinsvc/unsettled-pins.ts'

it('offers no partial list of too many pins, but still finds each', () => {
  const pins = new UnsettledPins()
  for (let n = 0; n < 60_000; n++) pins.add(String(n), n % 2 === 0)
  expect(pins.all).toBeUndefined()
  expect([0, 1, 59_998, 59_999, 60_000].map((n) => pins.matches(String(n)))).toEqual([
    true,
    false,
    true,
    false,
    undefined
  ])
})
