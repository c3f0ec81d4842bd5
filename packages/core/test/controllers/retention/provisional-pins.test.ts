import type { Pin } from '@ipfs-cluster/api'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { EventBus } from '@ipfs-cluster/runtime'
import { testFreshness, TestRuntime } from '@ipfs-cluster/testing/core/controllers'
import { FakeState, OTHER_PEER, PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { ProvisionalPins } from '../../../src/controllers/retention/provisional-pins.ts'
import type { ProvisionalPinsComponents } from '../../../src/controllers/retention/provisional-pins.ts'
import type { Block, IpfsPinStatus } from '../../../src/ipfs/interface.ts'
import type { ClusterEvents } from '../../../src/peer/index.ts'
import { pinKey } from '../../../src/state/codec/index.ts'

/** An IPFS node that records its pins. */
class Node {
  readonly statuses = new Map<string, IpfsPinStatus>()
  readonly unpinned: string[] = []
  isDown = false

  async putBlocks(blocks: AsyncIterable<Block> | Iterable<Block>): Promise<void> {
    for await (const { cid, pin } of blocks) if (pin === true) this.statuses.set(cid.toString(), 'recursive')
  }

  async pinStatus({ cid }: { cid: { toString(): string } }): Promise<IpfsPinStatus> {
    return this.statuses.get(cid.toString()) ?? 'unpinned'
  }

  async findPins(_: string, cids: readonly string[]): Promise<Set<string>> {
    return new Set(cids.filter((cid) => this.statuses.has(cid)))
  }

  async unpin(cid: { toString(): string }): Promise<void> {
    if (this.isDown) throw new Error('the node is down')
    this.unpinned.push(cid.toString())
    this.statuses.delete(cid.toString())
  }
}

let node: Node
let state: FakeState
let datastore: Datastore
let events: EventBus<ClusterEvents>
let pins: ProvisionalPins
/** Pins that were handed to the pin tracker. */
let released: Pin[]
let consensus: ProvisionalPinsComponents['consensus']
let runtime: TestRuntime
let isOtherDown: boolean

async function start(timeout: number): Promise<void> {
  const log = memoryLogger().logger.forComponent('adder')
  const release = (pin: Pin): void => void released.push(pin)
  pins = new ProvisionalPins(
    {
      log,
      peerId: PEER,
      ipfs: node,
      localTrash: { get: async () => undefined, beforePin: async () => {}, discard: (cid) => node.unpin(cid) },
      state,
      datastore,
      events,
      release,
      consensus,
      freshness: testFreshness({ consensus }),
      isDown: (peer) => isOtherDown && peer === OTHER_PEER
    },
    { timeout, interval: 10 }
  )
  await pins.afterStart()
  runtime = new TestRuntime().run(pins)
}

async function stop(): Promise<void> {
  pins.beforeStop()
  await runtime.stop()
}

async function recorded(): Promise<number> {
  const entries = await Array.fromAsync(datastore.entries({ prefix: '/ts/added/' }))
  return entries.flat().length
}

beforeEach(async () => {
  node = new Node()
  released = []
  consensus = {}
  isOtherDown = false
  state = new FakeState()
  events = new EventBus()
  datastore = memoryDatastore()
  await datastore.open()
})

afterEach(async () => {
  await stop()
  await datastore.close()
})

const block = (n: number, pin: boolean): Block => ({ cid: testCid(n), data: new Uint8Array(1), pin })

it('reports new and repeated uploads until their pins arrive', async () => {
  await start(50)
  node.statuses.set(testCid(2).toString(), 'recursive')
  await pins.putBlocks([block(0, false), block(1, true), block(2, true)])
  const uploaded = (): boolean[] => [0, 1, 2].map((n) => pins.isUploaded(testCid(n)))
  expect(uploaded()).toEqual([false, true, true])
  for (const n of [1, 2]) events.emit('pin:put', { pin: testPin(testCid(n)) })
  expect(uploaded()).toEqual([false, false, false])
})

it('pins added content at once, and keeps it when the cluster pins it', async () => {
  await start(50)
  await pins.putBlocks([block(1, false), block(2, true)])
  expect([...node.statuses.keys()]).toEqual([testCid(2).toString()])
  expect(await recorded()).toBe(1)
  state.put(testPin(testCid(2)))
  events.emit('pin:put', { pin: testPin(testCid(2)) })
  await until('the record is deleted', async () => (await recorded()) === 0)
  expect(node.unpinned).toEqual([])
})

it('reports a replica of a pin of other peers while the node holds it', async () => {
  await start(3_600_000)
  for (const n of [1, 2])
    state.put(testPin(testCid(n), { allocations: [OTHER_PEER], replicationFactorMin: 1, replicationFactorMax: 1 }))
  await pins.putBlocks([block(1, true), block(2, true), block(3, true)])
  await node.unpin(testCid(2))
  expect(await pins.listReplicas({})).toEqual([pinKey(testCid(1))])
})

it.each<[string, (isActive: boolean) => unknown]>([
  ['the uploader is down', (isActive) => (isOtherDown = isActive)],
  ['changes are missing', (isActive) => Object.assign(consensus, { progress: { missing: Number(isActive) } })],
  ['Raft has no leader', (isActive) => Object.assign(consensus, { quorum: 2, leader: isActive ? undefined : PEER })]
])('keeps content while %s, even after a local add and a restart', async (_, setCondition) => {
  setCondition(true)
  await start(1)
  await pins.putBlocks([block(2, true)], { uploader: OTHER_PEER })
  await pins.putBlocks([block(2, true)])
  await stop()
  const lookups = jest.spyOn(state, 'lookup')
  await start(1)
  await until('the pin is checked after its timeout', () => lookups.mock.calls.length > 3 || node.unpinned.length > 0)
  expect(node.unpinned).toEqual([])
  setCondition(false)
  await until('the node unpins it', () => node.unpinned.length === 1)
})

it('finds a pin whose event was missed', async () => {
  await start(1)
  state.put(testPin(testCid(2)))
  await pins.putBlocks([block(2, true)])
  await until('the record is deleted', async () => (await recorded()) === 0)
  expect(node.unpinned).toEqual([])
})

it('unpins content that the cluster does not pin, with retries', async () => {
  node.isDown = true
  await start(20)
  await pins.putBlocks([block(2, true)])
  await new Promise((resolve) => setTimeout(resolve, 100))
  expect(await recorded()).toBe(1)
  node.isDown = false
  await until('the node unpins it', async () => (await recorded()) === 0)
  expect(node.unpinned).toEqual([testCid(2).toString()])
  expect(released).toEqual([])
})

it('leaves the release of a root that is pinned in shards to the pin tracker', async () => {
  await start(20)
  await pins.putBlocks([block(2, true)])
  const pin = state.put(testPin(testCid(2), { type: 'meta-pin', reference: testCid(3) }))
  events.emit('pin:put', { pin })
  await until('the tracker gets the pin', () => released.length > 0)
  expect(released[0]).toEqual(pin)
  expect(node.unpinned).toEqual([])
})

it('leaves the release of content that is allocated to other peers to the pin tracker, also after a restart', async () => {
  await start(100_000)
  await pins.putBlocks([block(2, true)])
  const elsewhere = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER] }
  const pin = state.put(testPin(testCid(2), elsewhere))
  events.emit('pin:put', { pin })
  await stop()
  await start(20)
  await until('the tracker gets the pin again', () => released.length > 1)
  expect(released[0]).toEqual(pin)
  expect(pins.has(testCid(2))).toBe(true)
  expect(await recorded()).toBe(1)

  // The tracker unpins it once other replicas are confirmed.
  node.statuses.clear()
  await until('the record is deleted', async () => (await recorded()) === 0)
  expect(node.unpinned).toEqual([])
})

it('unpins abandoned content after a restart', async () => {
  await start(100_000)
  await pins.putBlocks([block(2, true)])
  await stop()
  await start(20)
  await until('the node unpins it', () => node.unpinned.length === 1)
})

it('leaves pins alone that the IPFS node had before', async () => {
  node.statuses.set(testCid(2).toString(), 'recursive')
  await start(1)
  await pins.putBlocks([block(2, true)])
  expect(await recorded()).toBe(0)
})
