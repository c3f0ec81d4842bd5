import { describe, expect, it } from '@jest/globals'
import { parseCid } from '@ipfs-cluster/api'
import { closestPeer } from '../../src/members/closest-peer.ts'
import { readVector } from '../helpers/vectors.ts'
import { PEER, testCid } from '../tracker/fakes.ts'

interface Vector {
  name: string
  json_value: { cid: string; closest: string; distances: Record<string, string> }
}

const vectors = await readVector<Vector[]>('closest_peer.json')

describe('closestPeer', () => {
  it.each(vectors)('selects the same peer as the Go release: $name', ({ json_value: { cid, closest, distances } }) => {
    const peers = Object.keys(distances)
    const chosen = peers.filter((peer) =>
      closestPeer(
        peer,
        peers.filter((other) => other !== peer)
      )(parseCid(cid))
    )
    expect(chosen).toEqual([closest])
  })

  it('selects this peer if there are no others', () => {
    expect(closestPeer(PEER, [])(testCid(1))).toBe(true)
  })

  it('selects the leader for all CIDs', () => {
    const others = ['12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW']
    const chosenBy = (leader?: string): Set<boolean> =>
      new Set(Array.from({ length: 20 }, (_, n) => closestPeer(PEER, others, leader)(testCid(n))))
    expect(chosenBy()).toEqual(new Set([true, false]))
    expect(chosenBy(PEER)).toEqual(new Set([true]))
    expect(chosenBy(others[0])).toEqual(new Set([false]))
  })
})
