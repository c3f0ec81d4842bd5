import { memoryDatastore } from '@ipfs-cluster/datastore'
import { EventBus } from '@ipfs-cluster/runtime'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { dump, PEER_A, PEER_B, testSet, TestTopic } from '@ipfs-cluster/testing/merkle-crdt/replicas'
import type { TestSet } from '@ipfs-cluster/testing/merkle-crdt/replicas'
import { blockUpon, chainOf, someCid } from '@ipfs-cluster/testing/merkle-crdt/support'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import type { MultihashDigest } from 'multiformats'
import type { BlockId, DeltaSource, ReceivedBlock } from '../../src/index.ts'
import { encodeBroadcast } from '../../src/sync/broadcast.ts'
import {
  CONTENDED_FETCH_TIMEOUT,
  FETCH_TIMEOUT,
  FIRST_HEADS_TIMEOUT,
  MAX_FETCHES,
  MAX_FETCHES_PER_PEER,
  MAX_LINKS,
  RETRY_PAUSE
} from '../../src/defaults.ts'
import { makeBlock, readBlock } from '../../src/blocks/delta-block.ts'
import type { DeltaBlock } from '../../src/blocks/delta-block.ts'

/** A block source whose requests wait until the block is added. */
class PendingBlocks {
  readonly #there = new Map<BlockId, Uint8Array>()
  readonly #awaited = new Map<BlockId, () => void>()
  /** Requested blocks, in order. */
  readonly asked: BlockId[] = []
  /** Number of cancelled requests. */
  stopped = 0

  add(...blocks: readonly DeltaBlock[]): void {
    for (const { id, bytes } of blocks) {
      this.#there.set(id, bytes)
      this.#awaited.get(id)?.()
    }
  }

