import { DOWN, nodeUp, UNKNOWN } from '@ipfs-cluster/testing/core/content/replicas/support'
import { FakeState, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId, Pin, PinInfo, TrackerStatus } from '@ipfs-cluster/api'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { abortable, EventBus, nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import { pinKey } from '../../../src/state/codec/index.ts'
import { MAX_LISTED_HOLDINGS } from '../../../src/tracker/index.ts'
import type { MemberEntry } from '../../../src/tracker/index.ts'
import { FULL_TIME, MAX_CHANGES, POLL_TIMEOUT, REFRESH_TIMEOUT } from '../../../src/content/replicas/defaults.ts'
import { HoldingsWatch, noHoldings } from '../../../src/content/replicas/index.ts'
import type { HoldingsSource, PeerHoldings } from '../../../src/content/replicas/index.ts'
import type { HoldingsWatchInit } from '../../../src/content/replicas/holdings-watch.ts'
import { PEERS } from '../../controllers/placement/simulation.ts'

/** A is this peer. C is not trusted. */
const [A, B, C] = PEERS

let state: FakeState
let events: EventBus<{ 'pin:put': { pin: Pin } }>
let datastore: Datastore
let live: PeerId[]
/** Calls that differ from those of a peer that holds all of its pins. */
let sources: Record<PeerId, Partial<HoldingsSource>>
let watch: HoldingsWatch

beforeEach(async () => {
  jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask', 'setImmediate'] })
  state = new FakeState()
  events = new EventBus()
  datastore = memoryDatastore()
  await startAll([datastore])
  live = [A, B]
  sources = {}
})

afterEach(async () => {
  await watch.stop()
  await stopAll([datastore])
  jest.useRealTimers()
})

async function start(init: Partial<HoldingsWatchInit> = {}): Promise<void> {
  const unexpected = (): never => {
    throw new Error('only Go peers get this call')
  }
  const healthy = {
    holdings: () => holdings(),
    list: unexpected,
    status: unexpected,
    repoStat: unexpected,
    putBlocks: unexpected
  }
  watch = new HoldingsWatch(
    {
      log: nullLogger.forComponent('replicas'),
      peerId: A,
      state,
      events,
      datastore,
      nodeOf: () => '',
      heads: () => [],
      volunteers: () => [],
      livePeers: () => live,
      isTrusted: (peer) => peer !== C,
      isTrustedToStore: (peer) => peer !== C,
      member: (peer) => ({ ...healthy, ...sources[peer] })
    },
    { interval: 3_600_000, settleTime: 0, isFollower: false, ...init }
  )
  await watch.start()
  await jest.advanceTimersByTimeAsync(0)
}

async function holdings(fields: Partial<PeerHoldings> = {}): Promise<PeerHoldings> {
  return { ...noHoldings('down'), node: 'up', pinsetSize: await state.count(), ...fields }
}

function report(peer: PeerId, fields: Partial<PeerHoldings>): void {
  sources[peer] = { holdings: () => holdings(fields) }
}

function keyOf(n: number): string {
  return pinKey(testCid(n))
}

function keys(...numbers: number[]): Set<string> {
  return new Set(numbers.map(keyOf))
}

function pin(n: number, peer: PeerId = B, fields: Partial<Pin> = {}): void {
  const placement = { allocations: [peer], replicationFactorMin: 1, replicationFactorMax: 1 }
  events.emit('pin:put', { pin: state.put(testPin(testCid(n), { ...placement, ...fields })) })
}

async function refreshed(peer: PeerId = B): Promise<unknown> {
  return (await watch.refresh()).peers.get(peer)
}

describe('the holdings of a peer', () => {
  it('match its last report', async () => {
    for (const n of [1, 2, 3]) pin(n)
    report(B, { missing: [keyOf(1)], retained: [keyOf(2)], isFull: true, pinsetSize: 2 })
    await start()
    expect(await refreshed()).toEqual(nodeUp({ missing: keys(1), retained: keys(2), isFull: true, lag: 1 }))
    expect([watch.fullPeers(), watch.retainersOf(keyOf(2)), watch.retainersOf(keyOf(1))]).toEqual([[B], [B], []])
    report(B, {})
    expect(await refreshed()).toEqual(nodeUp())
    expect([watch.fullPeers(), watch.retainersOf(keyOf(2))]).toEqual([[], []])
  })

  it('make it count as full while it cannot merge changes', async () => {
    report(B, { isBehind: true, mergeFailedAt: 1000 })
    await start()
    await refreshed()
    expect([watch.mergeFailedAt(B), watch.fullPeers()]).toEqual([1000, [B]])
    report(B, {})
    await refreshed()
    expect([watch.mergeFailedAt(B), watch.fullPeers()]).toEqual([undefined, []])
  })

  it('cannot date a failed merge in the future, or before 1970', async () => {
    report(B, { mergeFailedAt: Number.MAX_SAFE_INTEGER })
    await start()
    await refreshed()
    expect(watch.mergeFailedAt(B)).toBeLessThanOrEqual(Date.now())
    report(B, { mergeFailedAt: -1 })
    await refreshed()
    expect(watch.mergeFailedAt(B)).toBeUndefined()
  })

  it('are unknown within the timeout if it never responds, without further requests', async () => {
    await start()
    expect(await refreshed()).toEqual(nodeUp())
    const hanging = jest.fn<HoldingsSource['holdings']>((options = {}) =>
      abortable(new Promise<never>(() => {}), options)
    )
    sources[B] = { holdings: hanging }
    for (let round = 0; round < 2; round++) {
      const refresh = watch.refresh()
      await jest.advanceTimersByTimeAsync(REFRESH_TIMEOUT)
      expect(Object.fromEntries((await refresh).peers)).toEqual({ [A]: nodeUp(), [B]: UNKNOWN })
    }
    expect(hanging).toHaveBeenCalledTimes(1)
    await jest.advanceTimersByTimeAsync(POLL_TIMEOUT)
    expect(watch.latest().peers.get(B)).toEqual(UNKNOWN)
    expect(watch.nodeDownFor(B)).toBe(0)
  })

  it.each([
    ['down', DOWN],
    ['unresponsive', UNKNOWN]
  ] as const)('include the time for which its IPFS node has been %s', async (node, expected) => {
    report(B, noHoldings(node))
    await start()
    expect(await refreshed()).toEqual(expected)
    await jest.advanceTimersByTimeAsync(5000)
    await watch.refresh()
    expect(watch.nodeDownFor(B)).toBe(5000)
    report(B, {})
    await watch.refresh()
    expect(watch.nodeDownFor(B)).toBe(0)
  })

  it('are unknown during an outage of its bucket, which starts no repair', async () => {
    report(B, noHoldings('down'))
    await start()
    report(B, noHoldings('unreadable'))
    expect(await refreshed()).toEqual(UNKNOWN)
    expect(watch.nodeDownFor(B)).toBe(0)
  })

  it('are unknown while it may not have sent its metrics yet, and none afterwards', async () => {
    pin(1)
    live = [A]
    await start({ settleTime: 1000 })
    expect(await refreshed()).toEqual(UNKNOWN)
    await jest.advanceTimersByTimeAsync(1000)
    expect(watch.latest().peers.has(B)).toBe(false)
  })

  it.each([
    ['a pin', () => pin(1, C)],
    ['a shard', () => watch.addShardHolders([C])]
  ])('count without trust only if %s is allocated to it', async (_, allocate) => {
    live = [A, B, C]
    await start()
    expect(await refreshed(C)).toBeUndefined()
    allocate()
    expect(await refreshed(C)).toEqual(nodeUp())
    expect(watch.latest().replicasOf(testPin(testCid(2))).held).toEqual([A, B])
  })

  it.each([
    [true, 1],
    [false, 3]
  ])('are requested again after a refusal, except by a follower (follower: %s)', async (isFollower, requests) => {
    await start({ isFollower })
    const refusing = jest.fn(async () => Promise.reject(new ClusterError('ERR_NOT_TRUSTED', 'no permissions')))
    sources[B] = { holdings: refusing }
    for (let round = 0; round < 3; round++) expect(await refreshed()).toEqual(UNKNOWN)
    expect(refusing).toHaveBeenCalledTimes(requests)
  })
})

describe('a pin that changes', () => {
  it('after a report is unverified until the next one, unless the peer has listed it', async () => {
    report(B, { missing: [keyOf(2)] })
    await start()
    await watch.refresh()
    for (const n of [1, 2]) pin(n)
    expect(watch.latest().peers.get(B)).toEqual(nodeUp({ missing: keys(2), unverified: keys(1) }))
    expect(await refreshed()).toEqual(nodeUp({ missing: keys(2) }))
  })

  it('during a request is unverified, also if another peer has reported since', async () => {
    await start()
    await watch.refresh()
    const response = Promise.withResolvers<PeerHoldings>()
    sources[B] = { holdings: () => response.promise }
    const refresh = watch.refresh()
    await jest.advanceTimersByTimeAsync(0)
    pin(1)
    const second = watch.refresh()
    await jest.advanceTimersByTimeAsync(0)
    const next = Promise.withResolvers<PeerHoldings>()
    sources[B] = { holdings: () => next.promise }
    response.resolve(await holdings({ pinsetSize: 0 }))
    expect((await refresh).peers.get(B)).toEqual(nodeUp({ unverified: keys(1) }))
    next.resolve(await holdings())
    expect((await second).peers.get(B)).toEqual(nodeUp())
  })

  it('is only counted if there are too many', async () => {
    await start()
    await watch.refresh()
    const changed = testPin(testCid(1))
    for (let i = 0; i < MAX_CHANGES + 5; i++) events.emit('pin:put', { pin: changed })
    expect(watch.latest().peers.get(B)).toEqual(nodeUp({ unverified: keys(1), unlisted: 5 }))
  })
})

describe('a hostile report', () => {
  it('is cut to the limit, and the rest is counted', async () => {
    const tooMany = [...Array.from({ length: MAX_LISTED_HOLDINGS }, () => keyOf(1)), keyOf(2), keyOf(3)]
    report(B, { missing: tooMany, unverified: tooMany, retained: tooMany })
    await start()
    const lists = { missing: keys(1), unverified: keys(1), retained: keys(1) }
    expect(await refreshed()).toEqual(nodeUp({ ...lists, unlisted: 4, unlistedRetained: 2 }))
  })

  it('loses its invalid keys and negative counts', async () => {
    report(B, { missing: ['', '../x', 'A\nB', 'AAAA', keyOf(1)], unlisted: -5, unlistedRetained: -5 })
    await start()
    expect(await refreshed()).toEqual(nodeUp({ missing: keys(1) }))
  })

  it('with an invalid state of the node is unknown', async () => {
    report(B, { node: 'excellent', isFull: true })
    await start()
    expect([await refreshed(), watch.fullPeers()]).toEqual([UNKNOWN, []])
  })
})

describe('the pins that a peer lacked', () => {
  async function restart(): Promise<void> {
    await watch.stop()
    await start()
    await watch.refresh()
  }

  beforeEach(async () => {
    for (const n of [1, 2]) pin(n)
    report(B, { missing: [keyOf(1), keyOf(2)] })
    await start()
    await watch.refresh()
  })

  it('are kept while its IPFS node is down', async () => {
    report(B, noHoldings('down'))
    await watch.refresh()
    expect(watch.lastMissing(B)).toEqual(keys(1, 2))
  })

  it('are kept across a restart while it is down, until it reports again', async () => {
    live = [A]
    await watch.refresh()
    await restart()
    expect(watch.lastMissing(B)).toEqual(keys(1, 2))
    live = [A, B]
    report(B, {})
    await watch.refresh()
    live = [A]
    await restart()
    expect(watch.lastMissing(B)).toEqual(keys())
  })

  it('stay in its last report, whose retained pins are unknown after a restart', async () => {
    live = [A]
    await watch.refresh()
    expect(watch.lastReport(B)).toEqual({ missing: keys(1, 2), retained: keys() })
    await restart()
    expect(watch.lastReport(B)).toEqual({ missing: keys(1, 2), retained: undefined })
  })

  it.each([
    [{ retained: [keyOf(3)], unverified: [keyOf(4)] }, keys(3, 4)],
    [{ unlistedRetained: 1 }, undefined],
    [{ isBehind: true }, undefined]
  ])('come with the pins that it may retain, if it reports %j', async (holdings, retained) => {
    report(B, holdings)
    await watch.refresh()
    expect(watch.lastReport(B)?.retained).toEqual(retained)
  })

  it('are deleted once it is down and has no pins', async () => {
    live = [A]
    await watch.refresh()
    for (const n of [1, 2]) pin(n, A)
    await watch.refresh()
    pin(1)
    await restart()
    expect(watch.lastMissing(B)).toEqual(keys())
  })
})

describe('a Go peer', () => {
  /** @param listed - statuses in its listing, for the pins 0, 1 and so on */
  function goPeer(listed: readonly (readonly [TrackerStatus, string?])[], calls: Partial<HoldingsSource> = {}): void {
    const pins = listed.map(([status, error = ''], n): MemberEntry => {
      return { key: keyOf(n), pin: undefined, peers: [{ info: { status, error } as PinInfo }] }
    })
    sources[B] = {
      holdings: async () => undefined,
      repoStat: async () => ({ repoSize: 100n, storageMax: 1000n }),
      async *list() {
        yield pins
      },
      ...calls
    }
  }

  it('lacks the pins that its listing does not report as pinned', async () => {
    for (let n = 0; n < 7; n++) pin(n)
    const statuses = ['pinned', 'remote', 'pin_queued', 'pinning', 'pin_error', 'unexpectedly_unpinned'] as const
    goPeer([...statuses, 'unpinning' as const].map((status) => [status]))
    await start()
    expect(await refreshed()).toEqual(nodeUp({ missing: keys(2, 3, 4, 5), lag: 1 }))
  })

  it('is asked for each direct pin, since its listing reports all of them as lost', async () => {
    for (const n of [0, 1]) pin(n, B, { mode: 'direct' })
    goPeer([['unexpectedly_unpinned'], ['unexpectedly_unpinned']], {
      status: async (cid) => ({ status: cid.equals(testCid(0)) ? 'pinned' : 'pin_error' }) as PinInfo
    })
    await start()
    expect(await refreshed()).toEqual(nodeUp({ missing: keys(1) }))
  })

  it('is not full if only the error of a pin mentions disk space, and is probed at most once a minute', async () => {
    pin(0)
    goPeer([['pin_error', 'cannot repeat map key "no space left on device"']])
    const putBlocks = jest.fn(async () => {})
    sources[B]!.putBlocks = putBlocks
    await start()
    for (let i = 0; i < 3; i++) await watch.refresh()
    expect([watch.fullPeers(), putBlocks.mock.calls.length]).toEqual([[], 1])
  })

  it('is full for a while after a pin and a test write have failed for lack of disk space', async () => {
    pin(0)
    goPeer([['pin_error', 'write /data/blocks: no space left on device']])
    sources[B]!.putBlocks = () => Promise.reject(new Error('write /data/blocks: no space left on device'))
    await start()
    await watch.refresh()
    goPeer([['remote']])
    await watch.refresh()
    expect(watch.fullPeers()).toEqual([B])
    await jest.advanceTimersByTimeAsync(FULL_TIME)
    await watch.refresh()
    expect(watch.fullPeers()).toEqual([])
  })

  it.each([
    ['holds nothing if its IPFS node is down', 'ERR_RPC_REMOTE', DOWN],
    ['is unknown if it cannot be reached', 'ERR_PEER_UNREACHABLE', UNKNOWN]
  ] as const)('%s', async (_, code, expected) => {
    pin(0)
    goPeer([['pinned']])
    await start()
    expect(await refreshed()).toEqual(nodeUp())
    goPeer([['pinned']], { repoStat: async () => Promise.reject(new ClusterError(code, 'connection refused')) })
    expect(await refreshed()).toEqual(expected)
    expect(watch.nodeDownFor(B) > 0).toBe(expected === DOWN)
  })
})
