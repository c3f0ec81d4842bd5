import { afterAll, beforeAll, expect, it } from '@jest/globals'
import type { Ending } from '../harness/damage.ts'
import { DamageTrials, PINS } from '../harness/damage.ts'

/** Declares a test for each trial. The seed determines the kind and the place of the damage. */
export function testRecovery(
  cases: readonly (readonly [seed: number, ending: Ending])[],
  options: { isCompacted?: boolean } = {}
): void {
  let trials: DamageTrials

  beforeAll(async () => {
    trials = await DamageTrials.prepare(options)
  })
  afterAll(async () => {
    await trials[Symbol.asyncDispose]()
  })

  it.each(cases)('recover all pins except for the reported ones (seed %i, %s)', async (seed, ending) => {
    const { pins, reported } = await trials.run(seed, ending)
    expect(pins + reported).toBe(PINS)
  })
}
