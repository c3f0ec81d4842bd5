import { FakeState, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { expect, it } from '@jest/globals'
import { GlobalPinInfo, PinInfoShort } from '@ipfs-cluster/api'
import { countedStatus } from '../../../src/members/status/counted-peers.ts'

const PEERS = ['public', 'self', 'writer', 'follower', 'volunteer', 'trusted follower']

it.each([
  ['for every peer', [], 'pinning', ['self', 'writer']],
  ['with allocations', ['writer', 'follower', 'volunteer'], 'pinning', ['writer', 'follower']],
  ['that the caller cannot see', ['writer'], 'unpinned', ['self', 'writer']]
] as const)('lists the peers that count for a pin %s', async (_, allocations, status, expected) => {
  const state = new FakeState()
  state.put(testPin(testCid(1), { allocations: [...allocations] }))
  const peers = {
    peerId: 'self',
    isTrusted: (peer: string) => peer !== 'follower',
    trustOf: (peer: string) => (peer.endsWith('follower') ? ('follower' as const) : ('trusted' as const)),
    isTrustedToStore: (peer: string) => peer !== 'follower',
    isExposed: (peer: string) => peer === 'public',
    volunteers: () => ['volunteer'],
    isSupplementary: (peer: string) => peer === 'volunteer'
  }
  const peerMap = Object.fromEntries(PEERS.map((peer) => [peer, { ...PinInfoShort.zero(), status }]))
  const components = { state, peers, members: () => PEERS, checkShards: async () => undefined }
  expect(await countedStatus(components, { ...GlobalPinInfo.zero(), cid: testCid(1), peerMap })).toMatchObject({
    countedPeers: expected,
    peerRoles: { public: 'optional', follower: 'untrusted', volunteer: 'supplementary', 'trusted follower': 'optional' }
  })
})