  async getBlock(id: BlockId, { signal }: { signal: AbortSignal }): Promise<ReceivedBlock> {
    this.asked.push(id)
    if (!this.#there.has(id)) {
      await new Promise<void>((resolve, reject) => {
        this.#awaited.set(id, resolve)
        signal.addEventListener('abort', () => {
          this.stopped++
          reject(signal.reason as Error)
        })
      })
    }
    return { block: readBlock(this.#there.get(id)!), from: PEER_B }
  }
}

let replica: TestSet
let blocks: PendingBlocks
let topic: TestTopic
let lines: string[]
let subscribers: EventBus<{ joined: string }>

beforeEach(async () => {
  jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask', 'setImmediate'] })
  blocks = new PendingBlocks()
  topic = new TestTopic()
  const logger = memoryLogger()
  lines = logger.lines
  subscribers = new EventBus()
  const onSubscriber = (listener: (peer: string) => void): (() => void) => subscribers.on('joined', listener)
  const broadcaster = { ...topic.broadcaster('self'), onSubscriber }
  const components = { deltas: blocks, broadcaster, logger: logger.logger }
  replica = testSet({ repairInterval: 3_600_000 }, components)
  await replica.start()
})

afterEach(async () => {
  await replica.stop()
  jest.useRealTimers()
})

/** Runs all pending microtasks and immediate callbacks. */
async function settle(): Promise<void> {
  for (let i = 0; i < 50; i++) await new Promise((resolve) => setImmediate(resolve))
}

async function pass(milliseconds: number): Promise<void> {
  jest.advanceTimersByTime(milliseconds)
  await settle()
}

async function tell(heads: readonly DeltaBlock[], from = PEER_B): Promise<void> {
  topic.deliver({ from, data: encodeBroadcast(heads.map(({ cid }) => cid)) })
  await settle()
}

const isMerged = async ({ id }: DeltaBlock): Promise<boolean> => (await replica.set.filterMerged([id])).has(id)

/** A delta block with that many missing links. */
function uponLost(label: string, count: number): DeltaBlock {
  const lost = Array.from({ length: count }, (_, i) => blockUpon([], `${label} ${i}`).cid)
  return makeBlock({ elements: [], tombstones: [], priority: 2 }, inOrder(lost))
}

const inOrder = (links: readonly CID[]): CID[] => links.toSorted((a, b) => Buffer.compare(a.bytes, b.bytes))

describe('a join that takes longer than a fetch', () => {
  it('neither reports nor skips the blocks of the base as unavailable', async () => {
    const transfer = Promise.withResolvers<never>()
    const report = { isArchive: false, isPruned: true, hasBlocks: false, blocks: 1, size: 1 }
    Object.assign(blocks, {
      rangeProviders: () => [PEER_B],
      getHistory: async (_, folded) => ({ ...report, folded }),
      async *getBase() {
        yield await transfer.promise
      }
    } satisfies Partial<DeltaSource>)
    const top = uponLost('compacted', 1)
    blocks.add(top)
    await tell([top])
    while (!(await replica.set.historyStatus()).isJoining) await pass(5000)
    await pass(FETCH_TIMEOUT)
    const { progress } = replica.set
    await replica.set.giveUpUnavailable()
    transfer.reject(new Error('the connection was lost'))
    await settle()
    expect(progress).toMatchObject({ state: 'syncing', unavailable: 0 })
    expect(replica.set.progress).toMatchObject({ state: 'incomplete', unavailable: 1 })
  })
})

describe('a replica that cannot store changes', () => {
  it('reports that some are missing until a merge succeeds', async () => {
    const chain = chainOf(2)
    blocks.add(...chain)
    const batch = jest.spyOn(replica.datastore, 'batch').mockRejectedValue(new Error('no space left on device'))
    await tell(chain.slice(-1))
    expect(replica.set.progress).toMatchObject({ state: 'incomplete', missing: 1 })
    batch.mockRestore()
    await tell(chain.slice(-1))
    expect(replica.set.progress).toMatchObject({ state: 'complete', missing: 0 })
  })
})

describe('a replica that lacks blocks that no peer has', () => {
  it('merges new heads at once', async () => {
    const hollow = uponLost('lost', 1000)
    blocks.add(hollow)
    await tell([hollow])
    const head = blockUpon([], 'new')
    blocks.add(head)
    await tell([head])
    expect([await isMerged(head), blocks.stopped]).toEqual([true, 0])
    expect(replica.set.progress).toMatchObject({ state: 'syncing', missing: 1000 })
  })

  it('merges new heads at once despite heads that no peer has', async () => {
    await tell(
      Array.from({ length: 1000 }, (_, i) => blockUpon([], `made up ${i}`)),
      PEER_A
    )
    const head = blockUpon([], 'new')
    blocks.add(head)
    await tell([head])
    expect([await isMerged(head), blocks.stopped]).toEqual([true, 0])
  })

  it('fetches blocks below new heads at once, unless the same peer announced the missing ones', async () => {
    const hollow = uponLost('lost', 1000)
    blocks.add(hollow)
    await tell([hollow], PEER_A)
    const chain = chainOf(30)
    blocks.add(...chain)
    await tell(chain.slice(-1))
    expect(await Promise.all(chain.map(isMerged))).toEqual(chain.map(() => true))
    expect(blocks.stopped).toBe(0)

    await pass(CONTENDED_FETCH_TIMEOUT)
    const other = chainOf(30, 20)
    blocks.add(...other)
    await tell(other.slice(-1), PEER_A)
    expect(await Promise.all(other.map(isMerged))).toEqual(other.map(() => true))
    expect(replica.set.progress).toMatchObject({ state: 'incomplete', missing: 1000, unavailable: 1000 })
  })

  it('retries them with backoff, logs it once, and merges those that turn up', async () => {
    const hollow = uponLost('lost', 2)
    blocks.add(hollow)
    await tell([hollow])
    const asked = (): number => blocks.asked.length - 1
    expect(asked()).toBe(2)
    const times: number[] = []
    for (let seconds = 0; seconds < 3 * 3600; seconds += 5) {
      const before = asked()
      await pass(5000)
      if (asked() > before) times.push(seconds)
    }
    const pauses = times.slice(1).map((time, i) => time - (times[i] ?? 0))
    expect(Math.min(...pauses.slice(-5))).toBeGreaterThanOrEqual(RETRY_PAUSE.max / 2000)
    expect(times.length).toBeGreaterThan(10)
    expect(lines.filter((line) => line.includes('changes are missing'))).toHaveLength(1)
    blocks.add(blockUpon([], 'lost 0'), blockUpon([], 'lost 1'))
    for (let passed = 0; passed < 2 * RETRY_PAUSE.max; passed += 60_000) await pass(60_000)
    expect(replica.set.progress).toMatchObject({ state: 'complete', missing: 0, unavailable: 0 })
  })

  it('retries them soon after a peer has joined', async () => {
    const hollow = uponLost('lost', 2)
    blocks.add(hollow)
    await tell([hollow])
    for (let hours = 0; hours < 3; hours++) for (let i = 0; i < 60; i++) await pass(60_000)
    blocks.add(blockUpon([], 'lost 0'), blockUpon([], 'lost 1'))
    subscribers.emit('joined', PEER_A)
    await pass(RETRY_PAUSE.initial)
    expect(replica.set.isComplete).toBe(true)
  })

  it('rejects blocks with invalid or too many links', async () => {
    const linkOf = (digest: MultihashDigest): CID => CID.createV1(0x70, digest)
    const [nothing, many] = [
      [linkOf(Digest.create(0, new Uint8Array(10)))],
      Array.from({ length: MAX_LINKS + 1 }, (_, i) => linkOf(someCid(`${i}`).multihash))
    ].map((links) => makeBlock({ elements: [], tombstones: [], priority: 2 }, inOrder(links)))
    blocks.add(nothing!, many!)
    await tell([nothing!, many!])
    expect(blocks.asked).toHaveLength(2)
    expect(replica.set.progress).toMatchObject({ state: 'complete', highestHeight: 0 })
  })

  it('limits concurrent fetches of them', async () => {
    const hollow = uponLost('lost', 1000)
    blocks.add(hollow)
    await tell([hollow])
    expect(blocks.asked).toHaveLength(1 + MAX_FETCHES_PER_PEER.link)
    await pass(CONTENDED_FETCH_TIMEOUT)
    expect(blocks.asked).toHaveLength(1 + MAX_FETCHES_PER_PEER.link + MAX_FETCHES.retry)
  })

  it('gives them up on request, and still merges them if they turn up', async () => {
    const isKept = async (): Promise<boolean> => (await replica.set.get('KEY')) !== undefined
    await replica.put('KEY')
    const hollow = uponLost('lost', 3)
    blocks.add(hollow)
    await tell([hollow])
    await replica.set.giveUpUnavailable()
    expect(replica.set.progress).toMatchObject({ state: 'syncing', missing: 3 })
    await pass(10 * 60_000)
    await replica.set.giveUpUnavailable()
    expect(replica.set.progress).toMatchObject({ state: 'complete', missing: 0, unavailable: 0 })
    expect(await dump(replica.datastore, '/ts/crdt/c/missing/')).toEqual({})

    await replica.stop()
    await replica.start()
    expect(replica.set.isComplete).toBe(true)
    expect(await isKept()).toBe(true)
    const found = blockUpon([], 'lost 1')
    blocks.add(found)
    await tell([found])
    expect(await isMerged(found)).toBe(true)
    expect(await isKept()).toBe(true)
  })
})

it('a replica merges the blocks of a range together', async () => {
  const chain = chainOf(40)
  const head = chain.at(-1)!
  const datastore = memoryDatastore()
  const deltas: DeltaSource = {
    getBlock: async () => ({ block: head, from: PEER_B }),
    rangeProviders: () => [PEER_B],
    getRange: async function* () {
      yield chain.slice(0, -1).reverse()
    }
  }
  const other = testSet({}, { datastore, deltas, broadcaster: topic.broadcaster('other') })
  await other.start()
  const batch = jest.spyOn(datastore, 'batch')
  await tell([head])
  expect(await Promise.all(chain.map(async ({ id }) => (await other.set.filterMerged([id])).size))).toEqual(
    chain.map(() => 1)
  )
  expect(batch.mock.calls.length).toBeLessThanOrEqual(3)
  await other.stop()
})

describe('a replica that has just started', () => {
  let hasCaughtUp: boolean

  beforeEach(() => {
    hasCaughtUp = false
    void replica.set.caughtUp().then(() => (hasCaughtUp = true))
  })

  it('has caught up when the heads announced first are merged, with everything below', async () => {
    const chain = chainOf(3)
    await tell(chain.slice(-1))
    blocks.add(...chain.slice(1))
    await pass(FIRST_HEADS_TIMEOUT)
    expect(hasCaughtUp).toBe(false)
    blocks.add(...chain)
    await settle()
    expect(hasCaughtUp).toBe(true)
  })

  it('waits for a while for announcements of others', async () => {
    await pass(FIRST_HEADS_TIMEOUT - 1)
    expect(hasCaughtUp).toBe(false)
    await pass(1)
    expect(hasCaughtUp).toBe(true)
  })
})
