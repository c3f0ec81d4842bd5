import { ClusterError, Time, TrackerStatusBits } from '@ipfs-cluster/api'
import type { Pin, PinInfo, StatusFilter, TrackerStatus } from '@ipfs-cluster/api'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { abortable, EventBus, FifoSet, nullLogger } from '@ipfs-cluster/runtime'
import { scratchDatastore } from '@ipfs-cluster/testing/core/datastore'
import {
  collect,
  FakeIpfs,
  FakeState,
  IPFS_ID,
  OTHER_PEER,
  PEER,
  testCid,
  testPin
} from '@ipfs-cluster/testing/core/tracker/fakes'
import { until } from '@ipfs-cluster/testing/until'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { DamageRecord, DamageReports } from '../../src/content/verify/index.ts'
import { CorrectedStatuses } from '../../src/members/corrected-statuses.ts'
import { KuboError } from '../../src/ipfs/index.ts'
import { encodePin, pinKey } from '../../src/state/codec/index.ts'
import { AUDIT_SIZE, DEFAULT_CONCURRENT_PINS, MAX_LISTED_HOLDINGS, MAX_OVERCOMMIT } from '../../src/tracker/defaults.ts'
import { NOT_PINNED_IN_IPFS } from '../../src/tracker/index.ts'
import type { PinTrackerComponents, PinTrackerEvents, PinTrackerInit } from '../../src/tracker/index.ts'
import { infoOf } from '../../src/tracker/listing/status-entry.ts'
import { FULL_QUEUE } from '../../src/tracker/queue/operation.ts'
import { StatelessTracker } from '../../src/tracker/tracker.ts'

const DOWN = 'Post "http://127.0.0.1:5001/api/v0/pin/ls": dial tcp 127.0.0.1:5001: connect: connection refused'
const ELSEWHERE = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER] }
const UNCONFIRMED = '0 of 1 replicas are confirmed'

let state: FakeState
let ipfs: FakeIpfs
let events: EventBus<PinTrackerEvents>
let tracker: StatelessTracker
let checkRelease: jest.Mock<PinTrackerComponents['checkRelease']>

function newTracker(
  init?: PinTrackerInit,
  datastore?: Datastore,
  rebuildLost?: PinTrackerComponents['rebuildLost'],
  share?: PinTrackerComponents['share']
): StatelessTracker {
  const ipfsIdentity = (): { id: string; addresses: string[] } => ({ id: IPFS_ID, addresses: [] })
  return new StatelessTracker(
    {
      ...{ logger: nullLogger, peerId: PEER, peername: 'peer0', state, ipfs, ipfsIdentity, events, checkRelease },
      ...(datastore && { datastore }),
      ...(rebuildLost && { rebuildLost }),
      ...(share && { share })
    },
    init
  )
}

beforeEach(async () => {
  state = new FakeState()
  ipfs = new FakeIpfs()
  events = new EventBus()
  checkRelease = jest.fn(async () => undefined)
  tracker = newTracker()
  await tracker.start()
})

afterEach(async () => {
  await tracker.stop()
})

/** Statuses by the number of the CID. */
async function list(...statuses: TrackerStatus[]): Promise<Record<number, TrackerStatus>> {
  const filter = statuses.reduce((sum, status) => sum + TrackerStatusBits[status], 0)
  return Object.fromEntries((await collect(tracker.statusAll(filter))).map((info) => [numberOf(info), info.status]))
}

function numberOf({ cid }: PinInfo): number {
  return new DataView(cid.bytes.buffer, cid.bytes.byteOffset).getUint32(4)
}

function pin(n: number, fields: Parameters<typeof testPin>[1] = {}): void {
  tracker.track(state.put(testPin(testCid(n), fields)))
}

function unpin(n: number): void {
  state.delete(testCid(n))
  tracker.untrack(testCid(n))
}

async function replaceTracker(init?: PinTrackerInit, datastore?: Datastore): Promise<void> {
  await tracker.stop()
  tracker = newTracker(init, datastore)
  await tracker.start()
}

function isHeld(n: number): boolean {
  return ipfs.held.has(testCid(n).toString())
}

/** Adds a pin that the IPFS node holds already, without an operation. */
function settle(n: number, fields: Partial<Pin> = {}): void {
  state.put(testPin(testCid(n), fields))
  ipfs.held.set(testCid(n).toString(), fields.mode ?? 'recursive')
}

/** Changes a pin as a consensus does: writes the outbox, then calls the hook. */
async function change(n: number, fields: Partial<Pin>, datastore?: Datastore): Promise<void> {
  const before = state.now(testCid(n))
  const after = testPin(testCid(n), fields)
  const writes = tracker.outbox([
    { key: pinKey(after.cid), before: before && encodePin(before), after: encodePin(after) }
  ])
  await datastore?.batch(writes)
  tracker.track(state.put(after))
}

async function retainedBecomes(count: number): Promise<void> {
  await until(`${count} are retained`, () => tracker.operationTotals().retained === count)
}

async function statusBecomes(n: number, status: TrackerStatus): Promise<PinInfo> {
  await until(`${n} is ${status}`, async () => (await tracker.status(testCid(n))).status === status)
  return tracker.status(testCid(n))
}

