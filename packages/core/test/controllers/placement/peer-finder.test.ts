import type { PeerId, Policy } from '@ipfs-cluster/api'
import { TestRuntime } from '@ipfs-cluster/testing/core/controllers'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { FAILURE_TTL } from '../../../src/controllers/placement/defaults.ts'
import { PeerFinder } from '../../../src/controllers/placement/peer-finder.ts'
import { PeerStates } from '../../../src/controllers/placement/peer-states.ts'
import { NO_POLICIES } from '../../allocation/policies/no-policies.ts'
import { elapse, useFakeClock } from '../../helpers/fake-clock.ts'
import { PEERS, Simulation } from './simulation.ts'

const [A, B, C, D, E] = PEERS

let cluster: Simulation
let finder: PeerFinder
let cid: CID
let policy: Policy | undefined

const find = (wanted: number): Promise<PeerId[]> => finder.find(cluster.state.now(cid)!, wanted, [A], {})

/** A stores the pin. The allocator prefers B, which has failed. */
beforeEach(() => {
  useFakeClock()
  cluster = new Simulation()
  cid = cluster.pin(1, [A])[0]!
  const states = new PeerStates({ after: 0, unseenAfter: 0, lostAfter: 0 }, () => ({
    scheduling: 'none',
    liveness: 'up'
  }))
  states.update(A, [B, C, D, E], 0)
  const policies = Object.create(NO_POLICIES) as typeof NO_POLICIES
  Object.assign(policies, { findFor: () => policy, peers: () => profiles() })
  finder = new PeerFinder({ ...cluster.componentsOf(A), runtime: new TestRuntime(), policies, states })
  finder.onReplicaFailure(B)
  policy = undefined
})

function profiles(): ReturnType<typeof NO_POLICIES.peers> {
  return new Map(PEERS.map((peer) => [peer, { tags: { region: cluster.tags[peer] ?? 'eu' }, isTrusted: true }]))
}

afterEach(() => void jest.useRealTimers())

describe('a peer that has failed to store a replica', () => {
  it.each([
    [1, [C]],
    [3, [C, D, E]],
    [4, [C, D, E, B]]
  ])('comes last among %d new peers', async (wanted, expected) => {
    expect(await find(wanted)).toEqual(expected)
  })

  it('is chosen if it retains the content', async () => {
    cluster.retain(B, cid)
    expect(await find(1)).toEqual([B])
  })

  it('is chosen if no other peer gives the same spread', async () => {
    policy = { spread: { tag: 'region', atLeast: 2 } } as Policy
    cluster.tags = { [B]: 'us' }
    expect(await find(1)).toEqual([B])
    cluster.tags = { [B]: 'us', [C]: 'us' }
    expect(await find(1)).toEqual([C])
  })

  it('also comes last where a trusted peer is needed', async () => {
    cluster.untrusted.add(A).add(C)
    cluster.tags = Object.fromEntries(PEERS.map((peer) => [peer, 'eu']))
    expect(await find(1)).toEqual([D])
  })

  it('still gets shards, whose spread could otherwise suffer', async () => {
    const [shard] = cluster.shards(A, C, D, E)
    expect(await finder.find(cluster.state.now(shard!)!, 1, [], {})).toEqual([B])
  })

  it('is chosen again once it has returned', async () => {
    finder.onReturn(B)
    expect(await find(1)).toEqual([B])
  })

  it('is chosen again after a while', async () => {
    await elapse(FAILURE_TTL + 1)
    expect(await find(1)).toEqual([B])
  })
})
