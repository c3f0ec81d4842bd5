import type { PeerId } from '@ipfs-cluster/api'
import { Time } from '@ipfs-cluster/api'
import type { RpcClient } from '@ipfs-cluster/gorpc'
import { nullLogger, stopAll } from '@ipfs-cluster/runtime'
import { afterEach, describe, expect, it } from '@jest/globals'
import type { MemberRole } from '../../src/members/known-members.ts'
import type { RemovalGateComponents } from '../../src/members/removal-gate.ts'
import { RemovalGate } from '../../src/members/removal-gate.ts'
import type { SyncMessage } from '../../src/members/rpc/sync-message.ts'
import { scratchDatastore } from '../helpers/datastore.ts'
import { testCid } from '../tracker/fakes.ts'

const DAY = 86_400_000
const gates: RemovalGate[] = []

afterEach(() => stopAll(gates.splice(0)))

/** `lagging` replies with heads that cannot be merged, and `deaf` cannot merge those of the caller. */
type Other = 'up' | 'down' | 'lagging' | 'deaf' | 'go' | 'follower' | 'departed follower' | Partial<SyncMessage>

function gateAmong(others: readonly Other[], overrides: Partial<RemovalGateComponents> = {}): RemovalGate {
  const kinds = new Map(others.map((other, i) => [`p${i}`, other]))
  const live = [...kinds.keys()].filter((peer) => kinds.get(peer) !== 'down' && kinds.get(peer) !== 'departed follower')
  const roles = new Map<PeerId, MemberRole | undefined>(
    kinds.entries().map(([peer, kind]) => [peer, kind === 'departed follower' ? 'follower' : undefined])
  )
  const call = async (peer: PeerId, _: unknown, own: SyncMessage): Promise<SyncMessage> => {
    const kind = kinds.get(peer)
    return {
      ...own,
      hasMerged: kind !== 'deaf',
      isFollower: kind === 'follower',
      ...(typeof kind === 'object' && kind)
    }
  }
  const gate = new RemovalGate(
    {
      log: nullLogger.forComponent(''),
      peers: { peerId: 'self', livePeers: () => ['self', ...live], isTrusted: () => true, nameOf: String },
      consensus: { peers: async () => [], syncFrom: async (_, from) => kinds.get(from) !== 'lagging' },
      records: { heads: [], tracksRequests: false, syncFrom: async () => true },
      freshness: { whyStale: () => undefined },
      disk: { hasUnverifiedTables: () => false, isDamaged: () => false },
      known: { roles: () => roles, setRole: async (peer, role) => void roles.set(peer, role), countAbsence: () => {} },
      schedulingStates: { subscribers: () => [], hasLeft: (peer) => peer === 'removed' },
      network: { isGoPeer: async (peer) => kinds.get(peer) === 'go' },
      extensionRpc: { call: call as RpcClient['call'] },
      datastore: scratchDatastore(),
      configuredPeers: async () => [],
      clocks: () => new Map(),
      ...overrides
    },
    { interval: DAY, isFollower: false }
  )
  gates.push(gate)
  return gate
}

describe('the removal gate', () => {
  const behind = { time: Date.now() - 40 * DAY }

  it.each<[Other[], string | undefined]>([
    [[], undefined],
    [['up', 'down'], undefined],
    [['go', 'down'], undefined],
    [['follower', 'departed follower', 'departed follower'], undefined],
    [[behind, 'up'], undefined],
    [['down', 'down'], 'the first sync with p0 is pending'],
    [['follower', 'down'], 'the first sync with p1 is pending'],
    [['up', 'lagging', 'down'], 'no majority is in sync without p1, p2'],
    [[{ writers: ['x', 'y', 'removed'] }], 'no majority is in sync without x, y'],
    [[{ records: [testCid(1)] }, 'go', 'go', 'down', 'down'], 'no majority is in sync without p3, p4'],
    [[behind, behind], 'an expiry has passed on this clock, but not on those of a majority']
  ])('among %j has the obstacle: %s', async (others, obstacle) => {
    const gate = gateAmong(others)
    expect([await gate.allows({ deadline: Date.now() - DAY }), gate.obstacle]).toEqual([
      obstacle === undefined,
      obstacle
    ])
  })

  it.each<[Other, boolean]>([
    ['up', true],
    ['down', false],
    ['deaf', false]
  ])('with a member that is %s, frees shards: %s', async (other, isAllowed) => {
    expect(await gateAmong(['up', other]).allows({ needsAll: true })).toBe(isAllowed)
  })

  it.each<[string, Partial<RemovalGateComponents>, boolean]>([
    ['a configured member that it never met', { configuredPeers: async () => ['other'] }, false],
    ['a configured member that was removed', { configuredPeers: async () => ['removed', 'self'] }, true],
    ['a failing discovery', { network: { isIsolated: () => true } }, false],
    ['unverified tables', { disk: { hasUnverifiedTables: () => true, isDamaged: () => false } }, false],
    ['missing changes', { freshness: { whyStale: () => 'stale' } }, false]
  ])('of a single peer with %s', async (_, overrides, isAllowed) => {
    expect(await gateAmong([], overrides).allows()).toBe(isAllowed)
  })

  it('refuses an expiry that has passed on the clocks of the majority', async () => {
    const ahead = { time: Date.now() + 40 * DAY }
    const gate = gateAmong([ahead, ahead])
    await gate.sync()
    const check = (days: number) => () => {
      const changes = { expireAt: Time.fromDate(new Date(Date.now() + days * DAY)) }
      return gate.checkExpiry({ kind: 'change-pin', cid: testCid(1), changes }, { api: 'library' }, {})
    }
    expect(check(30)).toThrow('the clock of this peer is behind')
    expect(check(50)).not.toThrow()
  })
})
