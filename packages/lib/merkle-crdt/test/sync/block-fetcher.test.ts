import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { nullLogger } from '@ipfs-cluster/runtime'
import { blockUpon, chainOf, MapBlocks } from '@ipfs-cluster/testing/merkle-crdt/support'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it } from '@jest/globals'
import type { DeltaBlock } from '../../src/blocks/delta-block.ts'
import { readBlock } from '../../src/blocks/delta-block.ts'
import { MAX_BUFFERED_BLOCKS, MAX_MERGED_BLOCKS } from '../../src/defaults.ts'
import { RangeWalk } from '../../src/exchange/range-walk.ts'
import type { BlockId, DeltaSource, RangeRequest } from '../../src/index.ts'
import { Heads } from '../../src/set/heads.ts'
import { BlockFetcher } from '../../src/sync/block-fetcher.ts'

const running: Merger[] = []

afterEach(() => {
  for (const merger of running.splice(0)) merger.fetcher.stop()
})

/** Behaviour of the other peers. By default, the peer `other` has all blocks, and there are no ranges. */
interface Peers {
  /** Peers that support ranges. */
  providers?: () => string[]
  getRange?: NonNullable<DeltaSource['getRange']>
  /** The peer that sends a single block. */
  senderOf?: (id: BlockId) => string | Promise<string>
  stallTimeout?: number
  isTrusted?: (peer: string) => boolean
}

/** Merges what a fetcher gets, as a replica does, and records the requests. */
class Merger {
  readonly fetcher: BlockFetcher
  readonly merged = new Set<BlockId>()
  readonly missing = new Set<BlockId>()
  /** Blocks that were requested one by one. */
  readonly wants: BlockId[] = []
  /** Peers that were asked for a range. */
  readonly asks: string[] = []
  readonly heads = new Heads()
  /** Largest number of blocks in one merge. */
  largest = 0
  #wakeUp = Promise.withResolvers<void>()

  constructor(
    blocks: readonly DeltaBlock[],
    { providers, getRange, senderOf, isTrusted, stallTimeout = 60_000 }: Peers = {}
  ) {
    const byId = new Map(blocks.map((block) => [block.id, block]))
    const { merged, missing, wants, asks } = this
    const source: DeltaSource = {
      getBlock: async (id, { signal }) => {
        wants.push(id)
        await new Promise(setImmediate)
        const block = byId.get(id)
        if (block === undefined) await once(signal, 'abort')
        signal.throwIfAborted()
        return { block: block!, from: (await senderOf?.(id)) ?? 'other' }
      },
      ...(isTrusted && { isTrusted }),
      rangeProviders: () => providers?.() ?? [],
      getRange: (peer, request, options) => {
        asks.push(peer)
        return getRange?.(peer, request, options) ?? sendRange(blocks, request)
      }
    }
    this.fetcher = new BlockFetcher({
      replica: {
        blocks: new MapBlocks(),
        heads: this.heads,
        get isComplete() {
          return missing.size === 0
        },
        isMissing: (id) => missing.has(id),
        filterMerged: async (ids) => new Set(ids.filter((id) => merged.has(id)))
      },
      source,
      onChange: () => this.#wakeUp.resolve(),
      log: nullLogger.forComponent('test'),
      stallTimeout
    })
    running.push(this)
  }

  /** Merges a head with everything below it, as far as it is available. */
  async sync(head: DeltaBlock, from = 'other'): Promise<void> {
    this.fetcher.addHead({ id: head.id, from })
    await this.run()
  }

  async run(): Promise<void> {
    for (;;) {
      this.#wakeUp = Promise.withResolvers()
      this.fetcher.schedule()
      if (await this.mergeNext()) continue
      if (!this.fetcher.isActive) return
      await this.#wakeUp.promise
    }
  }

  async mergeNext(): Promise<boolean> {
    const arrivals = this.fetcher.next()
    if (arrivals.length === 0) return false
    await new Promise(setImmediate)
    for (const { block } of arrivals) {
      this.merged.add(block.id)
      this.missing.delete(block.id)
      for (const link of block.links) if (!this.merged.has(link)) this.missing.add(link)
    }
    this.largest = Math.max(this.largest, arrivals.length)
    this.fetcher.settle(arrivals)
    return true
  }
}

/** Blocks that a peer sends for a range, up to `limit`. */
async function* sendRange(
  blocks: readonly DeltaBlock[],
  request: RangeRequest,
  limit = Infinity,
  end: 'error' | 'stall' = 'error'
): AsyncGenerator<DeltaBlock[]> {
  for await (const bytes of new RangeWalk(new MapBlocks(blocks)).blocks(request)) {
    if (limit-- === 0) {
      if (end === 'stall') return
      throw new Error('the connection was lost')
    }
    yield [readBlock(bytes)]
  }
}

/** Layers of blocks below a single top block. Each block links to all blocks of the layer below. */
function ladder(height: number, width: number): DeltaBlock[] {
  const all: DeltaBlock[] = []
  for (let i = 0; i < height; i++) {
    const below = all.slice(-width)
    all.push(...Array.from({ length: width }, (_, j) => blockUpon(below, `${i} ${j}`)))
  }
  return [...all, blockUpon(all.slice(-width), 'top')]
}

