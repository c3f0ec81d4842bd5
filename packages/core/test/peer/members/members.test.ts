import { TestPeer } from '@ipfs-cluster/testing/core/peer/fakes'
import { collect, OTHER_PEER, PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { TwoPeers } from '@ipfs-cluster/testing/gorpc/support'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it } from '@jest/globals'
import {
  ClusterError,
  defaultPinOptions,
  joinRepoGc,
  LATE_FOLLOWER,
  peerIdFromBytes,
  TrackerStatusBits
} from '@ipfs-cluster/api'
import type { Id, Metric, PinInfo, PinInfoShort, TrackerStatus } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { SAMPLED_FOLLOWERS } from '../../../src/members/defaults.ts'
import { SchedulingStates } from '../../../src/members/scheduling-states.ts'
import { SERVICES } from '../../../src/network/rpc/services.ts'
import { rpcServices } from '../../../src/peer/rpc-services.ts'
import { decodeStatusEntry } from '../../../src/peer/index.ts'
import type { Member } from '../../../src/peer/index.ts'
import { pinKey } from '../../../src/state/codec/index.ts'
import { detailedEntry } from '../../../src/tracker/index.ts'
import type { MemberEntry } from '../../../src/tracker/index.ts'
import { pinInfo } from '../../../src/tracker/status.ts'

const THIRD_PEER = '12D3KooWG5GFPyrHAH2MziL7Ud8sD6vLJkg2qyV8nbT4BSQuZsi9'

/** A member with one pin. Its calls succeed, or all fail with the same error. */
class FakeMember implements Member {
  readonly peer: string
  readonly recovered: CID[] = []
  status_: TrackerStatus = 'pinned'
  error: Error | undefined

  constructor(peer: string) {
    this.peer = peer
  }

  async id(): Promise<Id> {
    this.#check()
    const ipfs = { id: `ipfs-${this.peer}`, addresses: [], error: '' }
    return { id: this.peer, peername: `name-${this.peer}`, clusterPeers: [this.peer], error: '', ipfs } as unknown as Id
  }

  async logs(): Promise<never[]> {
    return []
  }

  async getBlock(): Promise<Uint8Array> {
    throw new Error('not found')
  }

  async verify(): Promise<never> {
    throw new Error('not found')
  }

  async repairShard(): Promise<never> {
    throw new Error('not found')
  }

  async damagedShards(): Promise<[]> {
    return []
  }

  async *peers(): AsyncIterable<Id> {
    yield await this.id()
  }

  async status(cid: CID): Promise<PinInfo> {
    this.#check()
    const source = { peerId: this.peer, peername: 'other', ipfsPeerId: '', ipfsPeerAddresses: [] }
    return pinInfo(testPin(cid, { name: 'theirs' }), source, this.status_)
  }

  async *statusAll(): AsyncIterable<PinInfo> {
    yield await this.status(testCid(1))
  }

  async *list(): AsyncIterable<readonly MemberEntry[]> {
    for await (const info of this.statusAll()) yield [detailedEntry(pinKey(info.cid), info)]
  }

  async recover(cid: CID): Promise<PinInfo> {
    this.recovered.push(cid)
    return this.status(cid)
  }

  async *recoverAll(): AsyncIterable<PinInfo> {
    yield await this.recover(testCid(2))
  }

  repoGc(): never {
    throw this.error ?? new Error('no garbage collection')
  }

  async repoStat(): Promise<never> {
    throw new Error('not implemented')
  }

  async report(): Promise<never> {
    throw new Error('not implemented')
  }

  async holdings(): Promise<never> {
    throw new Error('not implemented')
  }

  async release(): Promise<never> {
    throw new Error('not implemented')
  }

  async swarmPeers(): Promise<string[]> {
    return []
  }

  async putBlocks(): Promise<void> {}

  #check(): void {
    if (this.error !== undefined) throw this.error
  }
}

let peer: TestPeer
let other: FakeMember
let third: FakeMember

