import { parseCid } from '@ipfs-cluster/api'
import { testCoordination } from '@ipfs-cluster/testing/core/controllers'
import { declaredPing, FOLLOWER, testPeerTable, WRITER } from '@ipfs-cluster/testing/core/members'
import { OTHER_PEER, PEER, testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { readVector } from '@ipfs-cluster/testing/core/vectors'
import { describe, expect, it } from '@jest/globals'
import type { CoordinationComponents } from '../../src/members/coordination.ts'

interface Vector {
  name: string
  json_value: { cid: string; closest: string; distances: Record<string, string> }
}

const vectors = await readVector<Vector[]>('closest_peer.json')

const CIDS = Array.from({ length: 20 }, (_, n) => testCid(n))

describe('Coordination', () => {
  it.each(vectors)('selects the same peer as the Go release: $name', ({ json_value: { cid, closest, distances } }) => {
    const peers = Object.keys(distances)
    const chosen = peers.filter((peer) => testCoordination(peer, () => peers).isCoordinator(parseCid(cid)))
    expect(chosen).toEqual([closest])
  })

  it('selects this peer if there are no others', () => {
    expect(testCoordination().isCoordinator(testCid(1))).toBe(true)
  })

  it('selects the leader for all CIDs', () => {
    const others = ['12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW']
    const chosenBy = (leader?: string): Set<boolean> =>
      new Set(
        Array.from({ length: 20 }, (_, n) =>
          testCoordination(PEER, () => others, { consensus: { leader } }).isCoordinator(testCid(n))
        )
      )
    expect(chosenBy()).toEqual(new Set([true, false]))
    expect(chosenBy(PEER)).toEqual(new Set([true]))
    expect(chosenBy(others[0])).toEqual(new Set([false]))
  })

  it('ranks preferred peers before the leader', () => {
    const coordination = testCoordination(PEER, () => [OTHER_PEER], {
      consensus: { leader: OTHER_PEER }
    })
    for (const cid of CIDS) expect([coordination.rank(cid), coordination.rank(cid, [PEER])]).toEqual([1, 0])
  })

  it.each<[string, Partial<CoordinationComponents>]>([
    ['is down', { peerTable: testPeerTable(() => []) }],
    [
      'is untrusted',
      { peerTable: testPeerTable(() => [declaredPing(OTHER_PEER, WRITER)], { isTrusted: () => false }) }
    ],
    [
      'is disconnected',
      { peerTable: testPeerTable(() => [declaredPing(OTHER_PEER, WRITER)], { isConnected: () => false }) }
    ],
    ['is a Go peer', { peerTable: testPeerTable(() => [declaredPing(OTHER_PEER, undefined)]) }],
    ['is a follower', { peerTable: testPeerTable(() => [declaredPing(OTHER_PEER, FOLLOWER)]) }],
    ['cannot merge', { holdings: { mergeFailedAt: (peer) => (peer === PEER ? undefined : 1), nodeDownFor: () => 0 } }],
    ['has no IPFS node, like this one', { holdings: { mergeFailedAt: () => undefined, nodeDownFor: () => 20 } }]
  ])('leaves nothing to a peer that %s', (_, components) => {
    const coordination = testCoordination(PEER, () => [PEER, OTHER_PEER], components)
    expect(CIDS.filter((cid) => !coordination.isCoordinator(cid))).toEqual([])
  })
})