describe('BlockFetcher', () => {
  it('fetches every block of a highly branched DAG once, one by one or in a range', async () => {
    const blocks = ladder(30, 5)
    const single = new Merger(blocks)
    await single.sync(blocks.at(-1)!)
    expect([single.merged.size, single.wants.length]).toEqual([151, 151])

    const ranged = new Merger(blocks, { providers: () => ['a', 'b'], senderOf: () => 'b' })
    await ranged.sync(blocks.at(-1)!)
    expect([ranged.merged.size, ranged.wants.length, ranged.asks]).toEqual([151, 1, ['b']])
  })

  it('requests the rest from the next peer after a failure, and then from all', async () => {
    const blocks = ladder(20, 3)
    const merger = new Merger(blocks, {
      providers: () => ['a', 'b'],
      getRange: (_peer, request) => sendRange(blocks, request, 20)
    })
    await merger.sync(blocks.at(-1)!)
    expect([merger.merged.size, merger.asks]).toEqual([61, ['a', 'b']])
    expect(merger.wants).toHaveLength(21)
  })

  it('requests a range again from a peer that had nothing but provides a block now', async () => {
    const blocks = chainOf(400)
    const merger: Merger = new Merger(blocks, {
      providers: () => ['ahead'],
      senderOf: () => 'ahead',
      getRange: (_peer, request) => sendRange(blocks.slice(merger.wants.length < 10 ? 380 : 0), request)
    })
    await merger.sync(blocks.at(-1)!)
    expect(merger.merged.size).toBe(400)
    expect(merger.asks.length).toBeLessThan(10)
    expect(merger.wants.length).toBeLessThan(40)
  })

  it('requests a range from a peer that connects while single blocks are fetched', async () => {
    const blocks = chainOf(400)
    const merger: Merger = new Merger(blocks, { providers: () => (merger.wants.length < 10 ? [] : ['new']) })
    await merger.sync(blocks.at(-1)!)
    expect([merger.merged.size, merger.asks, merger.wants.length]).toEqual([400, ['new'], 10])
  })

  it.each([0, 20])(
    'continues with others when a peer stalls after %d blocks, and asks it again later',
    async (count) => {
      const blocks = chainOf(100)
      const merger: Merger = new Merger(blocks, {
        stallTimeout: 1,
        providers: () => ['gone'],
        getRange: async function* (_peer, request, { signal }) {
          yield* sendRange(blocks, request, merger.asks.length > 1 ? 0 : count, 'stall')
          if (!signal.aborted) await once(signal, 'abort')
          signal.throwIfAborted()
        }
      })
      await merger.sync(blocks.at(-1)!)
      expect(merger.merged.size).toBe(100)
      expect(merger.asks).toHaveLength(count === 0 ? 1 : 2)
      expect(merger.wants).toHaveLength(100 - count)
    }
  )

  it('waits for a slow peer that provides blocks', async () => {
    const blocks = chainOf(400)
    const isAsked = Promise.withResolvers<void>()
    const merger: Merger = new Merger(blocks, {
      stallTimeout: 1,
      providers: () => ['slow'],
      senderOf: () => {
        if (merger.asks.length > 0) isAsked.resolve()
        return 'slow'
      },
      getRange: async function* (_peer, request) {
        await isAsked.promise
        await new Promise(setImmediate)
        yield* sendRange(blocks, request)
      }
    })
    await merger.sync(blocks.at(-1)!)
    expect([merger.merged.size, merger.asks]).toEqual([400, ['slow']])
    expect(merger.wants.length).toBeLessThan(40)
  })

  it('drops a peer that sends blocks that were not requested', async () => {
    const blocks = chainOf(10)
    const merger = new Merger(blocks, {
      providers: () => ['liar'],
      getRange: async function* () {
        yield [blocks[0]!]
      }
    })
    await merger.sync(blocks.at(-1)!)
    expect([merger.merged.size, merger.asks, merger.wants.length]).toEqual([10, ['liar'], 10])
  })

  it('stops at merged blocks', async () => {
    const blocks = chainOf(20)
    for (const providers of [() => [], () => ['a']]) {
      const merger = new Merger(blocks, { providers })
      for (const { id } of blocks.slice(0, 12)) merger.merged.add(id)
      await merger.sync(blocks.at(-1)!)
      expect([merger.merged.size, merger.wants.length]).toEqual([20, providers().length === 0 ? 8 : 1])
    }
  })

  it('fetches a gap below the heads that a check has found', async () => {
    const blocks = chainOf(20)
    const { id, cid } = blocks.at(-1)!
    const merger = new Merger(blocks, { providers: () => ['a'] })
    merger.heads.set({ id, cid, height: 20 })
    for (const block of blocks) merger.merged.add(block.id)
    await merger.run()
    for (const lost of blocks.slice(5, 10)) merger.merged.delete(lost.id)
    merger.missing.add(blocks[9]!.id)
    merger.fetcher.resume(merger.missing)
    await merger.run()
    expect([merger.merged.size, merger.asks, merger.wants]).toEqual([20, ['a'], []])
  })

  it('ends the request for a block that a peer pushes', async () => {
    const [below, pushed] = chainOf(2)
    const merger = new Merger([below!])
    const synced = merger.sync(pushed!)
    await until(() => merger.wants.length === 1)
    merger.fetcher.addPushed([pushed!], 'maker')
    await synced
    expect([...merger.merged]).toEqual([pushed!.id, below!.id])
    expect(merger.wants).toEqual([pushed!.id, below!.id])
  })

  it('reads a range only as fast as blocks are merged', async () => {
    const blocks = chainOf(2000)
    let sent = 0
    const merger = new Merger(blocks, {
      providers: () => ['a'],
      getRange: async function* (_peer, request) {
        for await (const batch of sendRange(blocks, request)) {
          sent++
          yield batch
        }
      }
    })
    merger.fetcher.addHead({ id: blocks.at(-1)!.id, from: 'a' })
    merger.fetcher.schedule()
    await until(() => sent >= MAX_BUFFERED_BLOCKS - 1)
    for (let i = 0; i < 100; i++) await new Promise(setImmediate)
    expect(sent).toBeLessThanOrEqual(MAX_BUFFERED_BLOCKS)
    await merger.run()
    expect([merger.merged.size, merger.largest]).toEqual([2000, MAX_MERGED_BLOCKS])
  })

  it('fetches pushed blocks later when there is no capacity for them', async () => {
    const blocks = chainOf(MAX_BUFFERED_BLOCKS + 100)
    const merger = new Merger(blocks)
    for (const block of blocks) merger.fetcher.addPushed([block], 'maker')
    await merger.run()
    expect(merger.merged.size).toBe(blocks.length)
    expect(merger.wants).toHaveLength(100)
  })

  it('keeps a block that no peer has as unavailable, and gets it when a peer pushes it', async () => {
    const [lost, head] = chainOf(2)
    const merger = new Merger([head!])
    const synced = merger.sync(head!)
    await until(() => merger.missing.has(lost!.id) && merger.wants.length === 2)
    merger.fetcher.clear()
    await synced
    expect([...merger.fetcher.unavailable]).toEqual([lost!.id])
    merger.fetcher.addPushed([lost!], 'maker')
    await merger.run()
    expect([merger.merged.size, merger.fetcher.unavailable.size]).toEqual([2, 0])
  })
})

