import { POLICY_KEY } from '@ipfs-cluster/api'
import type { PinChanges } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import { changesOfRow, optionsOfRow } from '../../src/pin/row-options.ts'

const factors = (count: number): PinChanges => ({ replicationFactorMin: count, replicationFactorMax: count })
const COLD = { metadata: { [POLICY_KEY]: 'cold' } }

it.each<[string, PinChanges, PinChanges, PinChanges]>([
  ['a flag overrides the row', { name: 'row', mode: 'direct' }, { name: 'flag' }, { name: 'flag', mode: 'direct' }],
  [
    'metadata is merged',
    { metadata: { a: '1', b: null } },
    { metadata: { a: '2' } },
    { metadata: { a: '2', b: null } }
  ],
  ['factors replace the policy of the row', { ...COLD, ...factors(2) }, factors(3), factors(3)],
  ['a policy replaces the factors of the row', factors(2), COLD, COLD]
])('in a change, %s', (_, row, flags, changes) => expect(changesOfRow(row, flags)).toEqual(changes))

it('gives a new pin neither empty cells nor the factors that its policy has determined', () => {
  const row = { ...factors(2), metadata: { ...COLD.metadata, empty: null } }
  expect(optionsOfRow(row, {})).toEqual({ ...COLD, ...factors(0) })
})