describe('a pin', () => {
  it('passes through pin_queued and pinning to pinned, with the time of each phase', async () => {
    await tracker.stop()
    tracker = newTracker({ concurrentPins: 1 })
    await tracker.start()
    ipfs.immediate = false
    const timestamp = new Time(Math.floor(Date.now() / 1000) - 60)
    pin(1, { name: 'one', timestamp, metadata: { a: '1' } })
    pin(2)
    const pinning = await statusBecomes(1, 'pinning')
    expect(pinning).toMatchObject({
      name: 'one',
      peer: PEER,
      peername: 'peer0',
      ipfsPeerId: IPFS_ID,
      allocations: [],
      origins: [],
      created: timestamp,
      metadata: { a: '1' },
      attemptCount: 1,
      priorityPin: true,
      error: ''
    })
    expect(pinning.timestamp.seconds).toBeGreaterThan(timestamp.seconds)
    expect(await tracker.status(testCid(2))).toMatchObject({ status: 'pin_queued', attemptCount: 0, priorityPin: true })
    expect(tracker.queueSize()).toBe(1)
    await until('the call has been made', () => ipfs.isWaiting('pin', testCid(1)))
    ipfs.finish('pin', testCid(1))
    expect(await statusBecomes(1, 'pinned')).toMatchObject({
      timestamp,
      created: timestamp,
      attemptCount: 0,
      priorityPin: false
    })
  })

  it('fails with the error of the IPFS node, and stays failed until it is recovered', async () => {
    ipfs.immediate = false
    pin(1)
    await until('the call has been made', () => ipfs.isWaiting('pin', testCid(1)))
    ipfs.finish('pin', testCid(1), new Error('context canceled'))
    expect(await statusBecomes(1, 'pin_error')).toMatchObject({ error: 'context canceled', attemptCount: 1 })
    expect(await list('pin_error')).toEqual({ 1: 'pin_error' })
    expect(await tracker.recover(testCid(1))).toMatchObject({ status: 'pinning', attemptCount: 2, error: '' })
    await until('the call has been made', () => ipfs.isWaiting('pin', testCid(1)))
    ipfs.finish('pin', testCid(1))
    await statusBecomes(1, 'pinned')
  })

  it('is aborted by its unpin', async () => {
    ipfs.immediate = false
    pin(1)
    await until('the call has been made', () => ipfs.isWaiting('pin', testCid(1)))
    unpin(1)
    expect((await tracker.status(testCid(1))).status).toBe('unpin_queued')
    await until('the unpin has been made', () => ipfs.isWaiting('unpin', testCid(1)))
    expect(ipfs.isWaiting('pin', testCid(1))).toBe(false)
    expect((await tracker.status(testCid(1))).status).toBe('unpinning')
    ipfs.finish('unpin', testCid(1))
    expect(await statusBecomes(1, 'unpinned')).toMatchObject({ allocations: null, origins: null, created: Time.ZERO })
  })

  it('that follows its unpin at once ends pinned, even if the IPFS node carries out the unpin late', async () => {
    settle(1)
    const carriedOut = Promise.withResolvers<void>()
    // Like Kubo, which continues an unpin whose request was aborted.
    const unpins = jest.spyOn(ipfs, 'unpin').mockImplementation(async (cid, options = {}) => {
      await abortable(
        carriedOut.promise.then(() => void ipfs.held.delete(cid.toString())),
        options
      )
    })
    unpin(1)
    await until('the unpin is sent', () => unpins.mock.calls.length === 1)
    pin(1)
    pin(2)
    await statusBecomes(2, 'pinned')
    expect((await tracker.status(testCid(1))).status).toBe('pin_queued')
    carriedOut.resolve()
    await until('all operations are done', () => tracker.operationTotals().inProgress === 0)
    expect((await tracker.status(testCid(1))).status).toBe('pinned')
  })

  it('that keeps failing stays pin_error during scheduled retries', async () => {
    await replaceTracker({ recoverInterval: 1 })
    ipfs.immediate = false
    pin(1)
    const heard = new Set<TrackerStatus>()
    events.on('pin:status', ({ status }) => heard.add(status))
    await until('the call has been made', () => ipfs.isWaiting('pin', testCid(1)))
    for (const attemptCount of [2, 3]) {
      ipfs.finish('pin', testCid(1), new Error('no provider'))
      await until('it is retried', () => ipfs.calls.length === attemptCount)
      expect(await tracker.status(testCid(1))).toMatchObject({
        status: 'pin_error',
        error: 'no provider',
        attemptCount
      })
      expect(await list('pin_error')).toEqual({ 1: 'pin_error' })
      expect(tracker.operationTotals()).toEqual({ inProgress: 0, failed: 1, retained: 0 })
    }
    expect([...heard]).toEqual(['pin_error'])
    ipfs.progress(testCid(1), 1)
    expect(await tracker.status(testCid(1))).toMatchObject({ status: 'pinning', error: '' })
  })

  it('uses the options that the pinset has when the call starts', async () => {
    await tracker.stop()
    tracker = newTracker()
    pin(1)
    pin(1, { mode: 'direct' })
    await tracker.start()
    await statusBecomes(1, 'pinned')
    expect(ipfs.held.get(testCid(1).toString())).toBe('direct')
  })

  it('that is allocated to other peers is unpinned here, and remote', async () => {
    ipfs.held.set(testCid(1).toString(), 'recursive')
    const elsewhere = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER] }
    pin(1, elsewhere)
    await until('it is unpinned', () => !ipfs.held.has(testCid(1).toString()))
    expect(await tracker.status(testCid(1))).toMatchObject({ status: 'remote', allocations: [OTHER_PEER] })
    pin(2, { ...elsewhere, allocations: [OTHER_PEER, PEER] })
    await statusBecomes(2, 'pinned')
  })

  it('of a shard that cannot be rebuilt may still come from IPFS nodes elsewhere', async () => {
    await tracker.stop()
    const lost = new ClusterError('ERR_SHARDS_LOST', '3 shards can be read, and 4 are needed')
    tracker = newTracker({}, undefined, async () => Promise.reject(lost))
    await tracker.start()
    ipfs.immediate = false
    pin(1)
    pin(2)
    await until('both are asked for', () => [1, 2].every((n) => ipfs.isWaiting('pin', testCid(n))))
    ipfs.finish('pin', testCid(1))
    ipfs.finish('pin', testCid(2), new Error('no new block for 2 minutes'))
    await statusBecomes(1, 'pinned')
    expect((await statusBecomes(2, 'pin_error')).error).toContain('4 are needed')
  })

  it('that is sharded is never pinned itself', async () => {
    pin(1, { type: 'meta-pin' })
    expect((await tracker.status(testCid(1))).status).toBe('sharded')
    expect(ipfs.calls).toEqual([])
  })
})

describe('status', () => {
  it('is unexpectedly_unpinned when the IPFS node lost the pin', async () => {
    const { timestamp } = state.put(testPin(testCid(1)))
    expect(await tracker.status(testCid(1))).toMatchObject({
      status: 'unexpectedly_unpinned',
      error: NOT_PINNED_IN_IPFS,
      timestamp
    })
  })

  it('is cluster_error while the IPFS node is unavailable', async () => {
    const { timestamp } = state.put(testPin(testCid(1), { name: 'one' }))
    ipfs.down = DOWN
    expect(await tracker.status(testCid(1))).toMatchObject({
      status: 'cluster_error',
      error: DOWN,
      name: 'one',
      timestamp
    })
    expect((await tracker.status(testCid(2))).status).toBe('unpinned')
  })

  it('of a failed pin is its own error even while the IPFS node is unavailable', async () => {
    ipfs.down = DOWN
    pin(1)
    expect(await statusBecomes(1, 'pin_error')).toMatchObject({ error: DOWN, attemptCount: 1, priorityPin: true })
  })

  it('of a failed unpin is its error, although the pin has left the pinset', async () => {
    ipfs.down = DOWN
    unpin(1)
    expect(await statusBecomes(1, 'unpin_error')).toMatchObject({ error: DOWN, allocations: [], origins: null })
    ipfs.down = undefined
    await tracker.recover(testCid(1))
    await statusBecomes(1, 'unpinned')
    expect(ipfs.calls.filter((call) => call.startsWith('unpin'))).toHaveLength(2)
  })
})

describe('statusAll', () => {
  beforeEach(async () => {
    const remote = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER] }
    state.put(testPin(testCid(1)))
    state.put(testPin(testCid(2), { mode: 'direct' }))
    state.put(testPin(testCid(3)))
    state.put(testPin(testCid(4), remote))
    state.put(testPin(testCid(5), { type: 'meta-pin' }))
    ipfs.held.set(testCid(1).toString(), 'recursive').set(testCid(2).toString(), 'direct')
    ipfs.immediate = false
    pin(6)
    pin(7)
    unpin(8)
    unpin(9)
    await until('calls wait', () => ipfs.isWaiting('pin', testCid(6)) && ipfs.isWaiting('pin', testCid(7)))
    ipfs.finish('pin', testCid(7), new Error('nobody has it'))
    await until('call waits', () => ipfs.isWaiting('unpin', testCid(8)))
    ipfs.finish('unpin', testCid(8), new Error('disallowed'))
    await until('call waits', () => ipfs.isWaiting('unpin', testCid(9)))
  })

  const ALL = {
    1: 'pinned',
    2: 'pinned',
    3: 'unexpectedly_unpinned',
    4: 'remote',
    5: 'sharded',
    6: 'pinning',
    7: 'pin_error',
    8: 'unpin_error'
  } as const

  it('lists the pinset and the unpins that failed', async () => {
    expect(await list()).toEqual(ALL)
    expect(ipfs.calls).toEqual(expect.arrayContaining(['pins recursive', 'pins direct']))
  })

  it('is sorted by key, including CIDs that are not in the pinset', async () => {
    for (const n of [0x20000000, 0x40000000, 0x80000000]) state.put(testPin(testCid(n)))
    const keys = (await collect(tracker.statusAll(0))).map(({ cid }) => pinKey(cid))
    expect(keys.slice(0, -1)).toContain(pinKey(testCid(8)))
    expect(keys).toEqual([...keys].sort())
  })

  it.each<[TrackerStatus[], Record<number, TrackerStatus>]>([
    [['pinned'], { 1: 'pinned', 2: 'pinned' }],
    [['unexpectedly_unpinned'], { 3: 'unexpectedly_unpinned' }],
    [['remote', 'sharded'], { 4: 'remote', 5: 'sharded' }],
    [['pinning', 'unpinning'], { 6: 'pinning', 9: 'unpinning' }],
    [['pin_error', 'unpin_error'], { 7: 'pin_error', 8: 'unpin_error' }],
    [['pinned', 'unpinning'], { 1: 'pinned', 2: 'pinned', 9: 'unpinning' }],
    [['pin_queued', 'unpin_queued', 'cluster_error'], {}]
  ])('lists %j only', async (filter, expected) => {
    expect(await list(...filter)).toEqual(expected)
  })

  it('lists the same operations among many settled pins', async () => {
    for (let n = 100; n < 200; n++) state.put(testPin(testCid(n), { type: 'meta-pin' }))
    expect(await list('pinning', 'unpinning', 'pin_error')).toEqual({ 6: 'pinning', 7: 'pin_error', 9: 'unpinning' })
    expect(await list('unpin_error')).toEqual({ 8: 'unpin_error' })
  })

  it('has a brief form that reads no pins', async () => {
    const { pin_queued, pinning, pin_error, unpin_error } = TrackerStatusBits
    const filter = pin_queued | pinning | pin_error | unpin_error
    // With one slot, no call starts, and reads its pin, merely because earlier ones have stalled.
    await tracker.stop()
    tracker = newTracker({ concurrentPins: 1 })
    await tracker.start()
    pin(7)
    unpin(8)
    await until('calls wait', () => ipfs.isWaiting('pin', testCid(7)) && ipfs.isWaiting('unpin', testCid(8)))
    ipfs.finish('pin', testCid(7), new Error('nobody has it'))
    ipfs.finish('unpin', testCid(8), new Error('disallowed'))
    pin(6)
    for (let n = 100; n < 350; n++) pin(n)
    await until('one of them is being pinned', () => ipfs.isWaiting('pin', testCid(6)))
    await statusBecomes(8, 'unpin_error')
    const full = await list('pin_queued', 'pinning', 'pin_error', 'unpin_error')
    const get = jest.spyOn(state, 'get')
    const pins = (await collect(tracker.list(filter, { brief: true }))).flat()
    expect(get).not.toHaveBeenCalled()
    const infos = pins.map(infoOf)
    expect(pins.map(({ key }) => key)).toEqual(infos.map(({ cid }) => pinKey(cid)))
    expect(Object.fromEntries(infos.map((info) => [numberOf(info), info.status]))).toEqual(full)
    expect(Object.keys(full).length).toBeGreaterThan(250)
  })

  it('queries the IPFS node only if the result depends on it', async () => {
    ipfs.down = DOWN
    expect(await list('remote', 'pin_error')).toEqual({ 4: 'remote', 7: 'pin_error' })
    for (const filter of [[], ['pinned'], ['cluster_error']] satisfies TrackerStatus[][]) {
      await expect(list(...filter)).rejects.toThrow(`could not get pinset from IPFS: ${DOWN}`)
    }
  })
})