describe('ranges of untrusted peers', () => {
  const blocks = ladder(200, 1)
  const head = blocks.at(-1)!
  const followers = Array.from({ length: 100 }, (_, i) => `follower ${i}`)
  const isTrusted = (peer: string): boolean => peer === 'trusted'

  it('are not requested while a trusted peer has them', async () => {
    const merger = new Merger(blocks, {
      providers: () => [...followers, 'trusted'],
      senderOf: () => 'follower 0',
      isTrusted
    })
    await merger.sync(head)
    expect(merger.merged.size).toBe(blocks.length)
    expect(new Set(merger.asks)).toEqual(new Set(['trusted']))
  })

  const responders: Record<string, (request: RangeRequest, signal: AbortSignal) => AsyncGenerator<DeltaBlock[]>> = {
    async *silent(_, signal) {
      yield await sleep(600_000, [], { signal })
    },
    async *slow(request, signal) {
      for await (const batch of sendRange(blocks, request)) yield await sleep(20, batch, { signal })
    },
    async *endless(_, signal) {
      for (;;) yield await sleep(1, [head], { signal })
    },
    async *lying() {
      yield [blockUpon([], 'not requested')]
    }
  }

  it.each(Object.entries(responders))('do not delay the sync if the peer is %s', async (_, respond) => {
    let hasSent = false
    const merger: Merger = new Merger(blocks, {
      providers: () => followers,
      getRange: (_peer, request, { signal }) => respond(request, signal),
      // One follower provides the head, and the other blocks come from a peer without ranges.
      senderOf: () => {
        if (hasSent) return 'trusted'
        hasSent = true
        return 'follower 7'
      },
      isTrusted,
      stallTimeout: 100
    })
    await merger.sync(head)
    expect(merger.merged.size).toBe(blocks.length)
    expect(merger.asks).toEqual(['follower 7'])
    expect(merger.wants.length).toBeGreaterThan(blocks.length / 2)
  })
})

describe('a paused fetcher', () => {
  it('ends its range, and fetches the rest afterwards', async () => {
    const blocks = chainOf(10)
    const merger: Merger = new Merger(blocks, {
      providers: () => ['other'],
      async *getRange(_, request, { signal }) {
        if (merger.asks.length > 1) return yield* sendRange(blocks, request)
        yield* sendRange(blocks, request, 3, 'stall')
        await once(signal, 'abort')
      }
    })
    const synced = merger.sync(blocks.at(-1)!)
    await until(() => merger.merged.size === 4)
    await merger.fetcher.whilePaused(() => synced)
    expect(merger.merged.size).toBe(4)
    await merger.run()
    expect(merger.merged.size).toBe(10)
  })
})