async function startThree(): Promise<void> {
  other = new FakeMember(OTHER_PEER)
  third = new FakeMember(THIRD_PEER)
  const members = new Map([other, third].map((member) => [member.peer, member]))
  const ping: Metric = {
    name: 'ping',
    peer: THIRD_PEER,
    value: `{"peer_name":"peer2","ipfs_id":"${THIRD_PEER}"}`,
    expire: 0n,
    valid: true,
    weight: 0n,
    partitionable: false,
    receivedAt: 0n
  }
  peer = new TestPeer({
    network: { member: (id) => members.get(id)! },
    metrics: { latest: (name) => (name === 'ping' ? [ping] : []), names: () => [], alerts: () => [] }
  })
  peer.consensus.members = [PEER, OTHER_PEER, THIRD_PEER]
  await peer.start()
}

afterEach(async () => {
  await peer.stop()
})

function statuses(peerMap: Record<string, PinInfoShort>): Record<string, string> {
  return Object.fromEntries(Object.entries(peerMap).map(([id, { status }]) => [id, status]))
}

describe('a cluster with three members', () => {
  it('collects the status of a pin from all members', async () => {
    await startThree()
    peer.consensus.state.put(testPin(testCid(1), { name: 'ours' }))
    third.error = new Error('failed to dial')
    const global = await peer.cluster.status(testCid(1))
    expect(global.name).toBe('theirs')
    expect(statuses(global.peerMap)).toEqual({
      [PEER]: 'unexpectedly_unpinned',
      [OTHER_PEER]: 'pinned',
      [THIRD_PEER]: 'cluster_error'
    })
    expect(global.peerMap[THIRD_PEER]).toMatchObject({
      peername: 'peer2',
      ipfsPeerId: THIRD_PEER,
      error: 'failed to dial'
    })
  })

  it('lists the allocations of a pin in brief, also if members do not respond', async () => {
    await startThree()
    const fields = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [PEER] }
    peer.ipfs.immediate = false
    peer.tracker.track(peer.consensus.state.put(testPin(testCid(1), fields)))
    const error = new Error('failed to dial')
    other.error = error
    third.error = error
    const filter = TrackerStatusBits.pinning | TrackerStatusBits.pin_queued | TrackerStatusBits.cluster_error
    const listed = (await collect(peer.cluster.listStatuses(filter, { brief: true }))).flat().map(decodeStatusEntry)
    expect(listed.map(({ allocations }) => allocations)).toEqual([[PEER]])
    expect(Object.keys(listed[0]!.peerMap)).toHaveLength(3)
  })

  it('queries only the members that a pin is allocated to', async () => {
    await startThree()
    const fields = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER] }
    peer.consensus.state.put(testPin(testCid(1), fields))
    third.error = new Error('unexpected call')
    expect(statuses((await peer.cluster.status(testCid(1))).peerMap)).toEqual({
      [PEER]: 'remote',
      [OTHER_PEER]: 'pinned',
      [THIRD_PEER]: 'remote'
    })
    // For a CID that is not pinned, no member is queried.
    other.error = third.error
    expect(statuses((await peer.cluster.status(testCid(2))).peerMap)).toEqual({
      [PEER]: 'unpinned',
      [OTHER_PEER]: 'unpinned',
      [THIRD_PEER]: 'unpinned'
    })
  })

  it('omits members that do not trust this one from statuses, but not from a garbage collection', async () => {
    await startThree()
    peer.consensus.state.put(testPin(testCid(1)))
    other.error = new ClusterError('ERR_NOT_TRUSTED', 'client does not have permissions to call PinTracker.Status')
    expect(Object.keys((await peer.cluster.status(testCid(1))).peerMap).sort()).toEqual([PEER, THIRD_PEER].sort())
    expect((await collect(peer.cluster.local.peers())).map(({ id }) => id).sort()).toEqual([PEER, THIRD_PEER].sort())
    const all = await collect(peer.cluster.statusAll(0))
    expect(all.map(({ peerMap }) => Object.keys(peerMap).sort())).toEqual([[PEER, THIRD_PEER].sort()])
    const { peerMap } = joinRepoGc(await Array.fromAsync(peer.cluster.members.repoGc()))
    expect(peerMap[OTHER_PEER]?.error).toContain('does not trust this peer')
  })

  it('explains the status on all members, including those that do not trust this one', async () => {
    await startThree()
    const fields = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER] }
    peer.consensus.state.put(testPin(testCid(1), fields))
    third.error = new ClusterError('ERR_NOT_TRUSTED', 'client does not have permissions to call PinTracker.Status')
    const { info } = await peer.cluster.explain(testCid(1))
    expect(statuses(info.peerMap)).toEqual({
      [PEER]: 'remote',
      [OTHER_PEER]: 'pinned',
      [THIRD_PEER]: 'cluster_error'
    })
    expect(info.peerMap[PEER]?.detail?.reason).toBe('pinned on other')
    expect(info.peerMap[THIRD_PEER]).toMatchObject({
      error: 'permission denied: the remote peer does not trust this peer',
      detail: {
        reason: expect.stringMatching(
          `the peer does not trust .* on peer2 run "ipfs-cluster-ctl peers set --trust ${PEER}"`
        )
      }
    })
  })

  it('explains which members have a pin that this one lacks', async () => {
    await startThree()
    third.status_ = 'unpinned'
    const { info } = await peer.cluster.explain(testCid(1))
    expect(statuses(info.peerMap)).toEqual({ [PEER]: 'unpinned', [OTHER_PEER]: 'pinned', [THIRD_PEER]: 'unpinned' })
    expect(info.peerMap[PEER]?.detail?.reason).toContain('in the pinset on other, but not on this peer')
  })

  it('merges the listings of all members, with the error of a failed one in each pin', async () => {
    await startThree()
    peer.consensus.state.put(testPin(testCid(1)))
    peer.consensus.state.put(testPin(testCid(3)))
    third.error = new Error('failed to dial')
    const all = await collect(peer.cluster.statusAll(0))
    expect(all.map(({ cid, peerMap }) => [cid.equals(testCid(1)), statuses(peerMap)])).toEqual([
      [true, { [PEER]: 'unexpectedly_unpinned', [OTHER_PEER]: 'pinned', [THIRD_PEER]: 'cluster_error' }],
      [false, { [PEER]: 'unexpectedly_unpinned', [THIRD_PEER]: 'cluster_error' }]
    ])
    const failing = await collect(peer.cluster.statusAll(TrackerStatusBits.cluster_error))
    expect(failing).toHaveLength(2)
  })

  it('lists remote pins as remote on a member whose IPFS node is down', async () => {
    await startThree()
    const factors = { replicationFactorMin: 1, replicationFactorMax: 1 }
    peer.consensus.state.put(testPin(testCid(1), { ...factors, allocations: [THIRD_PEER] }))
    peer.consensus.state.put(testPin(testCid(3), { ...factors, allocations: [PEER], name: 'elsewhere' }))
    third.error = new Error('could not get pinset from IPFS: connection refused')
    const all = await collect(peer.cluster.statusAll(0))
    expect(all.map(({ peerMap }) => peerMap[THIRD_PEER]?.status)).toEqual(['cluster_error', 'remote'])
    expect(all[1]?.name).toBe('elsewhere')
    const failing = await collect(peer.cluster.statusAll(TrackerStatusBits.cluster_error))
    expect(failing.map(({ cid }) => cid.toString())).toEqual([testCid(1).toString()])
  })

  it('recovers on all members, also a CID that only they failed to unpin', async () => {
    await startThree()
    third.status_ = 'unpinning'
    const { peerMap } = await peer.cluster.recover(testCid(5))
    expect([other.recovered, third.recovered]).toEqual([[testCid(5)], [testCid(5)]])
    expect(statuses(peerMap)).toEqual({ [PEER]: 'unpinned', [OTHER_PEER]: 'unpinned', [THIRD_PEER]: 'unpinning' })
    peer.consensus.state.put(testPin(testCid(1)))
    expect((await collect(peer.cluster.recoverAll())).map(({ cid }) => cid)).toEqual(
      expect.arrayContaining([testCid(1), testCid(2)])
    )
  })

  it('creates a graph of all members, and collects garbage with an error for each failed one', async () => {
    await startThree()
    const graph = await peer.cluster.members.connectGraph()
    expect(graph.clusterLinks[PEER]?.sort()).toEqual([OTHER_PEER, THIRD_PEER].sort())
    expect(graph.clusterToIpfs[OTHER_PEER]).toBe(`ipfs-${OTHER_PEER}`)
    const { peerMap } = joinRepoGc(await Array.fromAsync(peer.cluster.members.repoGc()))
    expect(peerMap[THIRD_PEER]).toEqual({
      peer: THIRD_PEER,
      peername: 'peer2',
      keys: [],
      error: 'no garbage collection'
    })
  })

  it('reallocates the pins of a removed peer, unless repinning is disabled', async () => {
    await startThree()
    const fields = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER] }
    peer.consensus.state.put(testPin(testCid(1), fields))
    await peer.cluster.members.remove(OTHER_PEER)
    expect(peer.lines.join('\n')).toContain('repinning is disabled')
    await peer.stop()
    peer = await new TestPeer({ init: { disableRepinning: false } }).start()
    const { cluster, consensus } = peer
    await until('all metrics have arrived', () => cluster.metrics.names().length === 4)
    consensus.state.put(testPin(testCid(1), fields))
    await cluster.pin(testCid(2), { ...defaultPinOptions(), replicationFactorMin: 1, replicationFactorMax: 1 })
    await cluster.members.remove(OTHER_PEER)
    expect((await cluster.pinGet(testCid(1))).allocations).toEqual([PEER])
  })

  it('moves no pin of a peer whose removal the consensus refuses', async () => {
    peer = await new TestPeer({ init: { disableRepinning: false } }).start()
    const { cluster, consensus } = peer
    await until('all metrics have arrived', () => cluster.metrics.names().length === 4)
    const pin = testPin(testCid(1), { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [PEER] })
    consensus.state.put(pin)
    await expect(cluster.members.remove(PEER)).rejects.toThrow('cannot remove peers')
    expect(await cluster.pinGet(testCid(1))).toEqual(pin)
    expect(peer.lines.join('\n')).not.toContain('re-allocating')
  })

  it('removes a peer that it has never seen only if pins are allocated to it', async () => {
    peer = await new TestPeer().start()
    const { cluster, consensus } = peer
    await expect(cluster.members.remove(OTHER_PEER)).rejects.toThrow('cannot remove peers')
    const fields = { replicationFactorMin: 1, replicationFactorMax: 2, allocations: [PEER, OTHER_PEER] }
    consensus.state.put(testPin(testCid(1), fields))
    await cluster.members.remove(OTHER_PEER)
    expect(peer.lines.at(-1)).toContain(`Peer removed ${OTHER_PEER}`)
  })

  it.each([
    ['refuses to end', true, 'lost'],
    ['completes', false, 'none']
  ])('%s the move of imported pins when their peer is removed', async (_, disableRepinning, expected) => {
    peer = await new TestPeer({ init: { disableRepinning } }).start()
    const { cluster, consensus } = peer
    await until('all metrics have arrived', () => cluster.metrics.names().length === 4)
    const states = new SchedulingStates(peer.facts)
    await states.set({ peer: OTHER_PEER, kind: 'lost', until: 0, toMinimum: false })
    const fields = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER] }
    consensus.state.put(testPin(testCid(1), fields))
    const removal = cluster.members.remove(OTHER_PEER)
    await (disableRepinning ? expect(removal).rejects.toThrow('its imported pins have not moved yet') : removal)
    expect(states.kindOf(OTHER_PEER)).toBe(expected)
  })

  it('removes the peer of imported pins once they have moved', async () => {
    peer = await new TestPeer().start()
    const states = new SchedulingStates(peer.facts)
    await states.set({ peer: OTHER_PEER, kind: 'lost', until: 0, toMinimum: false })
    await peer.cluster.members.remove(OTHER_PEER)
    expect(states.list()).toEqual([])
  })

  it('reallocates many pins of a removed peer in parallel, so that one change contains many', async () => {
    peer = await new TestPeer({ init: { disableRepinning: false } }).start()
    const { cluster, consensus } = peer
    await until('all metrics have arrived', () => cluster.metrics.names().length === 4)
    const fields = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER] }
    for (let i = 0; i < 20; i++) consensus.state.put(testPin(testCid(i), fields))
    const areMany = Promise.withResolvers<void>()
    let waiting = 0
    const log = consensus.logPin.bind(consensus)
    consensus.logPin = async (pin) => {
      if (++waiting === 10) areMany.resolve()
      await areMany.promise
      await log(pin)
    }
    await cluster.members.remove(OTHER_PEER)
    for (let i = 0; i < 20; i++) expect((await cluster.pinGet(testCid(i))).allocations).toEqual([PEER])
  })
})