it('a pin that is made while the IPFS node lists its pins is not reported as missing', async () => {
  ipfs.immediate = false
  pin(1)
  await until('the call has been made', () => ipfs.isWaiting('pin', testCid(1)))
  const listed = (kinds: Parameters<FakeIpfs['pins']>[0]): ReturnType<FakeIpfs['pins']> =>
    FakeIpfs.prototype.pins.call(ipfs, kinds)
  // The node lists the pin before the pin call has returned.
  ipfs.pins = async function* (kinds) {
    yield* listed(kinds)
    ipfs.finish('pin', testCid(1))
    await until('the pin is done', () => ipfs.held.size === 1 && !ipfs.isWaiting('pin', testCid(1)))
  }
  expect(await list()).toEqual({ 1: 'pinned' })
})

describe('recover', () => {
  it('pins what is missing after a crash', async () => {
    for (const n of [1, 2, 3]) state.put(testPin(testCid(n)))
    ipfs.held.set(testCid(2).toString(), 'recursive')
    const recovered = await collect(tracker.recoverAll())
    expect(recovered.map(numberOf)).toEqual([1, 3])
    for (const n of [1, 2, 3]) await statusBecomes(n, 'pinned')
    expect(await collect(tracker.recoverAll())).toEqual([])
  })

  it('reports missing pins as queued until the recover after the start has reached them', async () => {
    await tracker.stop()
    tracker = newTracker({ recoversAtStart: true })
    await tracker.start()
    ipfs.immediate = false
    for (const n of [1, 2]) state.put(testPin(testCid(n)))
    const statuses = async (filter: number): Promise<string[]> =>
      (await collect(tracker.statusAll(filter))).map(({ status, error }) => status + error)
    expect(await tracker.status(testCid(1))).toMatchObject({ status: 'pin_queued', error: '' })
    expect(await statuses(0)).toEqual(['pin_queued', 'pin_queued'])
    expect(await statuses(TrackerStatusBits.pin_queued)).toEqual(['pin_queued', 'pin_queued'])
    expect(await statuses(TrackerStatusBits.unexpectedly_unpinned)).toEqual([])
    expect((await tracker.counts()).statuses).toEqual({ pin_queued: 2 })
    expect((await tracker.recover(testCid(1))).status).toBe('pinning')
    await collect(tracker.recoverAll({ isAutomatic: true }))
    for (const n of [1, 2]) ipfs.finish('pin', testCid(n))
    await statusBecomes(2, 'pinned')
    ipfs.held.clear()
    expect(await statuses(TrackerStatusBits.unexpectedly_unpinned)).toHaveLength(2)
  })

  it('lists queued pins after startup even if the IPFS node does not report missing pins', async () => {
    await tracker.stop()
    tracker = newTracker({ recoversAtStart: true })
    await tracker.start()
    ipfs.immediate = false
    pin(1)
    await statusBecomes(1, 'pinning')
    state.put(testPin(testCid(2)))
    ipfs.down = DOWN
    expect(await list('pin_queued', 'pinning')).toEqual({ 1: 'pinning' })
    expect(await list('unpin_queued', 'pin_error')).toEqual({})
    await expect(list('pinned')).rejects.toThrow(DOWN)
    ipfs.calls.length = 0
    const known = await collect(tracker.list(TrackerStatusBits.pinning, { withoutIpfs: true }))
    expect(known.flat().map((each) => each.key)).toEqual([pinKey(testCid(1))])
    expect(ipfs.calls).toEqual([])
  })

  it('decodes none of the missing pins before it reads them', async () => {
    for (const n of [1, 2, 3]) state.put(testPin(testCid(n)))
    const parse = jest.spyOn(JSON, 'parse')
    try {
      expect(await collect(tracker.recoverAll())).toHaveLength(3)
      expect(parse).not.toHaveBeenCalled()
    } finally {
      parse.mockRestore()
    }
  })

  it('reports the queue position of each pin in constant time', async () => {
    await tracker.stop()
    tracker = newTracker({ concurrentPins: 1 })
    await tracker.start()
    ipfs.immediate = false
    for (const n of [1, 2, 3, 4]) state.put(testPin(testCid(n)))
    const walks = jest.spyOn(FifoSet.prototype, Symbol.iterator)
    const recovered = await collect(tracker.recoverAll())
    const details = await Promise.all(recovered.map(async ({ cid }) => (await tracker.status(cid)).detail))
    expect(details.map((detail) => detail?.queuePlace).sort()).toEqual([0, 1, 2, 3])
    expect(details.map((detail) => detail?.queueLength).sort()).toEqual([0, 3, 3, 3])
    expect(walks).not.toHaveBeenCalled()
    walks.mockRestore()
  })

  it('leaves direct pins alone', async () => {
    state.put(testPin(testCid(1), { mode: 'direct' }))
    ipfs.held.set(testCid(1).toString(), 'direct')
    expect(await collect(tracker.recoverAll())).toEqual([])
  })

  it('retries failed pins, unpins and remote pins at once', async () => {
    ipfs.immediate = false
    pin(1)
    unpin(2)
    ipfs.held.set(testCid(3).toString(), 'recursive')
    pin(3, { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER] })
    for (const [name, n] of [
      ['pin', 1],
      ['unpin', 2],
      ['unpin', 3]
    ] as const) {
      await until('the call has been made', () => ipfs.isWaiting(name, testCid(n)))
      ipfs.finish(name, testCid(n), new Error('no'))
    }
    await until(
      'all have failed',
      async () => (await tracker.status(testCid(3))).error !== '' || ipfs.calls.length === 3
    )
    await statusBecomes(2, 'unpin_error')
    expect(await collect(tracker.recoverAll({ isAutomatic: true }))).toEqual([])
    expect((await collect(tracker.recoverAll())).map(numberOf)).toEqual([1, 2])
    await until('they are tried again', () => ipfs.isWaiting('pin', testCid(1)) && ipfs.isWaiting('unpin', testCid(2)))
    ipfs.finish('unpin', testCid(2))
    await until('all have been tried again', () => ipfs.calls.filter((call) => /^(un)?pin /.test(call)).length === 6)
  })

  it('returns the current status if there is nothing to recover', async () => {
    expect((await tracker.recover(testCid(1))).status).toBe('unpinned')
    expect(ipfs.calls).toEqual([])
  })

  it('fails when the queue is full', async () => {
    await tracker.stop()
    tracker = newTracker({ concurrentPins: 1, maxPinQueueSize: 1 })
    await tracker.start()
    ipfs.immediate = false
    for (const n of [1, 2, 3]) pin(n)
    expect(await tracker.status(testCid(3))).toMatchObject({ status: 'pin_error', error: FULL_QUEUE, attemptCount: 0 })
    await expect(tracker.recover(testCid(3))).rejects.toThrow(FULL_QUEUE)
    await expect(collect(tracker.recoverAll())).rejects.toThrow(`RecoverAll error: ${FULL_QUEUE}`)
  })
})

