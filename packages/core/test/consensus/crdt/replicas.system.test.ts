import {
  dump,
  PEER_A,
  PEER_B,
  pinOf,
  TestBlocks,
  testReplica,
  TestTopic
} from '@ipfs-cluster/testing/core/consensus/crdt/support'
import type { TestReplica } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { blockUpon } from '@ipfs-cluster/testing/merkle-crdt/support'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { Time } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { pinKey } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { blockIdOf, cidOfBlockId, readBlock } from '@ipfs-cluster/merkle-crdt'
import { creationTime, setOfPin } from '@ipfs-cluster/core/internal-do-not-import/state'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import { decodeBroadcast, encodeBroadcast } from '../../../../lib/merkle-crdt/src/sync/broadcast.ts'

const CIDS = [1, 2, 3].map((n) => CID.createV1(0x55, Digest.create(0x12, new Uint8Array(32).fill(n))))

const running: TestReplica[] = []

async function run(replica: TestReplica): Promise<TestReplica> {
  running.push(replica)
  await replica.start()
  return replica
}

async function stopAll(): Promise<void> {
  for (const replica of running.splice(0)) await replica.stop()
}

afterEach(stopAll)

interface TestCluster {
  replicas: TestReplica[]
  blocks: TestBlocks
  /** Announces heads to one replica, and waits until it has merged what is available. */
  tell: (to: number, heads: readonly CID[]) => Promise<void>
  exchange: (from: number, to: number) => Promise<void>
}

/** Replicas that receive changes of each other only when the test says so. */
async function cluster(size: number): Promise<TestCluster> {
  const blocks = new TestBlocks()
  const topics = Array.from({ length: size }, () => new TestTopic())
  const replicas: TestReplica[] = []
  for (const topic of topics) {
    const init = { repairInterval: 3_600_000 }
    const replica = await run(testReplica(init, { deltas: blocks, broadcaster: topic.broadcaster('self') }))
    blocks.peers.push(replica.consensus.set)
    replicas.push(replica)
  }
  const tell = async (to: number, heads: readonly CID[]): Promise<void> => {
    topics[to]!.deliver({ from: PEER_B, data: encodeBroadcast(heads) })
    await replicas[to]!.consensus.set.settled()
  }
  return { replicas, blocks, tell, exchange: async (from, to) => tell(to, await headsOf(replicas[from]!)) }
}

async function headsOf({ datastore }: TestReplica): Promise<CID[]> {
  return Object.keys(await dump(datastore, '/c/h/')).map((key) => cidOfBlockId(key.slice('/c/h/'.length)))
}

/** The state that replicas with the same deltas must share: all entries known to Go, regardless of the write order. */
const contents = (replica: TestReplica): Promise<Record<string, string>> => dump(replica.datastore, '/c/')

type Step =
  | { do: 'pin'; at: number; cid: number; name: string; seconds: number; allocations: string[] }
  | { do: 'unpin'; at: number; cid: number }
  | { do: 'exchange'; at: number; to: number }

const at = fc.nat(2)
const step: fc.Arbitrary<Step> = fc.oneof(
  fc.record({
    do: fc.constant('pin' as const),
    at,
    cid: fc.nat(2),
    name: fc.constantFrom('a', 'b', 'c', 'd'),
    seconds: fc.constantFrom(1_795_253_800, 1_795_253_801, 1_795_300_000),
    allocations: fc.subarray([PEER_A, PEER_B])
  }),
  fc.record({ do: fc.constant('unpin' as const), at, cid: fc.nat(2) }),
  fc.record({ do: fc.constant('exchange' as const), at, to: at })
)

