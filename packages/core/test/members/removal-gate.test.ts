import type { PeerId } from '@ipfs-cluster/api'
import { Time } from '@ipfs-cluster/api'
import type { RpcClient } from '@ipfs-cluster/gorpc'
import { nullLogger, stopAll } from '@ipfs-cluster/runtime'
import { scratchDatastore } from '@ipfs-cluster/testing/core/datastore'
import { declaredPing, FOLLOWER, testPeerTable, WRITER } from '@ipfs-cluster/testing/core/members'
import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterEach, describe, expect, it } from '@jest/globals'
import type { ReceivedMetric } from '../../src/allocation/monitor/index.ts'
import type { RemovalGateComponents } from '../../src/members/removal-gate.ts'
import { RemovalGate } from '../../src/members/removal-gate.ts'
import type { SyncMessage } from '../../src/members/rpc/sync-message.ts'

const DAY = 86_400_000
const gates: RemovalGate[] = []

afterEach(() => stopAll(gates.splice(0)))

/**
 * `lagging` replies with heads that cannot be merged, and `deaf` cannot merge those of the caller. Clock skew invalidates the
 * pings of a `skewed` peer, and a `reached` one has not sent any.
 */
type Kind = keyof typeof PINGS | 'down' | 'departed follower' | 'skewed' | 'skewed go' | 'skewed follower'
type Other = Kind | Partial<SyncMessage>

const PINGS = { up: WRITER, lagging: WRITER, deaf: WRITER, go: undefined, 'reached go': undefined, follower: FOLLOWER }

async function gateAmong(
  others: readonly Other[],
  overrides: Partial<RemovalGateComponents> = {}
): Promise<RemovalGate> {
  const kinds = new Map<PeerId, Kind>(others.map((other, i) => [`p${i}`, typeof other === 'object' ? 'up' : other]))
  const peersOf = (word: string): PeerId[] => [...kinds].flatMap(([peer, kind]) => (kind.includes(word) ? peer : []))
  let pings: ReceivedMetric[] = [
    ...peersOf('down').map((peer) => declaredPing(peer, WRITER)),
    ...peersOf('departed').map((peer) => declaredPing(peer, FOLLOWER))
  ]
  const peerTable = testPeerTable(() => [], {
    peerId: 'self',
    metrics: {
      latest: () => pings,
      names: () => [],
      clockWarnings: () => new Map(),
      clockSuspects: () => peersOf('skewed')
    }
  })
  await peerTable.update()
  pings = [...kinds].flatMap(([peer, kind]) =>
    kind in PINGS ? { ...declaredPing(peer, PINGS[kind as keyof typeof PINGS]), isAssumed: kind === 'reached go' } : []
  )
  const call = async (peer: PeerId, _: unknown, own: SyncMessage): Promise<SyncMessage> => {
    if ([...peersOf('go'), ...peersOf('follower')].includes(peer)) throw new Error('no such method')
    const other = others[Number(peer.slice(1))]
    return { ...own, hasMerged: other !== 'deaf', ...(typeof other === 'object' && other) }
  }
  const gate = new RemovalGate(
    {
      log: nullLogger.forComponent(''),
      peers: { peerId: 'self', isTrusted: () => true, nameOf: String },
      consensus: { syncFrom: async (_, from) => kinds.get(from) !== 'lagging' },
      records: { heads: [], tracksRequests: false, syncFrom: async () => true },
      freshness: { whyStale: () => undefined },
      disk: { hasUnverifiedTables: () => false, isDamaged: () => false },
      peerTable,
      schedulingStates: { hasLeft: (peer) => peer === 'removed' },
      network: { isConnected: (peer) => kinds.get(peer) !== 'down' },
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
    [['skewed', 'down'], undefined],
    [['skewed go'], 'the first sync with p0 is pending'],
    [['reached go'], 'the first sync with p0 is pending'],
    [['up', 'skewed go', 'skewed follower'], 'no majority is in sync without p1, p2'],
    [['down', 'down'], 'the first sync with p0 is pending'],
    [['follower', 'down'], 'the first sync with p1 is pending'],
    [['up', 'lagging', 'down'], 'no majority is in sync without p1, p2'],
    [[{ writers: ['x', 'y', 'removed'] }], 'no majority is in sync without x, y'],
    [[{ records: [testCid(1)] }, 'go', 'go', 'down', 'down'], 'no majority is in sync without p3, p4'],
    [[behind, behind], 'an expiry has passed on this clock, but not on those of a majority']
  ])('among %j has the obstacle: %s', async (others, obstacle) => {
    const gate = await gateAmong(others)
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
    expect(await (await gateAmong(['up', other])).allows({ needsAll: true })).toBe(isAllowed)
  })

  it.each<[string, Partial<RemovalGateComponents>, boolean]>([
    ['a configured member that it never met', { configuredPeers: async () => ['other'] }, false],
    ['a configured member that was removed', { configuredPeers: async () => ['removed', 'self'] }, true],
    ['a failing discovery', { network: { isIsolated: () => true, isConnected: () => false } }, false],
    ['unverified tables', { disk: { hasUnverifiedTables: () => true, isDamaged: () => false } }, false],
    ['missing changes', { freshness: { whyStale: () => 'stale' } }, false]
  ])('of a single peer with %s', async (_, overrides, isAllowed) => {
    expect(await (await gateAmong([], overrides)).allows()).toBe(isAllowed)
  })

  it('refuses an expiry that has passed on the clocks of the majority', async () => {
    const ahead = { time: Date.now() + 40 * DAY }
    const gate = await gateAmong([ahead, ahead])
    await gate.sync()
    const check = (days: number) => () => {
      const changes = { expireAt: Time.fromDate(new Date(Date.now() + days * DAY)) }
      return gate.checkExpiry({ kind: 'change-pin', cid: testCid(1), changes }, { api: 'library' }, {})
    }
    expect(check(30)).toThrow('the clock of this peer is behind')
    expect(check(50)).not.toThrow()
  })
})