describe('a pin that does not fit in the queue', () => {
  const COUNT = 60
  const CIDS = Array.from({ length: COUNT }, (_, n) => testCid(n))

  beforeEach(async () => {
    await tracker.stop()
    tracker = newTracker({ concurrentPins: 1, maxPinQueueSize: 10 })
    await tracker.start()
  })

  /** Finishes calls as they arrive, however few run concurrently. */
  async function allBecomePinned(count: number = COUNT): Promise<void> {
    while (ipfs.held.size < count) {
      const waiting = (): typeof CIDS => CIDS.filter((cid) => ipfs.isWaiting('pin', cid))
      await until('the next call is made', () => waiting().length > 0 || ipfs.held.size >= count)
      for (const cid of waiting()) ipfs.finish('pin', cid)
    }
    expect(ipfs.held.size).toBe(count)
  }

  it('is pinned when there is capacity, after a single listing of the pins in the IPFS node', async () => {
    ipfs.immediate = false
    const listed = jest.spyOn(state, 'listStored')
    for (let n = 0; n < COUNT; n++) pin(n)
    await allBecomePinned()
    expect(ipfs.calls.filter((call) => call.startsWith('pin '))).toHaveLength(COUNT)
    expect(ipfs.calls.filter((call) => call.startsWith('pins'))).toEqual(['pins recursive,direct'])
    const starts = listed.mock.calls.map(([options]) => options?.after ?? '')
    expect(starts.length).toBeGreaterThan(2)
    expect(starts).toEqual([...new Set(starts)].sort())
  })

  it('is pinned even if a recover stopped at it', async () => {
    ipfs.immediate = false
    for (let n = 0; n < COUNT; n++) state.put(testPin(testCid(n)))
    await expect(collect(tracker.recoverAll({ isAutomatic: true }))).rejects.toThrow(FULL_QUEUE)
    await allBecomePinned()
  })

  it('is skipped if it no longer has to be pinned', async () => {
    ipfs.immediate = false
    for (let n = 0; n < COUNT; n++) pin(n)
    for (let n = 20; n < 40; n++) {
      state.put(testPin(testCid(n), { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER] }))
    }
    for (let n = 40; n < COUNT; n++) state.delete(testCid(n))
    await allBecomePinned(20)
    await until('the queue is empty', () => tracker.queueSize() === 0)
    expect([...ipfs.held.keys()].sort()).toEqual(Array.from({ length: 20 }, (_, n) => testCid(n).toString()).sort())
  })

  it('waits for a tracker that is stopped and started', async () => {
    ipfs.immediate = false
    for (let n = 0; n < COUNT; n++) pin(n)
    await tracker.stop()
    await tracker.start()
    await allBecomePinned()
  })
})

describe('the tracker', () => {
  it('emits an event for every change', async () => {
    const heard: string[] = []
    events.on('pin:status', ({ cid, status, attemptCount }) =>
      heard.push(`${cid.equals(testCid(1))} ${status} ${attemptCount}`)
    )
    pin(1)
    await statusBecomes(1, 'pinned')
    expect(heard).toEqual(['true pin_queued 0', 'true pinning 1', 'true pinned 1'])
  })

  it('aborts its calls when it stops, and starts no others', async () => {
    ipfs.immediate = false
    pin(1)
    await until('the call has been made', () => ipfs.isWaiting('pin', testCid(1)))
    await tracker.stop()
    expect(ipfs.isWaiting('pin', testCid(1))).toBe(false)
    pin(2)
    expect(ipfs.calls).toEqual([`pin ${testCid(1).toString()}`])
    await tracker.stop()
  })
})

describe('while the IPFS node is down', () => {
  it('queued operations show the reason without a call for each, and continue when the node is back', async () => {
    ipfs.down = DOWN
    for (let n = 0; n < 500; n++) pin(n)
    await statusBecomes(499, 'pin_error')
    await statusBecomes(0, 'pin_error')
    expect(await tracker.status(testCid(499))).toMatchObject({ error: DOWN })
    // The calls of all slots, and those started before the node is known to be offline.
    expect(ipfs.calls.length).toBeLessThanOrEqual(MAX_OVERCOMMIT * DEFAULT_CONCURRENT_PINS)
    expect((await tracker.counts()).statuses).toEqual({ pin_error: 500 })
    expect(await tracker.explain(testCid(499))).toMatchObject({
      reason: expect.stringContaining('has been unavailable since')
    })
    ipfs.down = undefined
    await until('all are pinned', () => ipfs.held.size === 500)
    await statusBecomes(499, 'pinned')
  })

  it('treats an unexpected cancellation by the node as a shutdown', async () => {
    ipfs.immediate = false
    pin(1)
    await until('the call has been made', () => ipfs.isWaiting('pin', testCid(1)))
    jest.spyOn(ipfs, 'pinStatus').mockRejectedValueOnce(new ClusterError('ERR_IPFS_UNAVAILABLE', 'connection refused'))
    ipfs.finish('pin', testCid(1), new KuboError('pin/add?arg=x', 200, 'context canceled'))
    await until('it is tried again', () => ipfs.calls.filter((call) => call.startsWith('pin ')).length === 2)
  })

  it('fails only the pin if its error mentions a cancellation, but the node responds', async () => {
    ipfs.immediate = false
    const ready = jest.spyOn(ipfs, 'ready')
    pin(1)
    await until('the call has been made', () => ipfs.isWaiting('pin', testCid(1)))
    ipfs.finish('pin', testCid(1), new KuboError('pin/add?arg=x', 200, 'unknown type: context canceled'))
    await statusBecomes(1, 'pin_error')
    expect(ready).not.toHaveBeenCalled()
  })
})

describe('explain', () => {
  it('reports progress, queue position, failure and next retry', async () => {
    await tracker.stop()
    tracker = newTracker({ concurrentPins: 1 })
    await tracker.start()
    ipfs.immediate = false
    for (const n of [1, 2, 3]) pin(n)
    await until('the call has been made', () => ipfs.isWaiting('pin', testCid(1)))
    expect(await tracker.explain(testCid(1))).toMatchObject({ reason: expect.stringContaining('no block received') })
    ipfs.progress(testCid(1), 7)
    expect(await tracker.explain(testCid(1))).toMatchObject({
      reason: expect.stringContaining('fetched 7 blocks'),
      blocks: 7
    })
    expect(await tracker.explain(testCid(3))).toMatchObject({
      queuePlace: 2,
      queueLength: 2,
      reason: 'at position 2 of 2 in the queue'
    })
    ipfs.finish('pin', testCid(1), new Error('no space left on device'))
    await statusBecomes(1, 'pin_error')
    const failed = await tracker.explain(testCid(1))
    expect(failed).toMatchObject({ lastError: 'no space left on device', blocks: 7 })
    const wait = failed.nextTry.toMilliseconds() - Date.now()
    expect(wait).toBeGreaterThan(10_000)
    expect(wait).toBeLessThan(30_001)
    expect((await tracker.status(testCid(1))).detail).toMatchObject({ lastError: 'no space left on device' })
  })

  it('explains settled pins', async () => {
    state.put(testPin(testCid(1)))
    expect((await tracker.explain(testCid(1))).reason).toContain('is missing from the IPFS node')
    ipfs.held.set(testCid(1).toString(), 'recursive')
    expect((await tracker.explain(testCid(1))).reason).toBe('the content is pinned on the IPFS node of this peer')
    expect((await tracker.explain(testCid(2))).reason).toBe('the CID is not in the pinset')
    expect((await tracker.status(testCid(1))).detail).toBeUndefined()
  })
})