/** The derived indexes must match the set. */
async function expectIndexed({ consensus: { state } }: TestReplica): Promise<void> {
  const pins = await Array.fromAsync(state.list())
  const places = pins
    .map((pin) => ({ key: pinKey(pin.cid), created: creationTime(pinKey(pin.cid), pin.timestamp).toMilliseconds() }))
    .sort((a, b) => a.created - b.created || (a.key < b.key ? -1 : 1))
  const listed = (await Array.fromAsync(state.listByCreation({ order: 'oldest' }))).flat()
  expect(listed.map(({ key, created }) => ({ key, created }))).toEqual(places)
  expect(await state.countByCreation()).toBe(pins.length)
  for (const { created } of places) {
    const older = places.filter((other) => other.created < created)
    expect(await state.countByCreation({ before: created })).toBe(older.length)
  }
  const perPeer = new Map<string, number>()
  for (const peer of pins.flatMap(({ allocations }) => allocations ?? []))
    perPeer.set(peer, (perPeer.get(peer) ?? 0) + 1)
  expect(await state.pinsPerPeer()).toEqual(perPeer)
  const { sets, uncounted } = await state.allocationCounts()
  expect(new Map(Array.from(sets, ([set, { count }]) => [set, count]))).toEqual(
    new Map(Array.from(Map.groupBy(pins, setOfPin), ([set, { length }]) => [set, length]))
  )
  expect(uncounted).toBe(0)
  expect(await state.count()).toBe(pins.length)
}

async function perform(steps: readonly Step[], { replicas, exchange }: TestCluster): Promise<void> {
  for (const one of steps) {
    const { consensus } = replicas[one.at]!
    if (one.do === 'pin') {
      const { seconds, allocations } = one
      const factors = allocations.length > 0 ? { replicationFactorMin: 1, replicationFactorMax: 2 } : {}
      const pin = { ...pinOf(CIDS[one.cid]!, one.name), ...factors, timestamp: new Time(seconds), allocations }
      await consensus.logPin(pin)
    }
    if (one.do === 'unpin') await consensus.logUnpin(pinOf(CIDS[one.cid]!))
    if (one.do === 'exchange' && one.at !== one.to) await exchange(one.at, one.to)
    await expectIndexed(replicas[one.at]!)
  }
}

