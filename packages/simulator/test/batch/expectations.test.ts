import { expect, it } from '@jest/globals'
import { checkExpectations } from '../../src/batch/batch.ts'
import { outcomeOf, planOf } from './plans.ts'

it.each([
  [1, undefined],
  [2, undefined],
  [0, 'repairMax is 0, but must be at least 1'],
  [3, 'repairMax is 3, but must be at most 2'],
  [undefined, 'repairMax was not measured, because the run had no such event']
])('checks a measurement of %s against inclusive bounds', async (repairMax, message) => {
  const run = (await planOf('expect: {repairMax: {min: 1, max: 2}}')).runs[0]!
  expect(checkExpectations(run, outcomeOf(run, { measurements: { repairMax } }))?.message).toBe(message)
})