describe('counts', () => {
  it('match a listing, without querying the IPFS node again', async () => {
    const remote = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER] }
    for (const n of [1, 2, 3]) state.put(testPin(testCid(n)))
    state.put(testPin(testCid(4), remote))
    state.put(testPin(testCid(5), { type: 'meta-pin' }))
    ipfs.held.set(testCid(1).toString(), 'recursive')
    const { statuses, comparedAt } = await tracker.counts()
    expect(statuses).toEqual({ pinned: 1, unexpectedly_unpinned: 2, remote: 1, sharded: 1 })
    expect(comparedAt.isZero).toBe(false)
    ipfs.immediate = false
    pin(6)
    await collect(tracker.recoverAll())
    const asked = ipfs.calls.length
    expect((await tracker.counts()).statuses).toEqual({ pinned: 1, pinning: 3, remote: 1, sharded: 1 })
    expect(ipfs.calls).toHaveLength(asked)
  })

  it.each([
    ['of another peer', ELSEWHERE],
    ['that is sharded', { type: 'meta-pin' }]
  ] as const)('do not report a new pin %s as pinned before the next comparison', async (_, options) => {
    state.put(testPin(testCid(1)))
    ipfs.held.set(testCid(1).toString(), 'recursive')
    expect((await tracker.counts()).statuses).toEqual({ pinned: 1 })
    const added = testPin(testCid(2), options)
    // The second change is an update, which must not count again.
    for (const before of [undefined, encodePin(added)]) {
      tracker.outbox([{ key: pinKey(added.cid), before, after: encodePin(added) }])
      tracker.track(state.put(added))
      expect((await tracker.counts()).statuses.pinned).toBe(1)
    }
  })

  it('include a new sharded pin only once on a volunteer', async () => {
    const added = testPin(testCid(2), { type: 'meta-pin' })
    const exclusion = (cid: string): string | undefined =>
      cid === added.cid.toString() ? 'not in the share' : undefined
    await tracker.stop()
    tracker = newTracker({}, undefined, undefined, { isGrowing: false, exclusion, release: async () => true })
    await tracker.start()
    state.put(testPin(testCid(1)))
    ipfs.held.set(testCid(1).toString(), 'recursive')
    expect((await tracker.counts()).statuses).toEqual({ pinned: 1 })
    tracker.outbox([{ key: pinKey(added.cid), before: undefined, after: encodePin(added) }])
    tracker.track(state.put(added))
    expect((await tracker.counts()).statuses).toEqual({ pinned: 1, remote: 1 })
  })

  it('include pins that were reallocated from other peers', async () => {
    const remote = testPin(testCid(1), { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER] })
    const ours = { ...remote, allocations: [PEER] }
    state.put(remote)
    expect((await tracker.counts()).statuses).toEqual({ remote: 1 })
    tracker.outbox([{ key: pinKey(remote.cid), before: encodePin(remote), after: encodePin(ours) }])
    tracker.track(state.put(ours))
    await statusBecomes(1, 'pinned')
    const later = Time.now().seconds + 60
    const clock = jest.spyOn(Time, 'now').mockImplementation(() => new Time(later))
    expect((await tracker.counts()).statuses).toEqual({ pinned: 1 })
    clock.mockRestore()
  })

  it('do not report pins as pinned while the IPFS node is unavailable', async () => {
    state.put(testPin(testCid(1)))
    ipfs.down = DOWN
    expect(await tracker.counts()).toMatchObject({ statuses: { cluster_error: 1 }, comparedAt: Time.ZERO })
  })
})

describe('over a restart', () => {
  const datastore = memoryDatastore()
  beforeAll(async () => datastore.open())
  afterAll(async () => datastore.close())
  const restart = async (init: PinTrackerInit = {}): Promise<void> => {
    await tracker.stop()
    tracker = newTracker(init, datastore)
    await tracker.start()
  }

  /** Like a consensus. */
  const remove = async (n: number): Promise<void> => {
    const cid = testCid(n)
    await datastore.batch(tracker.outbox([{ key: pinKey(cid), before: encodePin(testPin(cid)), after: undefined }]))
    unpin(n)
  }

  it('unpins are carried out, and shown until they are', async () => {
    await restart()
    ipfs.immediate = false
    for (const n of [1, 2]) {
      ipfs.held.set(testCid(n).toString(), 'recursive')
      await remove(n)
    }
    await restart()
    expect(await list('unpinning', 'unpin_queued')).toEqual({ 1: 'unpinning', 2: 'unpin_queued' })
    await until('the call has been made', () => ipfs.isWaiting('unpin', testCid(1)))
    ipfs.finish('unpin', testCid(1), new Error('disallowed'))
    await statusBecomes(1, 'unpin_error')
    await restart()
    expect(await list('unpinning', 'unpin_error')).toEqual({ 1: 'unpin_error', 2: 'unpinning' })
    ipfs.immediate = true
    await restart()
    await tracker.recover(testCid(1))
    await until('both are unpinned', () => ipfs.held.size === 0)
  })

  it('unpins that found the queue full are requeued by a recover', async () => {
    await restart({ maxPinQueueSize: 3 })
    ipfs.immediate = false
    for (let n = 1; n <= 12; n++) {
      ipfs.held.set(testCid(n).toString(), 'recursive')
      await remove(n)
    }
    expect(Object.keys(await list('unpinning', 'unpin_queued', 'unpin_error'))).toHaveLength(7)
    ipfs.immediate = true
    ipfs.finish('unpin', testCid(1))
    await until('all are unpinned', async () => {
      // Unpins that do not fit into the queue stay for the next recoverAll().
      await collect(tracker.recoverAll()).catch(() => {})
      return ipfs.held.size === 0
    })
  })

  it('failed operations keep their error and number of attempts', async () => {
    await restart()
    ipfs.immediate = false
    for (const n of [1, 2, 3]) pin(n)
    for (const n of [1, 2, 3]) {
      await until('the call has been made', () => ipfs.isWaiting('pin', testCid(n)))
      ipfs.finish('pin', testCid(n), new Error(`nobody has ${n}`))
      await statusBecomes(n, 'pin_error')
    }
    await tracker.recover(testCid(2))
    await until('the call has been made', () => ipfs.isWaiting('pin', testCid(2)))
    ipfs.finish('pin', testCid(2))
    await statusBecomes(2, 'pinned')
    await restart()
    expect(await tracker.status(testCid(1))).toMatchObject({
      status: 'pin_error',
      error: 'nobody has 1',
      attemptCount: 1
    })
    expect(await tracker.status(testCid(2))).toMatchObject({ status: 'pinned' })
    // Unpinned by another program while this one was stopped.
    await tracker.stop()
    state.delete(testCid(3))
    await restart()
    expect(await tracker.status(testCid(3))).toMatchObject({ status: 'unpinned' })
    await tracker.recover(testCid(1))
    expect(await tracker.status(testCid(1))).toMatchObject({ status: 'pinning', attemptCount: 2 })
    await until('the call has been made', () => ipfs.isWaiting('pin', testCid(1)))
    ipfs.finish('pin', testCid(1))
    await statusBecomes(1, 'pinned')
    await tracker.holdings()
    await tracker.stop()
    expect((await Array.fromAsync(datastore.keys({ prefix: '/ts/' }))).flat()).toEqual([])
  })

  it('unreadable records are skipped', async () => {
    const key = `/ts/status/${pinKey(testCid(1))}`
    for (const value of [
      '',
      '{',
      'null',
      '{"kind":"pin"}',
      '{"kind":"x","attempts":1,"error":"","since":"","retryAt":0}'
    ]) {
      await datastore.put(key, Buffer.from(value))
      await restart()
      expect((await tracker.status(testCid(1))).status).toBe('unpinned')
    }
  })
})