describe('replicas', () => {
  it('converge to the same set and heads, in any order of the blocks, with blocks missing for a while', async () => {
    await fc.assert(
      fc.property(
        fc.array(step, { minLength: 5, maxLength: 30 }),
        fc.iterator(fc.nat(), { minLength: Infinity }),
        async (steps, chance) => {
          const all = await cluster(4)
          await perform(steps, all)
          for (const [from, to] of [
            [0, 1],
            [1, 2],
            [2, 0],
            [0, 1]
          ] as const)
            await all.exchange(from, to)
          const [first, second, third, fresh] = all.replicas
          expect(await contents(second!)).toEqual(await contents(first!))
          expect(await contents(third!)).toEqual(await contents(first!))

          // The new replica gets random blocks in random order, some of which are unavailable.
          const ids = Object.keys(await dump(first!.datastore, '/c/b/blocks/')).map((key) =>
            key.slice('/c/b/blocks/'.length)
          )
          const draw = (): number => chance.next().value ?? 0
          const shuffled = ids.map((id) => [draw(), id] as const).sort(([a], [b]) => a - b)
          all.blocks.isUnavailable = () => draw() % 3 === 0
          for (const [, id] of shuffled) await all.tell(3, [cidOfBlockId(id)])
          all.blocks.isUnavailable = () => false
          // Unavailable blocks are requested again after a while and at each start.
          await fresh!.stop()
          await fresh!.start()
          await until(() => fresh!.consensus.set.isComplete)
          await all.exchange(0, 3)
          expect(await contents(fresh!)).toEqual(await contents(first!))
          for (const replica of all.replicas) await expectIndexed(replica)
          expect(await fresh!.consensus.state.count()).toBe(await first!.consensus.state.count())
          expect(await dump(fresh!.datastore, '/ts/crdt/c/missing/')).toEqual({})
          await stopAll()
        }
      ),
      { numRuns: 40 }
    )
  })

  it('call the hooks for changed pins only', async () => {
    const { replicas, exchange } = await cluster(2)
    const [a, b] = replicas
    const [cid] = CIDS
    await a!.consensus.logPin(pinOf(cid!, 'one'))
    await exchange(0, 1)
    await b!.consensus.logPin(pinOf(cid!, 'two'))
    await exchange(1, 0)
    await exchange(1, 0)
    await a!.consensus.logUnpin(pinOf(cid!))
    await a!.consensus.logUnpin(pinOf(cid!))
    await exchange(0, 1)
    const text = cid!.toString()
    const expected = [`put ${text} one`, `put ${text} two`, `delete ${text}`]
    expect(a!.events).toEqual(expected)
    expect(b!.events).toEqual(expected)
  })

  it('report the remaining value when another one is revoked', async () => {
    const { replicas, exchange } = await cluster(2)
    const [a, b] = replicas
    const [cid] = CIDS
    await a!.consensus.logPin(pinOf(cid!, 'a'))
    await b!.consensus.logPin(pinOf(cid!, 'b'))
    await b!.consensus.logUnpin(pinOf(cid!))
    // Both additions have height 1 and that of `b` would win, but it was revoked, so the one of `a` remains.
    await exchange(1, 0)
    expect((await a!.consensus.state.get(cid!))?.name).toBe('a')
    expect(a!.events).toEqual([`put ${cid!.toString()} a`])
    await exchange(0, 1)
    expect(b!.events.slice(2)).toEqual([`put ${cid!.toString()} a`])
  })

  it('ignore untrusted peers', async () => {
    const topic = new TestTopic()
    const blocks = new TestBlocks()
    const init = { trustedPeers: [PEER_B] }
    const wary = await run(testReplica(init, { deltas: blocks, broadcaster: topic.broadcaster('self') }))
    expect([
      wary.consensus.isTrusted(PEER_A),
      wary.consensus.isTrusted(PEER_B),
      wary.consensus.isTrusted('other')
    ]).toEqual([true, true, false])
    const other = await run(testReplica({}, {}))
    blocks.peers.push(other.consensus.set)
    await other.consensus.logPin(pinOf(CIDS[0]!))
    const data = encodeBroadcast(await headsOf(other))
    topic.deliver({ from: 'other', data })
    topic.deliver({ from: PEER_B, data: Buffer.from('nonsense') })
    await wary.consensus.set.settled()
    expect(await wary.consensus.state.count()).toBe(0)
    topic.deliver({ from: PEER_B, data })
    await wary.consensus.set.settled()
    expect(await wary.consensus.state.count()).toBe(1)
  })

  it('reject bytes that do not match the block', async () => {
    const { replicas, blocks, tell, exchange } = await cluster(2)
    await replicas[0]!.consensus.logPin(pinOf(CIDS[0]!))
    const [head] = await headsOf(replicas[0]!)
    for (const bytes of [Buffer.from('something else'), blockUpon([], 'another change').bytes]) {
      blocks.bytes.set(blockIdOf(head!), bytes)
      await tell(1, [head!])
      expect(await contents(replicas[1]!)).toEqual({ '/c/crdt_version': '02' })
    }
    blocks.bytes.clear()
    await exchange(0, 1)
    expect(await contents(replicas[1]!)).toEqual(await contents(replicas[0]!))
  })

  it('resume an interrupted sync, also after a restart', async () => {
    const { replicas, blocks } = await cluster(1)
    const [writer] = replicas
    for (let i = 0; i < 20; i++) await writer!.consensus.logPin(pinOf(CIDS[i % 3]!, `pin ${i}`))
    const topic = new TestTopic()
    const datastore = memoryDatastore()
    const late = testReplica({}, { datastore, deltas: blocks, broadcaster: topic.broadcaster('self') })
    let given = 0
    blocks.isUnavailable = () => given++ >= 7
    await late.start()
    topic.deliver({ from: PEER_B, data: encodeBroadcast(await headsOf(writer!)) })
    await late.consensus.set.settled()
    expect(await dump(datastore, '/c/d')).toEqual({ '/c/d': '01' })
    expect(Object.keys(await dump(datastore, '/c/h/'))).toEqual(Object.keys(await dump(writer!.datastore, '/c/h/')))
    await late.stop()

    blocks.isUnavailable = () => false
    const again = await run(testReplica({ repairInterval: 3_600_000 }, { datastore, deltas: blocks }))
    await until(async () => (await dump(datastore, '/c/d'))['/c/d'] === undefined)
    expect(await contents(again)).toEqual(await contents(writer!))
    expect(new Set(blocks.asked).size).toBe(20)
  })

  it('find blocks that a Go peer missed if it set the dirty flag', async () => {
    const { replicas, blocks } = await cluster(1)
    const [writer] = replicas
    for (let i = 0; i < 10; i++) await writer!.consensus.logPin(pinOf(CIDS[i % 3]!, `pin ${i}`))
    const whole = await contents(writer!)
    // The store of a Go peer that could not fetch one block in the middle: neither merged nor stored.
    const chain = await chainOf(writer!)
    const lost = chain[4]!
    const { delta } = readBlock((await writer!.consensus.set.blocks.get(cidOfBlockId(lost)))!)
    blocks.bytes.set(lost, (await writer!.consensus.set.blocks.get(cidOfBlockId(lost)))!)
    const datastore = memoryDatastore()
    await datastore.open()
    const left = Object.entries(whole).filter(([key]) => !key.endsWith(lost))
    await datastore.batch(left.map(([key, value]) => ({ type: 'put', key, value: Buffer.from(value, 'hex') })))
    await datastore.put('/c/d', new Uint8Array())
    expect(delta.priority).toBe(6)

    const repaired = await run(testReplica({ repairInterval: 3_600_000 }, { datastore, deltas: blocks }))
    await until(async () => !(await datastore.has('/c/d')))
    const after = await contents(repaired)
    // The block above the gap remains a head besides the real one, so that all blocks stay reachable.
    delete after[`/c/h/${chain[3]!}`]
    expect(after).toEqual(whole)
  })

  it('rebroadcast heads that no replica has announced', async () => {
    const topic = new TestTopic()
    const datastore = memoryDatastore()
    const first = testReplica({}, { datastore, broadcaster: topic.broadcaster('self') })
    await first.start()
    await first.consensus.logPin(pinOf(CIDS[0]!))
    const [announced] = topic.sent
    await first.stop()
    topic.sent.length = 0
    await run(testReplica({ rebroadcastInterval: 5 }, { datastore, broadcaster: topic.broadcaster('self') }))
    await until(() => topic.sent.length > 0)
    expect(decodeBroadcast(topic.sent[0]!.data)).toEqual(decodeBroadcast(announced!.data))
  })

  it('publish nothing without subscribers, and all heads to new ones', async () => {
    const topic = new TestTopic()
    const listening: string[] = []
    const listeners: ((peer: string) => void)[] = []
    const broadcaster = {
      ...topic.broadcaster('self'),
      subscribers: () => listening,
      onSubscriber: (listener: (peer: string) => void) => {
        listeners.push(listener)
        return () => {}
      }
    }
    const replica = await run(testReplica({}, { broadcaster }))
    await replica.consensus.logPin(pinOf(CIDS[0]!))
    expect(topic.sent).toEqual([])
    listening.push(PEER_B)
    for (const tellOf of listeners) tellOf(PEER_B)
    await until(() => topic.sent.length > 0)
    expect(decodeBroadcast(topic.sent[0]!.data)).toEqual(await headsOf(replica))
    topic.sent.length = 0
    await replica.consensus.logPin(pinOf(CIDS[1]!))
    const heads = await headsOf(replica)
    await until(() => topic.sent.some(({ data }) => decodeBroadcast(data).some((cid) => cid.equals(heads[0]))))
  })
})

