import { nodeUp } from '@ipfs-cluster/testing/core/content/replicas/support'
import { FakeState, OTHER_PEER as FOLLOWER, PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { expect, it } from '@jest/globals'
import type { PinsOverview } from '@ipfs-cluster/api'
import { storageTrust } from '../../../src/allocation/allocator/index.ts'
import { countReplicas, Holders } from '../../../src/content/replicas/index.ts'
import type { HolderState } from '../../../src/content/replicas/index.ts'

/** Counts a pin on the follower alone, one that needs it for its minimum, and one that does not. */
async function count(follower: HolderState, pinOnlyOnUntrustedPeers = false): Promise<PinsOverview> {
  const state = new FakeState()
  const pins = [
    { replicationFactorMin: 1, allocations: [FOLLOWER] },
    { replicationFactorMin: 2, allocations: [PEER, FOLLOWER] },
    { replicationFactorMin: 1, allocations: [PEER, FOLLOWER] }
  ]
  for (const [n, fields] of pins.entries()) state.put(testPin(testCid(n), { replicationFactorMax: 2, ...fields }))
  const holders = new Holders({
    peers: new Map([
      [PEER, nodeUp()],
      [FOLLOWER, follower]
    ]),
    everywhere: [PEER],
    untrusted: {
      peers: new Set([FOLLOWER]),
      areCounted: pinOnlyOnUntrustedPeers,
      isTrustedToStore: storageTrust((peer) => peer === PEER, { pinOnlyOnUntrustedPeers })
    }
  })
  return (await countReplicas(state, holders, { isBehind: true })).pins
}

it('counts the claims of an untrusted peer separately, and no pin as safe because of them', async () => {
  const untrusted = { replicas: 3, only: 1, counted: false }
  expect(await count(nodeUp())).toMatchObject({ complete: 0, reduced: 1, uncertain: 2, untrusted })
})

it('counts them as replicas too if the operator relies on untrusted peers', async () => {
  const untrusted = { replicas: 3, only: 1, counted: true }
  expect(await count(nodeUp(), true)).toMatchObject({ complete: 3, uncertain: 0, untrusted })
})

it('ignores the sizes that an untrusted peer reports', async () => {
  const inflated = nodeUp({ lag: -1e9, unlistedRetained: 1e9 })
  expect(await count(inflated)).toMatchObject({ total: 3, retained: 0 })
})