describe('content that is reallocated to other peers', () => {
  const datastore = memoryDatastore()
  beforeAll(async () => datastore.open())
  afterAll(async () => datastore.close())
  beforeEach(async () => {
    await datastore.deleteRange({ prefix: '/' })
    await replaceTracker({}, datastore)
    checkRelease.mockResolvedValue(UNCONFIRMED)
  })

  async function retain(...numbers: number[]): Promise<void> {
    for (const n of numbers) {
      settle(n)
      await change(n, ELSEWHERE, datastore)
    }
    await retainedBecomes(numbers.length)
  }

  async function records(): Promise<string[]> {
    await tracker.stop()
    return (await Array.fromAsync(datastore.keys({ prefix: '/' }))).flat()
  }

  it('is retained until the replicas are confirmed', async () => {
    await replaceTracker({ recoverInterval: 1 }, datastore)
    await retain(1)
    await until('it is rechecked', () => checkRelease.mock.calls.length >= 2)
    expect(ipfs.calls).toEqual([])
    const [first, second] = checkRelease.mock.calls.map(([, { retainedFor }]) => retainedFor)
    expect(first).toBe(0)
    expect(second).toBeGreaterThan(0)
    checkRelease.mockResolvedValue(undefined)
    await retainedBecomes(0)
    expect(isHeld(1)).toBe(false)
    expect(await records()).toEqual([])
  })

  it('has the status remote without an error, and an explanation', async () => {
    await retain(1)
    expect(await tracker.status(testCid(1))).toMatchObject({ status: 'remote', error: '' })
    expect(await list()).toEqual({ 1: 'remote' })
    expect(await list('pin_error', 'unpin_error', 'unpin_queued')).toEqual({})
    expect((await tracker.counts()).statuses).toEqual({ remote: 1 })
    expect(tracker.operationTotals()).toEqual({ inProgress: 0, failed: 0, retained: 1 })
    expect(await tracker.explain(testCid(1))).toMatchObject({
      reason: `retained until the allocated peers have confirmed their replicas: ${UNCONFIRMED}`,
      lastError: ''
    })
  })

  it('is kept if the check fails', async () => {
    checkRelease.mockRejectedValue(new Error('no route'))
    settle(1)
    await change(1, ELSEWHERE, datastore)
    await until('it has failed', async () => (await tracker.status(testCid(1))).error === 'no route')
    expect(isHeld(1)).toBe(true)
  })

  it('needs no confirmation if the IPFS node does not hold it', async () => {
    const lookups = jest.spyOn(ipfs, 'pinStatus')
    pin(1, ELSEWHERE)
    await until('it is done', async () => (await tracker.status(testCid(1))).detail === undefined)
    expect(lookups).toHaveBeenCalledTimes(1)
    expect(checkRelease).not.toHaveBeenCalled()
    expect(ipfs.calls).toEqual([])
  })

  it.each([
    ['with', true],
    ['without', false]
  ])('stays retained across restarts, %s a record from the consensus', async (_, hasRecord) => {
    settle(1)
    if (hasRecord) await change(1, ELSEWHERE, datastore)
    else pin(1, ELSEWHERE)
    for (let restarts = 0; restarts < 2; restarts++) {
      await retainedBecomes(1)
      await replaceTracker({}, datastore)
    }
    await retainedBecomes(1)
    expect(isHeld(1)).toBe(true)
    checkRelease.mockResolvedValue(undefined)
    await replaceTracker({}, datastore)
    await statusBecomes(1, 'remote')
    await until('it is released', async () => !isHeld(1) && (await tracker.status(testCid(1))).detail === undefined)
    expect(await records()).toEqual([])
  })

  it('is unpinned at once by a user, while all checks hang', async () => {
    checkRelease.mockImplementation((_, options) => abortable(new Promise<never>(() => {}), options))
    for (let n = 0; n < 30; n++) settle(n)
    for (let n = 1; n < 30; n++) await change(n, ELSEWHERE, datastore)
    await until('checks are running', () => checkRelease.mock.calls.length > 1)
    for (const n of [0, 1, 29]) unpin(n)
    await until('they are unpinned', () => ![0, 1, 29].some(isHeld))
    expect(ipfs.held.size).toBe(27)
  })

  it('is not unpinned by a late confirmation after it was allocated here again', async () => {
    const confirmed = Promise.withResolvers<undefined>()
    checkRelease.mockReturnValue(confirmed.promise)
    settle(1)
    await change(1, ELSEWHERE, datastore)
    await until('the check is running', () => checkRelease.mock.calls.length === 1)
    await change(1, {}, datastore)
    confirmed.resolve(undefined)
    await statusBecomes(1, 'pinned')
    expect(ipfs.calls).toEqual([`pin ${testCid(1).toString()}`])
    expect(await records()).toEqual([])
  })

  it('is released by force, one pin or all', async () => {
    await retain(1, 2, 3)
    settle(4)
    expect([tracker.release(testCid(4)), tracker.release(testCid(1))]).toEqual([0, 1])
    await statusBecomes(1, 'remote')
    expect([1, 2, 3].map(isHeld)).toEqual([false, true, true])
    expect(tracker.release(undefined)).toBe(2)
    await until('all are released', () => tracker.operationTotals().inProgress === 0)
    expect([...ipfs.held.keys()]).toEqual([testCid(4).toString()])
    expect(await list()).toEqual({ 1: 'remote', 2: 'remote', 3: 'remote', 4: 'pinned' })
    expect(await records()).toEqual([])
  })

  it('is rechecked, and not released, by a recover', async () => {
    await retain(1)
    checkRelease.mockResolvedValue('still unconfirmed')
    expect(await collect(tracker.recoverAll())).toEqual([])
    await until(async () => (await tracker.explain(testCid(1))).reason.endsWith('still unconfirmed'))
    expect(isHeld(1)).toBe(true)
    checkRelease.mockResolvedValue(undefined)
    expect((await tracker.recover(testCid(1))).status).toBe('remote')
    await until('it is released', () => !isHeld(1))
  })

  it.each<[string, Partial<Pin>, Partial<Pin>, boolean]>([
    ['a direct pin', { mode: 'direct' }, { mode: 'direct' }, true],
    ['a direct pin that became recursive, and is no replica of that', { mode: 'direct' }, {}, false],
    ['a recursive pin that became direct', {}, { mode: 'direct' }, true],
    ['a pin that was converted to shards', {}, { type: 'meta-pin', mode: 'direct' }, true]
  ])('is retained and released if it is %s', async (_, before, after, isReplica) => {
    // Like Kubo, which is asked for one type of pin.
    jest.spyOn(ipfs, 'pinStatus').mockImplementation(async ({ cid, maxDepth }) => {
      const type = maxDepth === 0 ? 'direct' : 'recursive'
      return ipfs.held.get(cid.toString()) === type ? type : 'unpinned'
    })
    settle(1, before)
    await change(1, { ...ELSEWHERE, ...after }, datastore)
    await retainedBecomes(1)
    expect((await tracker.holdings()).retained).toEqual(isReplica ? [pinKey(testCid(1))] : [])
    checkRelease.mockResolvedValue(undefined)
    await replaceTracker({}, datastore)
    await until('it is released', () => !isHeld(1))
  })
})