describe('a member that fails', () => {
  const unreachable = new ClusterError('ERR_PEER_UNREACHABLE', 'failed to dial')

  it.each([
    ['an unreachable follower', { isTrusted: false, error: unreachable, allocations: [] }, true],
    ['an allocated follower', { isTrusted: false, error: unreachable, allocations: [THIRD_PEER] }, false],
    ['a follower with another error', { isTrusted: false, error: new Error('broken'), allocations: [] }, false],
    ['a trusted peer', { isTrusted: true, error: unreachable, allocations: [] }, false]
  ])('is marked as late only if that is normal: %s', async (_, { isTrusted, error, allocations }, isLate) => {
    await startThree()
    peer.consensus.isTrusted = (id?: string) => id !== THIRD_PEER || isTrusted
    const factor = allocations.length || -1
    peer.consensus.state.put(
      testPin(testCid(1), { allocations, replicationFactorMin: factor, replicationFactorMax: factor })
    )
    third.error = error
    const infos = [await peer.cluster.status(testCid(1)), ...(await collect(peer.cluster.statusAll(0)))]
    expect(infos.map(({ peerMap }) => peerMap[THIRD_PEER]?.error.endsWith(LATE_FOLLOWER))).toEqual([isLate, isLate])
  })
})

describe('the ID of a peer with many followers', () => {
  it('lists all members for a trusted caller, and a random sample of the followers for others', async () => {
    const followers = Array.from({ length: 60 }, (_, n) =>
      peerIdFromBytes(Uint8Array.of(0x12, 32, ...Buffer.alloc(32, n)))
    )
    peer = new TestPeer()
    await peer.start()
    peer.consensus.members = [PEER, THIRD_PEER, ...followers]
    const trusted = new Set([PEER, THIRD_PEER])
    peer.consensus.isTrusted = (id = '') => trusted.has(id)
    const { client, server } = await new TwoPeers(rpcServices(peer.useCases)).start()
    const listed = async (): Promise<string[]> =>
      (await client.call(PEER, SERVICES.Cluster.ID, undefined)).clusterPeers ?? []
    const sample = await listed()
    expect(sample).toHaveLength(trusted.size + SAMPLED_FOLLOWERS)
    expect(sample).toEqual(expect.arrayContaining([...trusted]))
    expect(await listed()).not.toEqual(sample)
    const [streamed] = await collect(client.stream(PEER, SERVICES.Cluster.IDStream, []))
    expect(streamed?.clusterPeers).toHaveLength(sample.length)
    trusted.add(OTHER_PEER)
    expect(await listed()).toEqual(peer.consensus.members)
    await server.stop()
  })
})
