import type { Pin } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import { minimumAdvice } from '../../../src/controllers/placement/drain-reasons.ts'

it.each([
  ['c', 2, false, true],
  ['c', 3, false, false],
  ['c', 2, true, false],
  ['d', 2, false, false]
])(
  'draining %s with minimum %i and toMinimum %s suggests --to-minimum: %s',
  (drained, replicationFactorMin, toMinimum, isSuggested) => {
    const states = { kindOf: (peer: string) => (peer === drained ? 'drain' : undefined), get: () => ({ toMinimum }) }
    const pin = { allocations: ['a', 'b', 'c'], replicationFactorMin } as unknown as Pin
    expect(minimumAdvice(states as never, pin).includes('--to-minimum')).toBe(isSuggested)
  }
)
