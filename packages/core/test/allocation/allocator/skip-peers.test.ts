import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { PEER_A, PEER_B } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { expect, it } from '@jest/globals'
import type { Allocator } from '../../../src/allocation/allocator/index.ts'
import { metricsAllocator } from '../../../src/allocation/allocator/index.ts'
import { skipPeers } from '../../../src/allocation/allocator/skip-peers.ts'
import { pingFrom } from '../../peer/ping.ts'

const NAMES: Record<PeerId, string> = { [PEER]: 'self', [PEER_A]: 'a', [PEER_B]: 'b' }
const pin = testPin(testCid(1), { replicationFactorMin: 1, replicationFactorMax: 3 })
const byMetrics = metricsAllocator({ allocateBy: ['ping'] })({
  metrics: { latest: () => Object.keys(NAMES).map((peer) => pingFrom(peer)) }
})

function skipping(full: PeerId[], allocator: Allocator = byMetrics): Allocator {
  const rule = { peers: () => full, because: 'out of disk space', heading: 'Peers without disk space' }
  return skipPeers(allocator, rule, (peer) => NAMES[peer]!)
}

it('allocates no new pin to a full peer, even a preferred one, until it has disk space again', async () => {
  const full = [PEER_A]
  const allocator = skipping(full)
  const request = { pin: { ...pin, userAllocations: [PEER_A] }, exclude: [PEER] }
  expect(await allocator.allocate(request)).toEqual([PEER_B])
  full.pop()
  expect(await allocator.allocate(request)).toEqual([PEER_A, PEER_B])
})

it('keeps the allocations that a full peer has', async () => {
  const existing = { ...pin, allocations: [PEER_A] }
  const allocations = await skipping([PEER_A, PEER_B]).allocate({ pin: { ...pin, replicationFactorMin: 2 }, existing })
  expect(allocations).toEqual([PEER_A, PEER])
})

it('names the full peers if too few peers are left', async () => {
  await expect(skipping([PEER_A, PEER_B]).allocate({ pin, exclude: [PEER] })).rejects.toMatchObject({
    code: 'ERR_NOT_ENOUGH_PEERS',
    message: expect.stringMatching(/^not enough peers.* Peers without disk space: a, b\.$/s)
  })
})

it.each([
  [[], new ClusterError('ERR_NOT_ENOUGH_PEERS', 'not enough peers')],
  [[PEER_A], new ClusterError('ERR_INTERNAL', 'failed')]
])('does not change errors that full peers did not cause: %#', async (full, error) => {
  await expect(skipping(full, { allocate: () => Promise.reject(error) }).allocate({ pin })).rejects.toBe(error)
})

it('explains which peers are excluded because they are full', async () => {
  const explanation = await skipping([PEER_A]).explain?.({ pin, exclude: [PEER] })
  const verdicts = Object.fromEntries(explanation!.peers.map((verdict) => [NAMES[verdict.peer]!, verdict]))
  expect(verdicts).toMatchObject({
    a: { reason: 'excluded', because: 'out of disk space' },
    b: { chosen: true },
    self: { reason: 'excluded' }
  })
  expect(verdicts.self).not.toHaveProperty('because')
  expect(skipping([], { allocate: async () => [] })).not.toHaveProperty('explain')
})

it('chooses a peer after all if its rule has no heading, and the pin cannot do without it', async () => {
  const allocator = skipPeers(byMetrics, { peers: () => [PEER_A], because: 'it is busy' }, String)
  expect(await allocator.allocate({ pin })).not.toContain(PEER_A)
  const request = { pin: { ...pin, replicationFactorMin: 3 } }
  expect(await allocator.allocate(request)).toContain(PEER_A)
  expect((await allocator.explain?.(request))?.peers.filter(({ chosen }) => chosen)).toHaveLength(3)
})
