import { DOWN, holdersOf, nodeUp, UNKNOWN } from '@ipfs-cluster/testing/core/content/replicas/support'
import { choices } from '@ipfs-cluster/testing/erasure/shards'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import type { HolderState } from '../../../src/content/replicas/index.ts'
import { assessCodedPin, shardHealth, toleratedLosses } from '../../../src/content/shards/shard-health.ts'
import type { Assessment, KeyedShard } from '../../../src/content/shards/shard-health.ts'

const CODE = { data: 4, parity: 2 }
const PEERS = ['a', 'b', 'c', 'd', 'e', 'f']
const UP = nodeUp()

type Nodes = Record<string, HolderState>

/** @param allocations - one letter for each peer */
function shard(key: string, allocations: string, replicas = allocations.length): KeyedShard {
  return {
    key,
    pin: { allocations: allocations.split(''), replicationFactorMin: replicas, replicationFactorMax: replicas }
  }
}

function lacking(...keys: string[]): HolderState {
  return nodeUp({ missing: new Set(keys) })
}

describe('a shard', () => {
  it.each<[string, string, number, Nodes, string, string]>([
    ['on a peer that is up', 'a', 1, { a: UP, b: UP }, 'a', 'healthy'],
    ['on a peer that is down', 'a', 1, { b: UP }, '', 'lost'],
    ['on an IPFS node that is down', 'a', 1, { a: DOWN }, '', 'lost'],
    ['on an IPFS node that has lost it', 'a', 1, { a: lacking('s') }, '', 'repairing'],
    ['on a peer that cannot list what it lacks', 'a', 1, { a: nodeUp({ unlisted: 1 }) }, '', 'repairing'],
    ['on a peer whose pinset lags', 'a', 1, { a: nodeUp({ lag: 1 }) }, 'a', 'healthy'],
    ['reallocated to a peer that lacks it', 'ba', 1, { b: lacking('s') }, '', 'repairing'],
    ['reallocated to a peer that has rebuilt it', 'ba', 1, { b: UP }, 'b', 'healthy'],
    ['drained, while the old peer is up', 'ba', 1, { a: UP, b: lacking('s') }, 'a', 'healthy'],
    ['retained by its old peer', 'b', 1, { a: nodeUp({ retained: new Set('s') }), b: DOWN }, 'a', 'healthy'],
    ['that is under-replicated', 'abc', 3, { a: UP, b: UP }, 'ab', 'reduced'],
    ['with a replica that is being created', 'abdc', 3, { a: UP, b: UP, d: lacking('s') }, 'ab', 'repairing']
  ])('%s', (_, allocations, replicas, nodes, holders, state) => {
    const health = shardHealth(shard('s', allocations, replicas), holdersOf(nodes))
    expect(health).toEqual({ holders: holders.split(''), state })
  })

  it('without a pin is lost', () => {
    expect(shardHealth({ key: 's', pin: undefined }, holdersOf({ a: UP }))).toEqual({ holders: [], state: 'lost' })
  })
})

describe('a pin of 4 + 2 shards', () => {
  /**
   * @param changes - the nodes that are not up with all of their shards
   * @param peers - the peer of each shard, whose key is its position
   */
  function assess(changes: Nodes, { peers = 'abcdef', index = 'xyz', promisedPeers = 2 } = {}): Assessment {
    const group = [...peers.split('').map((peer, i) => shard(String(i), peer)), shard('index', index)]
    const nodes = Object.fromEntries([...PEERS, 'x', 'y', 'z'].map((peer) => [peer, UP]))
    return assessCodedPin({ code: CODE, promisedPeers, groups: [group] }, holdersOf({ ...nodes, ...changes }))
  }

  it.each([
    [0, 2, 'healthy'],
    [1, 1, 'endangered'],
    [2, 0, 'endangered'],
    [3, -1, 'lost']
  ])('with %d IPFS nodes down has the margin %d, and is %s', (lost, margin, state) => {
    const down = Object.fromEntries(PEERS.slice(0, lost).map((peer) => [peer, DOWN]))
    expect(assess(down)).toEqual({ margin, state, toleratedPeers: Math.max(0, margin), mayBeReadable: margin >= 0 })
  })

  it('is lost without its index shard', () => {
    expect(assess({ x: DOWN, y: DOWN, z: DOWN })).toMatchObject({ margin: -1, state: 'lost' })
  })

  it('does not count the shards of emptied nodes', () => {
    expect(assess({ a: lacking('0') })).toMatchObject({ margin: 1, toleratedPeers: 1, state: 'repairing' })
    const emptied = { a: lacking('0'), b: lacking('1'), c: lacking('2') }
    expect(assess(emptied)).toMatchObject({ margin: -1, state: 'lost', mayBeReadable: false })
  })

  it('is crowded if it tolerates the loss of fewer peers than when it was stored', () => {
    expect(assess({}, { peers: 'aacdef' })).toMatchObject({ margin: 2, toleratedPeers: 1, state: 'crowded' })
    expect(assess({}, { peers: 'aaadef' })).toMatchObject({ margin: 2, toleratedPeers: 0, state: 'crowded' })
    expect(assess({}, { index: 'xy' })).toMatchObject({ toleratedPeers: 1, state: 'crowded' })
    expect(assess({}, { peers: 'aabbcc', promisedPeers: 1 })).toMatchObject({ toleratedPeers: 1, state: 'healthy' })
  })

  it('is unknown if its state depends on peers that do not respond', () => {
    expect(assess({ a: UNKNOWN })).toMatchObject({ margin: 1, state: 'unknown', mayBeReadable: true })
    expect(assess({ a: UNKNOWN, b: DOWN, c: DOWN })).toMatchObject({
      margin: -1,
      state: 'unknown',
      mayBeReadable: true
    })
    expect(assess({ a: UNKNOWN, b: DOWN, c: DOWN, d: DOWN })).toMatchObject({ state: 'lost', mayBeReadable: false })
  })
})

it('tolerates any loss of a number of peers, but not any loss of one more', async () => {
  const peers = fc.constantFrom(...PEERS)
  const groups = fc.tuple(
    fc.array(peers, { minLength: 6, maxLength: 6 }),
    fc.uniqueArray(peers, { minLength: 1, maxLength: 3 })
  )
  await fc.assert(
    fc.property(groups, ([holders, index]) => {
      const shards = [...holders.map((peer) => [peer]), index]
      const survives = (lost: string[]): boolean =>
        holders.filter((peer) => !lost.includes(peer)).length >= CODE.data && index.some((peer) => !lost.includes(peer))
      const tolerated = toleratedLosses(CODE, shards)
      expect(choices(PEERS, tolerated).every(survives)).toBe(true)
      expect(choices(PEERS, tolerated + 1).every(survives)).toBe(false)
    })
  )
})