describe('a change of the pinset', () => {
  const datastore = memoryDatastore()
  beforeAll(async () => datastore.open())
  afterAll(async () => datastore.close())
  afterEach(() => void jest.restoreAllMocks())

  it('is synced to disk before any pin, unpin or release, with one write for many', async () => {
    await replaceTracker({}, datastore)
    const synced = Promise.withResolvers<void>()
    const batches = jest.spyOn(datastore, 'batch').mockReturnValue(synced.promise)
    for (const n of [2, 3]) settle(n)
    pin(1)
    unpin(2)
    pin(3, ELSEWHERE)
    await until('the release is confirmed', () => checkRelease.mock.calls.length === 1)
    await new Promise(setImmediate)
    expect(ipfs.calls).toEqual([])
    const syncs = (): number => batches.mock.calls.filter(([, options]) => options?.sync === true).length
    expect(syncs()).toBeGreaterThan(0)
    synced.resolve()
    await until('all are done', () => isHeld(1) && !isHeld(2) && !isHeld(3))
    batches.mockClear()
    for (let n = 100; n < 300; n++) pin(n)
    await until('all are pinned', () => ipfs.held.size === 201)
    expect(syncs()).toBeLessThanOrEqual(DEFAULT_CONCURRENT_PINS + 1)
  })

  it('is carried out if the sync fails, so that unpins can free a full disk', async () => {
    await replaceTracker({}, datastore)
    jest.spyOn(datastore, 'batch').mockRejectedValue(new Error('no space left on device'))
    settle(1)
    unpin(1)
    await until('it is unpinned', () => !isHeld(1))
  })
})

describe('a listing of selected pins', () => {
  async function list(count: number): Promise<TrackerStatus[]> {
    const keys = Array.from({ length: count }, (_, n) => pinKey(testCid(n))).sort()
    ipfs.calls.length = 0
    const entries = (await collect(tracker.list(0, { keys }))).flat()
    return entries.map((entry) => infoOf(entry).status).sort()
  }

  beforeEach(() => {
    for (let n = 0; n < 400; n++) settle(n)
    ipfs.held.delete(testCid(0).toString())
  })

  it('looks up a few pins', async () => {
    expect(await list(2)).toEqual(['pinned', 'unexpectedly_unpinned'])
    expect(ipfs.calls).toEqual(['findPins recursive 2', 'findPins direct 0'])
  })

  it('lists the pins of the node once for a large share, and looks up only the rest', async () => {
    expect((await list(300)).slice(298)).toEqual(['pinned', 'unexpectedly_unpinned'])
    expect(ipfs.calls).toEqual(['pins recursive', 'findPins recursive 1', 'findPins direct 0'])
  })

  it('reports a node that is down with each pin', async () => {
    ipfs.down = DOWN
    expect(await list(300)).toEqual(Array.from({ length: 300 }, () => 'cluster_error'))
  })
})

describe('holdings', () => {
  const NONE = { missing: [], unverified: [], retained: [], unfetched: [], unlisted: 0, unlistedRetained: 0 }
  const keysOf = (...numbers: number[]): string[] => numbers.map((n) => pinKey(testCid(n)))

  it('list queued, pinning, failed and retained pins, but no settled ones', async () => {
    await replaceTracker({ concurrentPins: 1 })
    checkRelease.mockResolvedValue(UNCONFIRMED)
    ipfs.immediate = false
    for (const n of [1, 5]) settle(n)
    for (const n of [2, 3, 4]) pin(n)
    for (const n of [5, 6]) pin(n, ELSEWHERE)
    await until('the call has been made', () => ipfs.isWaiting('pin', testCid(2)))
    ipfs.finish('pin', testCid(2), new Error('no provider'))
    await statusBecomes(2, 'pin_error')
    await retainedBecomes(1)
    expect(await tracker.holdings()).toEqual({
      ...NONE,
      pinsetSize: 6,
      missing: keysOf(2, 3, 4),
      failed: keysOf(2),
      unfetched: keysOf(2, 3, 4),
      retained: keysOf(5)
    })
  })

  it('ask the IPFS node for pins that were edited, or whose release has not been checked', async () => {
    checkRelease.mockImplementation((_, options) => abortable(new Promise<never>(() => {}), options))
    ipfs.immediate = false
    for (const n of [1, 2, 3]) settle(n)
    ipfs.held.delete(testCid(2).toString())
    for (const n of [1, 2]) await change(n, { name: 'renamed' })
    tracker.track(state.put(testPin(testCid(3), ELSEWHERE)), true)
    expect(await tracker.holdings()).toEqual({ ...NONE, pinsetSize: 3, missing: keysOf(2), retained: keysOf(3) })
  })

  it('list edited pins as unverified if there are too many to query', async () => {
    await replaceTracker({ concurrentPins: 1, auditInterval: 0 })
    ipfs.immediate = false
    const numbers = Array.from({ length: AUDIT_SIZE + 1 }, (_, n) => n)
    for (const n of numbers) tracker.track(state.put(testPin(testCid(n))), true)
    expect(await tracker.holdings()).toEqual({ ...NONE, pinsetSize: numbers.length, unverified: keysOf(...numbers) })
    expect(ipfs.calls.filter((call) => call.startsWith('findPins'))).toEqual([])
  })

  it('only count the pins of a long queue, and still list failed and retained ones', async () => {
    await replaceTracker({ concurrentPins: 1, auditInterval: 0 })
    checkRelease.mockResolvedValue(UNCONFIRMED)
    ipfs.immediate = false
    settle(0)
    pin(0, ELSEWHERE)
    pin(1)
    await until('the call has been made', () => ipfs.isWaiting('pin', testCid(1)))
    ipfs.finish('pin', testCid(1), new Error('no provider'))
    await statusBecomes(1, 'pin_error')
    await retainedBecomes(1)
    for (let n = 2; n < MAX_LISTED_HOLDINGS; n++) pin(n)
    const full = await tracker.holdings()
    expect([full.missing.length, full.unlisted]).toEqual([MAX_LISTED_HOLDINGS - 1, 0])
    pin(MAX_LISTED_HOLDINGS)
    expect(await tracker.holdings()).toEqual({
      ...NONE,
      pinsetSize: MAX_LISTED_HOLDINGS + 1,
      missing: keysOf(1),
      failed: keysOf(1),
      unfetched: keysOf(...Array.from({ length: MAX_LISTED_HOLDINGS }, (_, n) => n + 1)),
      retained: keysOf(0),
      unlisted: MAX_LISTED_HOLDINGS - 1
    })
  })

  it('report every pin as possibly missing until the recover after the start', async () => {
    await replaceTracker({ recoversAtStart: true })
    for (const n of [1, 2]) settle(n)
    expect((await tracker.holdings()).unlisted).toBe(2)
    await collect(tracker.recoverAll({ isAutomatic: true }))
    expect(await tracker.holdings()).toEqual({ ...NONE, pinsetSize: 2 })
  })

  it('do not count a direct pin as a replica of a recursive one', async () => {
    ipfs.immediate = false
    ipfs.held.set(testCid(1).toString(), 'direct')
    tracker.track(state.put(testPin(testCid(1))), true)
    expect((await tracker.holdings()).missing).toEqual(keysOf(1))
  })

  it('fail while the IPFS node is down', async () => {
    settle(1)
    ipfs.down = DOWN
    await expect(tracker.holdings()).rejects.toThrow(DOWN)
  })

  describe('audit', () => {
    const HOUR = 3_600_000

    it('finds an emptied IPFS node, and pins everything again', async () => {
      await replaceTracker({ auditInterval: HOUR })
      for (const n of [1, 2, 3]) settle(n)
      expect(await tracker.holdings()).toEqual({ ...NONE, pinsetSize: 3 })
      ipfs.held.clear()
      ipfs.immediate = false
      ipfs.calls.length = 0
      await tracker.holdings()
      expect(ipfs.calls).toEqual([])
      const { missing, unlisted } = await tracker.holdings({ isNodeNew: true })
      expect(missing.length + unlisted).toBeGreaterThanOrEqual(3)
      await until('all are listed', async () => (await tracker.holdings()).unlisted === 0)
      expect((await tracker.holdings()).missing).toEqual(keysOf(1, 2, 3))
      await until('all are requested', () => [1, 2, 3].every((n) => ipfs.isWaiting('pin', testCid(n))))
    })

    it('continues where the last one ended, and wraps around', async () => {
      for (let n = 0; n < AUDIT_SIZE + 10; n++) settle(n)
      const cids = (await collect(state.list())).map(({ cid }) => cid.toString())
      const lookups = jest.spyOn(ipfs, 'findPins')
      const audited = async (): Promise<Set<string>> => {
        lookups.mockClear()
        await tracker.holdings({ isNodeNew: true })
        return new Set(lookups.mock.calls.flatMap(([, asked]) => asked))
      }
      expect(await audited()).toEqual(new Set(cids.slice(0, AUDIT_SIZE)))
      expect(await audited()).toEqual(new Set([...cids.slice(-10), ...cids.slice(0, AUDIT_SIZE - 10)]))
    })

    it('stops reporting retained content that the IPFS node has lost', async () => {
      checkRelease.mockResolvedValue(UNCONFIRMED)
      settle(1)
      pin(1, ELSEWHERE)
      await retainedBecomes(1)
      ipfs.held.clear()
      expect(await tracker.holdings()).toMatchObject({ retained: [], unverified: [] })
      await retainedBecomes(0)
    })

    it('is disabled by an interval of 0', async () => {
      await replaceTracker({ auditInterval: 0 })
      state.put(testPin(testCid(1)))
      expect(await tracker.holdings({ isNodeNew: true })).toEqual({ ...NONE, pinsetSize: 1 })
      expect(ipfs.calls).toEqual([])
    })
  })
})

