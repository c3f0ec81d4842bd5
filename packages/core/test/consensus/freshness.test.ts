import { testFreshness } from '@ipfs-cluster/testing/core/controllers'
import { SyncingConsensus } from '@ipfs-cluster/testing/core/peer/fakes'
import { PEER } from '@ipfs-cluster/testing/core/tracker/fakes'
import { expect, it } from '@jest/globals'
import type { FreshnessComponents, Store } from '../../src/consensus/index.ts'

const records = { caughtUp: async () => {}, isComplete: true, pollFault: () => undefined }
const pending = (): Promise<void> => new Promise(() => {})
const { progress } = new SyncingConsensus()

it.each<[string, Store[], Partial<FreshnessComponents>]>([
  ['no fault', [], { consensus: { progress, quorum: 2, leader: PEER } }],
  ['an unfinished first sync', ['pinset'], { consensus: { caughtUp: pending } }],
  ['missing changes', ['pinset'], { consensus: { progress: { ...progress, missing: 1 } } }],
  ['no leader', ['pinset'], { consensus: { quorum: 2 } }],
  ['a halted consensus', ['pinset'], { consensus: { fault: 'halted' } }],
  ['an unfinished first sync', ['records'], { records: { ...records, caughtUp: pending } }],
  ['missing records', ['records'], { records: { ...records, isComplete: false } }],
  ['lost records', ['records'], { records: { ...records, pollFault: () => 'lost' } }]
])('with %s, the stale stores are %j', async (_, stale, components) => {
  const freshness = testFreshness(components)
  await new Promise(setImmediate)
  expect((['pinset', 'records'] as const).filter((store) => freshness.whyStale(store))).toEqual(stale)
  expect(freshness.whyStale('pinset', 'records')).toBe(stale[0] && `this peer may lack changes to the ${stale[0]}`)
  expect(freshness.whyStale()).toBeUndefined()
})
