import { GlobalPinInfo, PinInfoShort } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import { progressOf } from '../../src/import/replicas.ts'

it.each<[number, PinInfoShort['status'][], string]>([
  [2, ['pinned', 'pinned', 'remote'], 'complete'],
  [1, ['pinned', 'pin_error'], 'complete'],
  [2, ['pinned', 'pinning'], 'pending'],
  [2, ['pinned'], 'pending'],
  [2, ['pinned', 'cluster_error', 'pinned'], 'missing'],
  [1, ['unexpectedly_unpinned', 'pin_error'], 'missing'],
  [-1, ['pinned', 'remote', 'cluster_error'], 'complete'],
  [-1, ['pinned', 'pin_queued'], 'pending'],
  [-1, ['cluster_error'], 'missing']
])('a pin with the minimum %d and the statuses %j is %s', (minimum, statuses, state) => {
  const peerMap = Object.fromEntries(statuses.map((status, i) => [i, { ...PinInfoShort.zero(), status }]))
  const info = { ...GlobalPinInfo.zero(), peerMap, allocations: minimum > 0 ? ['0', '1'] : [] }
  expect(progressOf(info, minimum).state).toBe(state)
})