/** Blocks of a replica that was the only writer, newest first. */
async function chainOf(replica: TestReplica): Promise<string[]> {
  const chain: string[] = []
  let [cid] = await headsOf(replica)
  while (cid !== undefined) {
    chain.push(blockIdOf(cid))
    const [link] = readBlock((await replica.consensus.set.blocks.get(cid))!).links
    cid = link === undefined ? undefined : cidOfBlockId(link)
  }
  return chain
}

it('an unpin stays in effect when the original of the pin arrives after it', async () => {
  const { replicas, blocks, exchange } = await cluster(2)
  const [author, joiner] = replicas as [TestReplica, TestReplica]
  const [removed, pinnedAgain] = CIDS.map((cid) => pinOf(cid, 'old')) as [Pin, Pin]
  for (const pin of [removed, pinnedAgain]) await author.consensus.logPin(pin)
  for (const pin of [removed, pinnedAgain]) await author.consensus.swapPin(pin, { ...pin, name: 'new' })
  blocks.isUnavailable = () => blocks.asked.length >= 2
  await exchange(0, 1)
  expect([await joiner.consensus.state.count(), joiner.consensus.set.isComplete]).toEqual([2, false])
  for (const pin of [removed, pinnedAgain]) await joiner.consensus.logUnpin(pin)
  await joiner.consensus.logPin({ ...pinnedAgain, name: 'again' })
  blocks.isUnavailable = () => false
  await exchange(0, 1)
  await until(
    'the unpin is finished',
    async () => Object.keys(await dump(joiner.datastore, '/ts/crdt/c/contested/')).length === 0
  )
  await exchange(1, 0)
  for (const { consensus } of replicas) {
    expect(await consensus.state.has(removed.cid)).toBe(false)
    expect(await consensus.state.get(pinnedAgain.cid)).toMatchObject({ name: 'again' })
  }
})

