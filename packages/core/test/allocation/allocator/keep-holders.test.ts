import { PEER_A as A, PEER_B as B } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { PEER as C, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { expect, it } from '@jest/globals'
import { metricsAllocator } from '../../../src/allocation/allocator/index.ts'
import { keepHolders } from '../../../src/allocation/allocator/keep-holders.ts'
import { pingFrom } from '../../peer/ping.ts'

const byMetrics = metricsAllocator({ allocateBy: ['ping'] })({
  metrics: { latest: () => [A, B, C].map((peer) => pingFrom(peer)) }
})
const existing = testPin(testCid(1), { replicationFactorMin: 1, replicationFactorMax: 4, allocations: [A, B, C] })

it.each([
  { name: 'the peers that store the content', max: 2, holders: [C, B], kept: [B, C] },
  { name: 'other peers if too few store the content', max: 2, holders: [C], kept: [C, A] },
  { name: 'the first peers if none is known to store the content', max: 2, holders: [], kept: [A, B] },
  { name: 'the order if no peer is removed', max: 3, holders: [C], kept: [A, B, C] }
])('a lower replication factor keeps $name', async ({ max, holders, kept }) => {
  const allocator = keepHolders(byMetrics, () => holders)
  const request = { pin: { ...existing, replicationFactorMax: max, allocations: [] }, existing }
  expect(await allocator.allocate(request)).toEqual(kept)
  expect(await allocator.explain?.(request)).toMatchObject({ allocations: kept })
})
