import { PEER_A as B, PEER_B as C } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { FakeState, PEER as SELF, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { describe, expect, it } from '@jest/globals'
import type { CodedOverview } from '@ipfs-cluster/api'
import { assessSafety } from '../../src/health/safety.ts'
import type { SafetyComponents } from '../../src/health/safety.ts'
import { healthyHolders } from '../peer/holders.ts'

const coded: CodedOverview = { total: 9, reduced: 4, critical: 0, lost: 0, unknown: 0 }

const state = new FakeState()
for (let n = 0; n < 5; n++) state.put(testPin(testCid(n)))
for (const [n, allocations] of [
  [SELF, B],
  [B, C],
  [C, SELF]
].entries()) {
  state.put(testPin(testCid(10 + n), { replicationFactorMin: 2, replicationFactorMax: 2, allocations }))
}

/**
 * Three peers, with a pin on each pair. An erasure-coded pin is lost with `C`. At the last background poll, only this
 * peer was up.
 */
const components: SafetyComponents = {
  peerId: SELF,
  state,
  holdings: { latest: () => healthyHolders([SELF]) },
  erasure: {
    refresh: async () => healthyHolders([SELF, B, C]),
    counts: async (_, without = []) => ({
      codedPins: without.length === 0 ? coded : { ...coded, critical: 2, lost: Number(without.includes(C)) },
      alreadyUnavailable: 0,
      possiblyUnavailable: without.length
    })
  }
}

describe('assessSafety', () => {
  it('counts the replicas on all peers that are online', async () => {
    expect(await assessSafety(components)).toMatchObject({
      peer: SELF,
      without: [],
      unavailable: 0,
      underReplicated: 0,
      pins: { total: 8, everywhere: 5, complete: 3 },
      erasure: coded
    })
  })

  it('counts the pins that would be unavailable without some peers, including erasure-coded pins', async () => {
    expect(await assessSafety(components, { without: [B, B] })).toMatchObject({
      without: [B],
      unavailable: 0,
      underReplicated: 2 + 2,
      pins: { total: 8, underReplicated: 2, byReplicas: { 1: 2 } }
    })
    expect(await assessSafety(components, { without: [B, C] })).toMatchObject({
      unavailable: 1 + 1,
      alreadyUnavailable: 0,
      possiblyUnavailable: 2,
      pins: { unavailable: 1, underReplicated: 2 }
    })
  })

  it('uses the last background poll on request', async () => {
    expect(await assessSafety(components, { isCached: true })).toMatchObject({
      unavailable: 1,
      alreadyUnavailable: 1,
      underReplicated: 2
    })
  })
})