describe('a replica that has an edit of a pin, but not its original', () => {
  const EXPIRY = 1_900_000_000
  const original = { ...pinOf(CIDS[0]!, 'old'), expireAt: new Time(EXPIRY) }
  const edited = { ...original, name: 'new', expireAt: new Time(EXPIRY + 100) }

  async function withoutOriginal(): Promise<TestCluster & { joiner: TestReplica }> {
    const peers = await cluster(2)
    const [author, joiner] = peers.replicas as [TestReplica, TestReplica]
    await author.consensus.logPin(original)
    await author.consensus.swapPin(original, edited)
    peers.blocks.isUnavailable = () => peers.blocks.asked.length >= 1
    await peers.exchange(0, 1)
    expect(joiner.consensus.set.isComplete).toBe(false)
    return { ...peers, joiner }
  }

  async function nameOnceReconciled({ consensus, datastore }: TestReplica): Promise<string | undefined> {
    await until(
      'it has reconciled',
      async () => Object.keys(await dump(datastore, '/ts/crdt/c/contested/')).length === 0
    )
    return (await consensus.state.get(original.cid))?.name
  }

  it('keeps the pin when an outdated expiry is refused', async () => {
    const { joiner, blocks, exchange } = await withoutOriginal()
    await joiner.consensus.logUnpin(original, { ifUnchanged: true })
    blocks.isUnavailable = () => false
    await exchange(0, 1)
    expect(await nameOnceReconciled(joiner)).toBe('new')
  })
})

it('keeps a changed pin whose original is in changes that are given up', async () => {
  const { replicas, blocks, exchange } = await cluster(2)
  const [author, joiner] = replicas as [TestReplica, TestReplica]
  const pin = pinOf(CIDS[0]!, 'old')
  await author.consensus.logPin(pin)
  await author.consensus.swapPin(pin, { ...pin, name: 'new' })
  blocks.isUnavailable = () => blocks.asked.length >= 1
  await exchange(0, 1)
  expect(joiner.consensus.set.isComplete).toBe(false)
  await joiner.consensus.giveUpUnavailable()
  await until(
    'the marks are cleared',
    async () => Object.keys(await dump(joiner.datastore, '/ts/crdt/c/contested/')).length === 0
  )
  expect(await joiner.consensus.state.get(pin.cid)).toMatchObject({ name: 'new' })
})

it('logs once how to return to the full history, without commands that a follower lacks', async () => {
  const { logger, lines } = memoryLogger()
  const { consensus } = await run(testReplica({ history: 3_600_000 }, { logger }))
  for (const cid of CIDS) {
    await consensus.logPin(pinOf(cid))
    await consensus.set.compact()
  }
  expect(lines.filter((line) => line.includes('capacity.md'))).toHaveLength(1)
  expect(lines.join()).not.toContain('ipfs-cluster-service')
})

it('keeps a changed pin on other peers when it is published again from a damaged history base', async () => {
  const damaged = await run(testReplica({ history: 3_600_000 }))
  const pin = pinOf(CIDS[0]!, 'old')
  await damaged.consensus.logPin(pin)
  await damaged.consensus.set.compact()
  await damaged.datastore.delete('/ts/crdt/c/base/0/manifest')
  const { replicas, blocks, tell } = await cluster(1)
  const rebuilt = testReplica({ repairInterval: 3_600_000 }, { deltas: blocks })
  await rebuilt.datastore.open()
  await rebuilt.consensus.importStore(damaged.datastore)
  const { consensus } = await run(rebuilt)
  blocks.peers.push(consensus.set)
  await consensus.swapPin(pin, { ...pin, name: 'new' })
  await until('the old changes are unavailable', () => consensus.progress.state === 'incomplete')
  await consensus.giveUpUnavailable()
  await tell(0, consensus.heads)
  const other = replicas[0]!
  await other.consensus.giveUpUnavailable()
  await until(
    'the marks are cleared',
    async () => Object.keys(await dump(other.datastore, '/ts/crdt/c/contested/')).length === 0
  )
  expect(await other.consensus.state.get(pin.cid)).toMatchObject({ name: 'new' })
})
