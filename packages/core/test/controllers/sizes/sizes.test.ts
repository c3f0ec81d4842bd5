/** Peers share one replica of the records here, and each has its own pinset. */
import { emptyPin } from '@ipfs-cluster/api'
import type { GlobalPinInfo, Pin } from '@ipfs-cluster/api'
import { cborBlock } from '@ipfs-cluster/dag'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import { EventBus, nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import { testFreshness, testCoordination, TestRuntime } from '@ipfs-cluster/testing/core/controllers'
import { falseRoot, randomBlock } from '@ipfs-cluster/testing/core/controllers/sizes/dags'
import { declaredPing, testPeerTable, WRITER } from '@ipfs-cluster/testing/core/members'
import { FakeConsensus, FakeIpfsNode } from '@ipfs-cluster/testing/core/peer/fakes'
import { PEER as GO_PEER } from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { encodeManifest } from '../../../../lib/erasure/src/manifest.ts'
import { Users } from '../../../src/access/index.ts'
import { Records, SIZES } from '../../../src/consensus/records/index.ts'
import { Sizes } from '../../../src/controllers/sizes/index.ts'
import type { SizesComponents } from '../../../src/controllers/sizes/interface.ts'
import type { ClusterEvents } from '../../../src/members/events.ts'
import { labelsOf, PinRequests } from '../../../src/operations/requests/index.ts'
import { pinKey } from '../../../src/state/codec/index.ts'
import { asRequested } from '../../../src/state/index.ts'
import { NO_PLACEMENTS, NO_POLICIES } from '../../allocation/policies/no-policies.ts'
import { PEERS } from '../placement/simulation.ts'
import { NO_ACCEPTED } from '../../helpers/accepted.ts'

let records: Records
let requests: PinRequests
let node: FakeIpfsNode
let writers: string[]
let started: Startable[]

beforeEach(async () => {
  jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate', 'queueMicrotask'] })
  const datastore = memoryDatastore()
  records = new Records({ datastore, logger: nullLogger })
  const pinning = { pinRequested: async (cid: Pin['cid']) => emptyPin(cid), tryRequested: async () => {} }
  requests = new PinRequests({
    policies: NO_POLICIES,
    placements: NO_PLACEMENTS,
    accepted: NO_ACCEPTED,
    denials: { check: async () => {} },
    records,
    users: new Users(records),
    state: new FakeConsensus().state,
    pinning
  })
  node = new FakeIpfsNode()
  writers = []
  started = [datastore, records]
  await startAll(started)
})
afterEach(async () => {
  await Promise.all([stopAll(started), elapse(1)])
  jest.useRealTimers()
})

/** Starts a peer whose fetches report 100 bytes, unless they are updates. */
function startPeer(followerMode = false): { sizes: Sizes; consensus: FakeConsensus } {
  const consensus = new FakeConsensus()
  const events = new EventBus<ClusterEvents>()
  const peerId = PEERS[writers.length + 2]!
  consensus.hooks = { onPut() {}, onDelete: (cid) => events.emit('pin:delete', { cid }) }
  const ipfs: SizesComponents['ipfs'] = {
    pin: async ({ pinUpdate }, options) => (pinUpdate === null ? options?.onBytes?.(100) : options?.onShortcut?.()),
    pinStatus: async () => 'recursive',
    getBlock: (cid) => node.getBlock(cid)
  }
  const statuses = {
    status: async () => ({ peerMap: { [GO_PEER]: { status: 'pinned' } } }) as unknown as GlobalPinInfo
  }
  const log = nullLogger.forComponent('')
  const components = {
    log,
    peerId,
    events,
    consensus,
    records,
    requests,
    ipfs,
    statuses,
    freshness: testFreshness({ records }),
    coordination: testCoordination(peerId, () => writers),
    peerTable: testPeerTable(() => writers.map((peer) => declaredPing(peer, WRITER)), { peerId }),
    holdings: { lastMissing: () => new Set<string>() }
  }
  const sizes = new Sizes(components, { followerMode })
  sizes.start()
  writers.push(peerId)
  started.push(sizes, new TestRuntime(components, { isFollower: followerMode }).run(sizes.controller))
  return { sizes, consensus }
}

async function fetch({ sizes, consensus }: ReturnType<typeof startPeer>, pin: Pin): Promise<void> {
  await consensus.logPin(pin)
  await sizes.fetch(pin, {})
}

async function elapse(seconds: number): Promise<void> {
  for (let i = 0; i < 50; i++) {
    await jest.advanceTimersByTimeAsync(20 * seconds)
    await new Promise(setImmediate)
  }
}

async function request(pin: Pin, maxBytes = 0): Promise<void> {
  const added = new Users(records).add('alice', { maxBytes })
  await Promise.all([added.then(() => requests.put('alice', pin.cid, () => labelsOf(emptyPin(pin.cid)))), elapse(1)])
  await elapse(5)
}

const newPin = (cid = randomBlock(8).cid): Pin => ({
  ...emptyPin(cid),
  replicationFactorMin: -1,
  replicationFactorMax: -1
})
const sizeOf = async ({ cid }: Pin): Promise<number | undefined> => (await records.get(SIZES, pinKey(cid)))?.bytes

it('writes each size once, with one change for each holder', async () => {
  const pins = Array.from({ length: 90 }, () => newPin())
  const change = jest.spyOn(records, 'change')
  for (const peer of [startPeer(), startPeer(), startPeer()]) for (const pin of pins) await fetch(peer, pin)
  await elapse(20)
  expect(change).toHaveBeenCalledTimes(3)
  expect(change.mock.calls.flat(2)).toHaveLength(90)
  expect(await records.index.sizes()).toEqual({ count: 90, bytes: 9000 })
})

it('has each pin without a size measured once, by a holder', async () => {
  const peers = [startPeer(), startPeer(), startPeer()]
  const blocks = Array.from({ length: 30 }, (_, i) => randomBlock(10 + i))
  await node.putBlocks(blocks)
  const [onlyOnGo, direct, ...pins] = blocks.map(({ cid }, i) => ({
    ...newPin(cid),
    ...(i % 2 === 0 && { replicationFactorMin: 1, allocations: i === 0 ? [GO_PEER] : [GO_PEER, writers[i % 3]!] }),
    ...(i === 1 && { mode: 'direct' as const, maxDepth: 0 })
  }))
  const read = jest.spyOn(node, 'getBlock')
  for (const { consensus, sizes } of peers) {
    for (const pin of [onlyOnGo!, direct!, ...pins]) await consensus.logPin(pin)
    started.push(new TestRuntime().run(sizes.survey))
  }
  // The pauses between reads are in real time.
  for (let i = 0; i < 200 && (await records.index.sizes()).count < pins.length; i++) await elapse(1)
  await elapse(20)
  expect(await Promise.all(pins.map(sizeOf))).toEqual(pins.map((_, i) => 12 + i))
  expect(read).toHaveBeenCalledTimes(pins.length)
})

it('takes over from holders that report no size', async () => {
  const peer = startPeer()
  startPeer()
  startPeer()
  for (let i = 0; i < 30; i++) await fetch(peer, newPin())
  await elapse(20)
  expect((await records.index.sizes()).count).toBe(30)
})

it('writes nothing on a follower', async () => {
  await fetch(startPeer(true), newPin())
  await elapse(20)
  expect(records.size).toBe(0)
})

it('keeps a size until every peer has removed the pin', async () => {
  const first = startPeer()
  const second = startPeer()
  const pin = newPin()
  for (const { consensus } of [first, second]) await consensus.logPin(pin)
  await first.sizes.fetch(pin, {})
  await elapse(10)
  await first.consensus.logUnpin(pin)
  await elapse(20)
  expect(await sizeOf(pin)).toBe(100)
  await second.consensus.logUnpin(pin)
  await elapse(20)
  expect(await records.index.sizes()).toEqual({ count: 0, bytes: 0 })
})

it('counts a removed pin in no total, although its size is still recorded', async () => {
  const peer = startPeer()
  const kept = newPin()
  const removed = newPin()
  for (const pin of [kept, removed]) await fetch(peer, pin)
  await elapse(5)
  await peer.consensus.logUnpin(removed)
  expect(await sizeOf(removed)).toBe(100)
  expect(await peer.sizes.recorded()).toEqual({ count: 1, bytes: 100 })
  await elapse(5)
  expect(await peer.sizes.recorded()).toEqual({ count: 1, bytes: 100 })
})

it('records no size for a pin that was removed during its fetch', async () => {
  const { sizes, consensus } = startPeer()
  const pin = newPin()
  await consensus.logPin(pin)
  await consensus.logUnpin(pin)
  await sizes.fetch(pin, {})
  await elapse(5)
  expect(await sizeOf(pin)).toBeUndefined()
})

it('measures the result of an update, and tries an incomplete replica only once', async () => {
  const leaf = randomBlock(100)
  const root = falseRoot([leaf, leaf])
  const incomplete = falseRoot([randomBlock(100)])
  await node.putBlocks([root, leaf, incomplete])
  const peer = startPeer()
  await elapse(1)
  const pins = [root, incomplete].map(({ cid }) => ({ ...newPin(cid), pinUpdate: leaf.cid }))
  for (const pin of pins) await fetch(peer, pin)
  await elapse(5)
  expect(await Promise.all(pins.map(sizeOf))).toEqual([root.data.length + 100, undefined])
  const getBlock = jest.spyOn(node, 'getBlock')
  await elapse(100)
  expect(getBlock).not.toHaveBeenCalled()
})

it('removes a size whose unpin was missed', async () => {
  const pin = newPin()
  startPeer().sizes.record(pin.cid, 5)
  await elapse(5)
  expect(await sizeOf(pin)).toBe(5)
  await elapse(800)
  expect(await sizeOf(pin)).toBeUndefined()
})

it('checks the quota of a request that arrives after its fetch has ended', async () => {
  const { sizes, consensus } = startPeer()
  const block = randomBlock(100)
  const pin = asRequested(newPin(block.cid))
  await node.putBlocks([block])
  await consensus.logPin(pin)
  await sizes.fetch(pin, {})
  await elapse(5)
  await request(pin, 99)
  expect(await records.index.usage('alice')).toMatchObject({ bytes: 0, failed: 1 })
})

it('downloads requested content that only a Go peer stores', async () => {
  const leaf = randomBlock(100)
  const root = falseRoot([leaf, leaf])
  const pin = { ...emptyPin(root.cid), replicationFactorMin: 1, replicationFactorMax: 1, allocations: [GO_PEER] }
  await node.putBlocks([root, leaf])
  await startPeer().consensus.logPin(pin)
  await request(pin)
  expect(await sizeOf(pin)).toBe(root.data.length + 100)
})

it.each([
  ['sharded', 40],
  ['erasure-coded', 20]
])('sums the data shards of requested %s content', async (form, bytes) => {
  const { consensus } = startPeer()
  const shards = Array.from({ length: 4 }, (_, i) => cborBlock(i).cid)
  const list =
    form === 'sharded'
      ? cborBlock(Object.fromEntries(shards.entries()))
      : encodeManifest({ code: { data: 2, parity: 1 }, groups: [shards] })
  const pin: Pin = { ...newPin(), type: 'meta-pin', reference: list.cid }
  await node.putBlocks([list])
  for (const cid of shards) await consensus.logPin({ ...newPin(cid), type: 'shard-pin', shardSize: 10 })
  await consensus.logPin(pin)
  await request(pin)
  expect(await sizeOf(pin)).toBe(bytes)
})
