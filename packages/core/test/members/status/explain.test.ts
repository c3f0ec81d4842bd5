import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { describe, expect, it } from '@jest/globals'
import type { GlobalPinInfo, Id, PeerId, TrackerStatus } from '@ipfs-cluster/api'
import { Time } from '@ipfs-cluster/api'
import { explainStatuses } from '../../../src/members/status/explain.ts'
import { emptyGlobalPinInfo } from '../../../src/members/status/global-pin-info.ts'

/** @param distrusts - by name, names of peers */
function reasons(
  statuses: Record<string, TrackerStatus>,
  { distrusts = {}, allocations = [] }: { distrusts?: Record<string, PeerId[]>; allocations?: PeerId[] } = {}
): Record<string, string | undefined> {
  const info: GlobalPinInfo = { ...emptyGlobalPinInfo(testCid(1)), allocations }
  for (const [peer, status] of Object.entries(statuses)) {
    const common = { ipfsPeerId: '', ipfsPeerAddresses: [], timestamp: Time.ZERO, error: '' }
    info.peerMap[peer] = { ...common, peername: peer, status, attemptCount: 0, priorityPin: false }
  }
  explainStatuses(
    info,
    Object.entries(distrusts).map(([id, peers]) => ({ id, distrusts: peers }) as unknown as Id),
    { isTrusted: (peer) => peer !== 'follower' }
  )
  return Object.fromEntries(Object.entries(info.peerMap).map(([peer, { detail }]) => [peer, detail?.reason]))
}

describe('the reason for "remote"', () => {
  it('names the peers that have the pin', () => {
    expect(reasons({ a: 'remote', b: 'pinned', c: 'pinned', d: 'pinning' })['a']).toBe('pinned on b, c')
  })

  it('names the allocated peers if none of them has the pin', () => {
    expect(reasons({ a: 'remote', b: 'pinning' })['a']).toBe('allocated to b, but not pinned there yet')
    const lost = reasons({ a: 'remote', b: 'remote' }, { allocations: ['x', 'y'] })
    expect(lost['a']).toBe('allocated to x, y, but no replica is confirmed')
  })
})

describe('the reason for "unpinned"', () => {
  it('is short if no peer has the pin', () => {
    expect(reasons({ a: 'unpinned', b: 'unpinned' })['a']).toBe('the CID is not in the pinset')
  })

  it('names the peers that have the pin, and those that this peer does not trust', () => {
    const statuses = { a: 'unpinned', b: 'pinned', c: 'remote' } as const
    const fact = 'the pin is in the pinset on b, c, but not on this peer'
    expect(reasons(statuses)['a']).toBe(`${fact}: the change may not have arrived yet`)
    expect(reasons(statuses, { distrusts: { a: ['c', 'd'] } })['a']).toMatch(
      new RegExp(`^${fact}, which does not trust c\\. .* on a run "ipfs-cluster-ctl peers set --trust c"`)
    )
  })

  it('never advises trusting a follower', () => {
    const options = { distrusts: { a: ['follower'] } }
    expect(reasons({ a: 'unpinned', b: 'pinned', follower: 'remote' }, options)['a']).toMatch(/not have arrived yet$/)
    expect(reasons({ a: 'unpinned', follower: 'pinned' }, options)['a']).toMatch(/no changes from untrusted peers$/)
  })
})