describe('a listing with a damaged replica', () => {
  it.each<[StatusFilter, number[] | undefined, string[]]>([
    [0, undefined, ['1 pinned', '2 pin_error']],
    [TrackerStatusBits.pinned, undefined, ['1 pinned']],
    [TrackerStatusBits.pin_error, undefined, ['2 pin_error']],
    [TrackerStatusBits.pin_error, [1], []]
  ])('shows it as failed, with the filter %d and the pins %j', async (filter, numbers, expected) => {
    for (const n of [1, 2]) pin(n)
    await until('both are pinned', async () => Object.keys(await list('pinned')).length === 2)
    const damaged = new DamageRecord({ datastore: scratchDatastore(), logger: nullLogger, peerId: PEER, state, ipfs })
    await damaged.add(testCid(2))
    const keys = numbers?.map((n) => pinKey(testCid(n)))
    const statuses = new CorrectedStatuses({ tracker, damageReports: new DamageReports({ damaged, ipfs }), ipfs: {} })
    const infos = (await collect(statuses.list(filter, { keys }))).flat().map(infoOf)
    expect(infos.map((info) => `${numberOf(info)} ${info.status}`).sort()).toEqual(expected)
  })
})

describe('a backlog', () => {
  const OLD = { timestamp: new Time(1) }

  beforeEach(async () => {
    await tracker.stop()
    const datastore = memoryDatastore()
    await datastore.open()
    tracker = newTracker({ maxBacklog: 4, concurrentPins: 1 }, datastore)
    await tracker.start()
    await tracker.counts()
    ipfs.immediate = false
  })

  it.each(['joins', 'restarts'])('waits in the pinset, as queued, when a peer %s', async (event) => {
    const pins = Array.from({ length: 30 }, (_, n) => state.put(testPin(testCid(n), n < 29 ? OLD : {})))
    if (event === 'joins') for (const pin of pins) tracker.track(pin)
    else await collect(tracker.recoverAll({ isAutomatic: true }))
    await until(() => pins.some(({ cid }) => ipfs.isWaiting('pin', cid)))
    expect(tracker.queueSize()).toBeLessThanOrEqual(5)
    expect(await tracker.status(testCid(29))).toMatchObject({ priorityPin: true })
    expect(Object.keys(await list('pin_queued', 'pinning'))).toHaveLength(30)
    expect((await tracker.holdings()).unlisted).toBe(30)
    ipfs.immediate = true
    for (const { cid } of pins) if (ipfs.isWaiting('pin', cid)) ipfs.finish('pin', cid)
    await until(() => ipfs.held.size === 30)
  })

  it.each(['added', 'changed', 'recovered'])('limits the queue for recent pins that are %s', async (event) => {
    const pins = Array.from({ length: 30 }, (_, n) => state.put(testPin(testCid(n))))
    if (event === 'changed')
      tracker.outbox(pins.map((pin) => ({ key: pinKey(pin.cid), before: encodePin(pin), after: encodePin(pin) })))
    if (event === 'recovered') await collect(tracker.recoverAll())
    else for (const pin of pins) tracker.track(pin)
    await until(() => pins.some(({ cid }) => ipfs.isWaiting('pin', cid)))
    expect(tracker.queueSize()).toBeLessThanOrEqual(6)
    expect(tracker.operationTotals().inProgress).toBe(30)
    ipfs.immediate = true
    for (const { cid } of pins) if (ipfs.isWaiting('pin', cid)) ipfs.finish('pin', cid)
    await until(() => ipfs.held.size === 30 && tracker.operationTotals().inProgress === 0)
  })

  it('is included in the results of a recover', async () => {
    for (let n = 0; n < 30; n++) state.put(testPin(testCid(n), OLD))
    const results = await collect(tracker.recoverAll())
    expect(results).toHaveLength(30)
    expect(results.at(-1)).toMatchObject({ status: 'pin_queued', error: '' })
    expect(tracker.queueSize()).toBeLessThanOrEqual(4)
  })

  it('does not defer the pin of an upload', () => {
    for (let n = 1; n < 30; n++) pin(n)
    const queued = tracker.queueSize()
    tracker.track(state.put(testPin(testCid(0))), true)
    expect(tracker.queueSize()).toBe(queued + 1)
  })

  it('is not counted as pinned', async () => {
    for (let n = 0; n < 30; n++) tracker.track(state.put(testPin(testCid(n), OLD)))
    expect((await tracker.lastCounts()).statuses).not.toHaveProperty('pinned')
  })

  it('does not keep the peer from releasing a pin that has moved', async () => {
    ipfs.immediate = true
    for (let n = 1; n < 30; n++) tracker.track(state.put(testPin(testCid(n), { ...OLD, ...ELSEWHERE })))
    const moved = state.put(testPin(testCid(0), { ...OLD, ...ELSEWHERE }))
    ipfs.held.set(moved.cid.toString(), 'recursive')
    tracker.outbox([{ key: pinKey(moved.cid), before: encodePin(testPin(moved.cid)), after: encodePin(moved) }])
    tracker.track(moved)
    await until(() => ipfs.held.size === 0)
    expect(checkRelease).toHaveBeenCalledTimes(1)
  })
})

describe('garbage collection', () => {
  const REFUSAL = `would delete blocks of ${testCid(1).toString()}`

  beforeEach(() => {
    ipfs.immediate = false
    checkRelease.mockResolvedValue(UNCONFIRMED)
  })

  it.each(['pinning', 'pin_error'] as const)('keeps the only blocks of a pin with the status %s', async (status) => {
    pin(1)
    await until('the pin is running', () => ipfs.isWaiting('pin', testCid(1)))
    if (status === 'pin_error') ipfs.finish('pin', testCid(1), new Error('failed to fetch all nodes'))
    await statusBecomes(1, status)
    await tracker.checkCollectable()

    ipfs.roots.add(testCid(1).toString())
    await expect(tracker.checkCollectable()).rejects.toThrow(REFUSAL)
    expect(checkRelease).toHaveBeenCalledWith(expect.anything(), expect.objectContaining({ replicas: 1 }))

    checkRelease.mockResolvedValue(undefined)
    await tracker.checkCollectable()
  })

  it('waits for a lost pin to be attempted, even if other peers have it', async () => {
    checkRelease.mockResolvedValue(undefined)
    state.put(testPin(testCid(1)))
    ipfs.roots.add(testCid(1).toString())
    await expect(tracker.checkCollectable()).rejects.toThrow(REFUSAL)
  })

  it('keeps the only blocks of a pin that is allocated elsewhere', async () => {
    state.put(testPin(testCid(1), ELSEWHERE))
    ipfs.roots.add(testCid(1).toString())
    await expect(tracker.checkCollectable()).rejects.toThrow(REFUSAL)
    checkRelease.mockResolvedValue(undefined)
    await tracker.checkCollectable()
  })

  it('does not take an unreadable root for a missing one', async () => {
    state.put(testPin(testCid(1)))
    jest.spyOn(ipfs, 'getBlock').mockRejectedValue(new Error('input/output error'))
    await expect(tracker.checkCollectable()).rejects.toThrow(REFUSAL)
  })
})
