import { ClusterError, ClusterFacts, Id, isDrained, isRetired, Time } from '@ipfs-cluster/api'
import type { Overview, PeerId } from '@ipfs-cluster/api'
import { PEER_A, PEER_B } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { EMPTY_POLICY_REPORT, testHealth } from '@ipfs-cluster/testing/core/health/support'
import { declaredPing, testPeerTable } from '@ipfs-cluster/testing/core/members'
import { FakeState, OTHER_PEER as DOWN, PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { describe, expect, it } from '@jest/globals'
import { groupsOf, overviewOf, readState } from '../../src/health/overview.ts'
import type { OverviewComponents } from '../../src/health/overview.ts'
import type { PeerReport } from '../../src/members/peer-report.ts'
import { pinKey } from '../../src/state/codec/index.ts'
import { healthyHolders } from '../peer/holders.ts'
import { pingFrom } from '../peer/ping.ts'

const DRAIN = { peer: PEER_A, kind: 'drain', at: 1, until: 0, toMinimum: false } as const

interface Replies {
  id?: Partial<Id> & { distrusts?: PeerId[] }
  report?: PeerReport | Error
}

/** A cluster of PEER and the peers in `replies`. */
function componentsOf(replies: Record<PeerId, Replies>, allocated: Record<PeerId, number> = {}): OverviewComponents {
  const members = [PEER, ...Object.keys(replies)]
  const holders = healthyHolders(members)
  const state = Object.assign(new FakeState(), { pinsPerPeer: async () => new Map(Object.entries(allocated)) })
  for (let n = 0; n < 8; n++) {
    // Four pins are for every peer, three are healthy, and one has a replica on a peer that is down.
    const allocations = n < 4 ? [] : n < 7 ? members : [PEER, DOWN]
    const replicas = allocations.length || -1
    state.put(testPin(testCid(n), { replicationFactorMin: replicas, replicationFactorMax: replicas, allocations }))
  }
  const table = testPeerTable(() => members.map((peer) => declaredPing(peer, undefined)))
  const former = Object.entries({ [PEER_A]: 'a', [PEER_B]: 'b' })
    .filter(([id]) => !members.includes(id))
    .map(([id, peername]) => ({ ...table.get(id), peername, lastSeen: new Time(1_700_000_000), liveness: 'down' }))
  const rows = [...table.members(), ...former]
  return {
    peerId: PEER,
    consensus: { peers: async () => members, state, isTrusted: () => true },
    metrics: { latest: () => members.map((peer) => pingFrom(peer)), names: () => [], alerts: () => [] },
    schedulingStates: {
      get: (peer) => (peer === PEER_A ? DRAIN : undefined),
      list: () => [DRAIN]
    },
    member: (peer) => ({
      id: async () => {
        const id = peer === PEER ? { peername: 'self' } : replies[peer]?.id
        if (id === undefined) throw new ClusterError('ERR_PEER_UNREACHABLE', 'offline')
        return { ...Id.fromJSON({ id: peer, version: '1.1.6' }), ...id }
      },
      report: async () => {
        const report = replies[peer]?.report ?? {}
        if (report instanceof Error) throw report
        return report
      }
    }),
    recipients: { refused: () => new Map() },
    peerTable: Object.assign(table, { members: () => rows }),
    erasure: { refresh: async () => holders, counts: async () => undefined, shardsPerPeer: () => new Map() },
    holdings: {
      latest: () => holders,
      lastReport: () => ({ missing: new Set(), retained: new Set() }),
      lastMissing: () => new Set(),
      lastFailed: () => new Set()
    },
    repair: { progress: () => ({ down: [], placed: 0, trimmed: 0, waiting: 0, failed: 0, reasons: [] }) },
    records: { hasUsers: false, get: async () => undefined, getMany: async () => [] },
    peers: { isSupplementary: () => false, peername: (peer) => (peer === PEER_A ? 'a' : '') },
    facts: { current: ClusterFacts.zero(), otherEpochs: new Map() },
    listed: [],
    findWriteFailures: async () => [],
    aliases: { describe: async () => [] },
    policySurvey: { report: async () => EMPTY_POLICY_REPORT },
    health: testHealth(),
    clocks: () => new Map(),
    isSettled: () => true
  }
}

const init = { clusterName: 'films', isRepinning: false, isFollower: false }

async function createOverview(components: OverviewComponents, options = init): Promise<Overview> {
  return overviewOf(await readState(components, options))
}

describe('an overview', () => {
  it('counts a pin once if it has failed on several peers', async () => {
    const components = componentsOf({ [PEER_A]: { id: { peername: 'a' }, report: { failed: 1 } } })
    components.holdings.lastFailed = (peer) =>
      new Set([1, ...(peer === PEER ? [2] : [])].map((n) => pinKey(testCid(n))))
    expect(await createOverview(components)).toMatchObject({ failedPins: 2 })
  })

  it('counts shards as allocated, so a draining peer with shards is not reported as drained', async () => {
    const components = componentsOf({ [PEER_A]: { id: { peername: 'a' } } }, { [PEER]: 3 })
    components.erasure.shardsPerPeer = () => new Map([PEER, PEER_A].map((peer) => [peer, 2]))
    const { peers } = await createOverview(components)
    expect(peers.map(({ peername, allocated }) => `${peername} ${allocated}`)).toEqual(['a 2', 'b 0', 'self 5'])
    expect(peers.filter(isDrained)).toEqual([])
  })

  it('does not report a peer as drained while only it has a pin for every peer', async () => {
    const components = componentsOf({ [PEER_A]: { id: { peername: 'a' }, report: { retained: 0 } } })
    const state = Object.assign(new FakeState(), { pinsPerPeer: async () => new Map() })
    state.put(testPin(testCid(1), { replicationFactorMin: -1, replicationFactorMax: -1 }))
    components.consensus = { ...components.consensus, state }
    const drained = async (): Promise<number> => (await createOverview(components)).peers.filter(isDrained).length
    expect(await drained()).toBe(1)
    components.holdings = { ...components.holdings, latest: () => healthyHolders([PEER_A]) }
    expect(await drained()).toBe(0)
  })

  it('does not report a stopped peer as retired while it may retain a last replica', async () => {
    const components = componentsOf({})
    const state = Object.assign(new FakeState(), { pinsPerPeer: async () => new Map([[PEER_B, 1]]) })
    state.put(testPin(testCid(1), { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [PEER_B] }))
    components.consensus = { ...components.consensus, state }
    components.holdings.latest = () => healthyHolders([PEER])
    const retired = async (): Promise<number> => (await createOverview(components)).peers.filter(isRetired).length
    expect(await retired()).toBe(1)
    components.holdings.lastReport = () => ({ missing: new Set(), retained: new Set([pinKey(testCid(1))]) })
    expect(await retired()).toBe(0)
  })

  it('counts the repairs that are blocked on other peers', async () => {
    const components = componentsOf({ [PEER_A]: { id: { peername: 'a' }, report: { failedRepairs: 5 } } }, {})
    const progress = { ...components.repair.progress(), failed: 2 }
    components.repair.progress = () => progress
    expect((await readState(components, init)).repair.failed).toBe(7)
  })

  it('groups the peers by a tag, including those that are down', async () => {
    const { peers } = await createOverview(
      componentsOf({ [PEER_A]: { id: { peername: 'a' } } }, { [PEER_A]: 3, [PEER_B]: 1 })
    )
    const tags = new Map([PEER_A, PEER_B].map((peer) => [peer, { region: 'eu' }]))
    expect(groupsOf(peers, 'region', tags)).toEqual([
      { value: 'eu', peers: [PEER_A, PEER_B], up: 1, allocated: 4 },
      { value: '', peers: [PEER], up: 1, allocated: 0 }
    ])
    expect(groupsOf(peers, 'constructor', tags)).toMatchObject([{ value: '', up: 2 }])
  })

  it('contains the replies of all members, and the former members', async () => {
    const report = { ipfsAgent: 'kubo/0.44.0', repoStat: { repoSize: 1n, storageMax: 3n }, inProgress: 2, failed: 0 }
    const components = componentsOf(
      { [PEER_A]: { id: { peername: 'a' }, report } },
      { [PEER_A]: 3, [PEER_B]: 1, garbage: 9 }
    )
    const { peers, pins, ...rest } = await createOverview(components, init)
    expect(rest).toMatchObject({ peer: PEER, cluster: 'films', repinning: false })
    expect(pins).toEqual({
      neverStored: 0,
      total: 8,
      everywhere: 4,
      complete: 3,
      reduced: 0,
      underReplicated: 1,
      unavailable: 0,
      uncertain: 0,
      retained: 0,
      allocatedEverywhere: 4,
      untrusted: { replicas: 0, only: 0, counted: false },
      byReplicas: { '1': 1, '2': 3 }
    })
    expect(peers).toMatchObject([
      {
        peername: 'a',
        state: 'up',
        allocated: 3,
        schedulingState: 'drain',
        repoSize: 1n,
        storageMax: 3n,
        inProgress: 2,
        failed: 0
      },
      {
        peername: 'b',
        state: 'down',
        allocated: 1,
        schedulingState: '',
        lastSeen: Time.fromDate(new Date(1_700_000_000_000))
      },
      { peername: 'self', state: 'up', allocated: 0 }
    ])
  })

  it('contains the error of a member that does not respond', async () => {
    const { peers } = await createOverview(componentsOf({ [PEER_A]: {} }), init)
    expect(peers).toMatchObject([{ id: PEER_A, state: 'unreachable', error: 'offline' }, { id: PEER_B }, { id: PEER }])
  })

  it('names a Raft member whose pings have expired', async () => {
    const components = componentsOf({ [PEER_A]: {} })
    components.metrics = { ...components.metrics, latest: () => [] }
    const { peers } = await createOverview(components)
    expect(peers[0]).toMatchObject({ id: PEER_A, peername: 'a', state: 'unreachable' })
  })

  it('has the problems that peers report, and those that the replies of Go peers show', async () => {
    const since = new Time(1_766_000_000)
    const full = { repoSize: 99n, storageMax: 100n }
    const ipfs = { id: '', addresses: null, error: 'refused' }
    const replies = {
      [PEER_A]: {
        id: { peername: 'ours' },
        report: { repoStat: full, height: 7, retained: 0, problems: { capacity: since } }
      },
      [PEER_B]: { id: { peername: 'of Go', ipfs }, report: { repoStat: full } }
    }
    const { peers, next } = await createOverview(componentsOf(replies))
    expect(peers).toMatchObject([
      { peername: 'of Go', problems: { ipfs: Time.ZERO, capacity: Time.ZERO } },
      { peername: 'ours', height: 7, problems: { capacity: since } },
      { peername: 'self', problems: {} }
    ])
    expect(next.map(({ reason }) => reason)).toEqual(['replicas', 'ipfs', 'capacity', 'drained'])
  })

  it('queries no other peer for the local state', async () => {
    const components = componentsOf({ [PEER_A]: { id: { peername: 'a' }, report: { failed: 3 } } })
    const asked: PeerId[] = []
    const member: OverviewComponents['member'] = (peer) => {
      asked.push(peer)
      return components.member(peer)
    }
    const { peers, isComplete } = await readState({ ...components, member }, init, { isLocal: true })
    expect({ asked, isComplete }).toEqual({ asked: [PEER], isComplete: false })
    expect(peers.find(({ id }) => id === PEER_A)).toMatchObject({ state: 'up', problems: {} })
  })

  it('omits a peer of another cluster, unless it is expected to be a member', async () => {
    const components = componentsOf({ [PEER_A]: { id: { peername: 'a' } } })
    const { peerTable } = components
    const row = { ...peerTable.get(PEER_A), trust: 'follower' } as const
    const foreignMembers = new Map<PeerId, string>()
    components.peerTable = {
      get: (id) => (id === PEER_A ? row : peerTable.get(id)),
      up: () => peerTable.up(),
      members: () => peerTable.members(),
      foreignMembers: () => foreignMembers
    }
    const followers = async (): Promise<PeerId[]> => (await readState(components, init)).followers.map(({ id }) => id)
    expect(await followers()).toEqual([PEER_A])
    components.recipients = { refused: () => new Map([[PEER_A, 'foreign']]) }
    expect(await followers()).toEqual([])
    foreignMembers.set(PEER_A, 'music')
    expect(await followers()).toEqual([PEER_A])
  })

  it('lists the members that a peer should trust but does not', async () => {
    const refusal = new ClusterError('ERR_NOT_TRUSTED', 'permission denied')
    const replies: Record<PeerId, Replies> = {
      [PEER_A]: { id: { peername: 'a', distrusts: [PEER_B, PEER] }, report: refusal },
      [PEER_B]: { id: { peername: 'b', distrusts: [] } }
    }
    const distrustOf = async (
      components: OverviewComponents,
      isFollower: boolean
    ): Promise<Record<string, PeerId[]>> => {
      const { peers } = await createOverview(components, { ...init, isFollower })
      return Object.fromEntries(peers.map(({ peername, distrusts }) => [peername, distrusts]))
    }
    expect(await distrustOf(componentsOf(replies), false)).toEqual({ a: [PEER], b: [], self: [] })
    replies[PEER_B] = { id: { peername: 'b', distrusts: [PEER] } }
    expect(await distrustOf(componentsOf(replies), true)).toEqual({ a: [], b: [], self: [] })
  })
})
