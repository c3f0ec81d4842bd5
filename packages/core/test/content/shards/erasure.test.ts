import { CodedCluster, ROOT, SPARE } from '@ipfs-cluster/testing/core/content/shards/support'
import { testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import type { CodedOverview, PeerId, Pin, PinInfo, TrackerStatus } from '@ipfs-cluster/api'
import { cborBlock } from '@ipfs-cluster/dag'
import { ERASURE_FORMAT } from '@ipfs-cluster/erasure'
import { EventBus } from '@ipfs-cluster/runtime'
import { Erasure, LocalShards, ShardFinder } from '../../../src/content/shards/index.ts'
import type { CodedCounts, ErasureEvents, ReallocateOptions } from '../../../src/content/shards/index.ts'
import { convert } from '../../../src/operations/add/converting.ts'
import type { ConvertingComponents } from '../../../src/operations/add/converting.ts'

type Events = ErasureEvents & { 'pin:put': { pin: Pin }; 'pin:delete': { cid: Pin['cid'] } }

let cluster: CodedCluster
let erasure: Erasure
let events: EventBus<Events>
/** Number of times that the watch has read the latest holdings. */
let assessments = 0
const maintained = new Set<PeerId>()
const replaced: string[] = []
/** Statuses of shards that are not pinned, by peer and CID. */
let localOf: (peer: PeerId) => LocalShards
const statuses = new Map<string, TrackerStatus>()

beforeEach(() => {
  cluster = new CodedCluster()
  cluster.pinContent()
  events = new EventBus()
  maintained.clear()
  replaced.length = 0
  statuses.clear()
  const locals = new Map<PeerId, LocalShards>()
  localOf = (peer) => {
    const components = cluster.components(peer)
    const local = locals.get(peer) ?? new LocalShards(components, new ShardFinder(components))
    locals.set(peer, local)
    return local
  }
  erasure = new Erasure(
    {
      ...cluster.components(),
      state: cluster.state,
      events,
      holdings: {
        latest: () => {
          assessments++
          return cluster.holders()
        },
        refresh: async () => cluster.holders(),
        addShardHolders: () => {}
      },
      holder: (peer) => ({
        status: async (cid) => {
          const key = `${peer} ${cid.toString()}`
          return { status: cluster.pinned.has(key) ? 'pinned' : (statuses.get(key) ?? 'pinning'), error: '' } as PinInfo
        },
        repairShard: (shard) => localOf(peer).repair(shard),
        damagedShards: async () => localOf(peer).damaged
      }),
      peername: (peer) => `peer-${peer}`,
      trustOf: () => 'trusted',
      domain: (peer) => (peer < 'd' ? 'region=eu' : 'region=us'),
      isMaintained: (peer) => maintained.has(peer),
      reallocateLost: async (cid, { isDryRun = false, avoid = [] }: ReallocateOptions) => {
        if (avoid.includes(SPARE)) return []
        replaced.push(`${isDryRun} ${cid.toString()}`)
        return [SPARE]
      }
    },
    { watchInterval: 5 }
  )
})

afterEach(async () => erasure.stop())

describe('coded pins', () => {
  it('are listed with their margin, without other pins', async () => {
    cluster.state.put(testPin(testCid(2)))
    const data = cluster.shards.slice(0, 4).map((cid) => cluster.state.now(cid)!.shardSize)
    const size = data.reduce((sum, each) => sum + each, 0)
    const coded = { cid: ROOT, name: 'film', data: 4, parity: 2, size, promisedPeers: 2 }
    const whole = { ...coded, margin: 2, toleratedPeers: 2, state: 'healthy' }
    expect(await Array.fromAsync(erasure.codedPins())).toEqual([whole])
    cluster.live.delete('e')
    expect(await Array.fromAsync(erasure.codedPins())).toEqual([
      { ...coded, margin: 1, toleratedPeers: 1, state: 'endangered' }
    ])
    cluster.lose('e')
    expect(await Array.fromAsync(erasure.codedPins())).toEqual([
      { ...coded, margin: 1, toleratedPeers: 1, state: 'repairing' }
    ])
  })

  it('are listed as unknown if their list of shards cannot be read', async () => {
    cluster.state.put(testPin(ROOT, { type: 'meta-pin', reference: testCid(3) }))
    expect(await Array.fromAsync(erasure.codedPins())).toMatchObject([{ cid: ROOT, state: 'unknown' }])
    await expect(Array.fromAsync(erasure.repair(undefined))).rejects.toMatchObject({ code: 'ERR_CONTENT_UNAVAILABLE' })
  })
})

describe('a pin with a newer manifest', () => {
  const newer = `has format ${ERASURE_FORMAT + 1}, but version`

  beforeEach(() => {
    Object.assign(cluster, { manifest: cborBlock({ erasure: { version: ERASURE_FORMAT + 1 } }) })
    cluster.pinContent()
  })

  it('is listed as unknown, and is not repaired', async () => {
    cluster.live.delete('e')
    expect(await Array.fromAsync(erasure.codedPins())).toMatchObject([{ cid: ROOT, state: 'unknown' }])
    await expect(erasure.status(ROOT)).rejects.toThrow(newer)
    for (const root of [ROOT, undefined]) await expect(Array.fromAsync(erasure.repair(root))).rejects.toThrow(newer)
    expect(replaced).toEqual([])
  })

  it('is not converted to replicas, even if its blocks can be read', async () => {
    const components = {
      ipfs: cluster.components().ipfs,
      pinning: { get: async () => cluster.state.now(ROOT) },
      plan: async () => undefined,
      reader: async () => async () => new Uint8Array(),
      adder: { add: () => [] }
    } as unknown as ConvertingComponents
    await expect(Array.fromAsync(convert(components, ROOT, 'none', {}))).rejects.toThrow(newer)
  })
})

describe('the status of a pin', () => {
  it('has the peers of each shard, and the tolerated losses', async () => {
    const status = await erasure.status(ROOT)
    expect(status).toMatchObject({ state: 'healthy', margin: 2, toleratedPeers: 2, toleratedDomains: 0 })
    expect(status.shards.map(({ kind }) => kind).join()).toBe('data,data,data,data,parity,parity,index')
    expect(status.shards[1]!.holders).toMatchObject([
      { peer: 'b', peername: 'peer-b', domain: 'region=eu', status: 'pinned' }
    ])
  })

  it('includes peers that retain a shard', async () => {
    const pin = cluster.state.now(cluster.shards[4]!)!
    cluster.state.put({ ...pin, allocations: [SPARE] })
    const { state, margin, shards } = await erasure.status(ROOT)
    expect({ state, margin }).toEqual({ state: 'healthy', margin: 2 })
    expect(shards[4]!.holders).toMatchObject([
      { peer: SPARE, status: 'pinning' },
      { peer: 'e', status: 'retained' }
    ])
  })

  it('depends on the status of the shards on their peers', async () => {
    cluster.live.delete('e')
    cluster.pinned.delete(`b ${cluster.shards[1]!.toString()}`)
    const { state, margin, shards } = await erasure.status(ROOT)
    expect({ state, margin }).toEqual({ state: 'endangered', margin: 0 })
    expect(shards.map((shard) => shard.state).join()).toBe('healthy,repairing,healthy,healthy,lost,healthy,healthy')
  })

  it('is not available for other pins', async () => {
    cluster.state.put(testPin(testCid(2)))
    await expect(erasure.status(testCid(2))).rejects.toMatchObject({ code: 'ERR_NOT_CODED' })
    await expect(erasure.status(testCid(3))).rejects.toMatchObject({ code: 'ERR_NOT_PINNED' })
  })
})

describe('a check and a repair', () => {
  it('report damaged blocks with their peer, and rebuild them', async () => {
    const [key] = [...cluster.coded.groups[0]![2]!.keys()]
    cluster.blocksOf('c').delete(key!)
    const { shard } = (await erasure.status(ROOT)).shards[2]!
    expect(await localOf('c').check(shard)).toMatchObject({ damaged: [{ state: 'missing' }] })
    const planned = await Array.fromAsync(erasure.repair(undefined, { isDryRun: true }))
    expect(planned).toMatchObject([
      { index: 2, reason: 'damaged', peer: 'c', written: 5002, read: 20_008, state: 'planned' }
    ])
    expect((await erasure.status(ROOT)).shards[2]!.holders).toMatchObject([{ damaged: 1 }])
    expect(await Array.fromAsync(erasure.repair(ROOT))).toMatchObject([{ index: 2, state: 'repaired' }])
    expect(cluster.blocksOf('c').has(key!)).toBe(true)
    expect(await Array.fromAsync(erasure.repair(ROOT))).toEqual([])
  })

  it('pin a shard again that its IPFS node has unpinned', async () => {
    const key = `b ${cluster.shards[1]!.toString()}`
    cluster.pinned.delete(key)
    statuses.set(key, 'unexpectedly_unpinned')
    expect(await Array.fromAsync(erasure.repair(ROOT))).toMatchObject([{ index: 1, peer: 'b', state: 'started' }])
    expect(cluster.recovered).toEqual([key])
  })

  it('allocate lost shards to other peers, unless their own are under maintenance', async () => {
    cluster.live.delete('e')
    const written = cluster.state.now(cluster.shards[4]!)!.shardSize
    const lost = { index: 4, reason: 'lost', peer: SPARE, written, read: 4 * written }
    expect(await Array.fromAsync(erasure.repair(ROOT, { isDryRun: true }))).toMatchObject([
      { ...lost, state: 'planned' }
    ])
    expect(await Array.fromAsync(erasure.repair(ROOT))).toMatchObject([{ ...lost, state: 'started' }])
    expect(replaced).toEqual([true, false].map((isDryRun) => `${isDryRun} ${cluster.shards[4]!.toString()}`))
    maintained.add('e')
    expect(await Array.fromAsync(erasure.repair(ROOT))).toMatchObject([{ peer: 'e', state: 'waiting' }])
  })
})

describe('the overview', () => {
  const HEALTHY = { total: 1, reduced: 0, critical: 0, lost: 0, unknown: 0 }
  const reported: string[] = []
  const without = async (...peers: PeerId[]): Promise<CodedCounts | undefined> =>
    erasure.counts(cluster.holders(), peers)
  const overview = async (): Promise<CodedOverview | undefined> => (await without())?.codedPins

  /** Waits until the watch has assessed the current holdings. */
  async function assessed(): Promise<void> {
    const before = assessments
    await until(() => assessments >= before + 2)
  }

  beforeEach(async () => {
    reported.length = 0
    events.on('erasure:critical', ({ margin }) => reported.push(`critical ${margin}`))
    events.on('erasure:healthy', ({ margin }) => reported.push(`healthy ${margin}`))
    erasure.start()
    await assessed()
  })

  it('counts pins by remaining redundancy, with an event when that is used up', async () => {
    expect(await overview()).toEqual(HEALTHY)
    cluster.live.delete('e')
    await assessed()
    expect(await overview()).toEqual({ ...HEALTHY, reduced: 1 })
    expect(reported).toEqual([])
    cluster.live.delete('f')
    await assessed()
    expect(await overview()).toEqual({ ...HEALTHY, critical: 1 })
    cluster.live.delete('d')
    await assessed()
    expect(await overview()).toEqual({ ...HEALTHY, lost: 1 })
    for (const peer of ['d', 'e', 'f']) cluster.live.add(peer)
    await assessed()
    expect(await overview()).toEqual(HEALTHY)
    expect(reported).toEqual(['critical 0', 'healthy 2'])
  })

  it('assesses the loss of further peers', async () => {
    const healthy = { codedPins: HEALTHY, alreadyUnavailable: 0, possiblyUnavailable: 0 }
    expect(await without('z')).toEqual(healthy)
    expect(await without('e')).toEqual({ ...healthy, codedPins: { ...HEALTHY, reduced: 1 } })
    expect(await without('e', 'f')).toEqual({ ...healthy, codedPins: { ...HEALTHY, critical: 1 } })
    expect(await without('d', 'e', 'f')).toEqual({ ...healthy, codedPins: { ...HEALTHY, lost: 1 } })
    expect(await without()).toEqual(healthy)
  })

  it('includes shards that are already missing in the loss of further peers', async () => {
    cluster.stoppedNodes.add('f')
    cluster.pinned.delete(`e ${cluster.shards[4]!.toString()}`)
    expect(await without('d')).toMatchObject({ codedPins: { lost: 1 }, alreadyUnavailable: 0 })
    cluster.live.delete('c')
    expect(await without('d')).toMatchObject({ codedPins: { lost: 1 }, alreadyUnavailable: 1 })
  })

  it('counts a pin as possibly unavailable if it depends on peers that do not respond', async () => {
    cluster.unresponsive.add('f')
    expect(await without('d')).toMatchObject({ possiblyUnavailable: 0 })
    expect(await without('d', 'e')).toMatchObject({ codedPins: { lost: 0, unknown: 1 }, possiblyUnavailable: 1 })
    for (const peer of ['d', 'e']) cluster.unresponsive.add(peer)
    expect(await without()).toMatchObject({ possiblyUnavailable: 1 })
    expect(await without(SPARE)).toMatchObject({ possiblyUnavailable: 0 })
  })

  it('follows the pinset', async () => {
    const pin = cluster.state.now(cluster.shards[0]!)!
    cluster.pinned.delete(`a ${pin.cid.toString()}`)
    cluster.pinned.add(`${SPARE} ${pin.cid.toString()}`)
    cluster.live.delete(SPARE)
    events.emit('pin:put', { pin: cluster.state.put({ ...pin, allocations: ['x'] }) })
    await until(async () => (await overview())?.reduced === 1)
    cluster.live.add(SPARE)
    events.emit('pin:put', { pin: cluster.state.put({ ...pin, allocations: [SPARE] }) })
    await until(async () => (await overview())?.reduced === 0)
    cluster.state.delete(ROOT)
    events.emit('pin:delete', { cid: ROOT })
    expect((await overview())?.total).toBe(0)
    cluster.pinContent()
    events.emit('pin:put', { pin: cluster.state.now(ROOT)! })
    expect(await overview()).toEqual({ ...HEALTHY, unknown: 1 })
    await erasure.refresh()
    expect(await overview()).toEqual(HEALTHY)
  })
})
