import { rawBlock, ServingHost } from '@ipfs-cluster/testing/ipfs-node/exchange/direct/support'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { streamPair } from '@libp2p/utils'
import { Uint8ArrayList } from 'uint8arraylist'
import { MessageSender } from '../../src/exchange/bitswap/message-sender.ts'
import { BlockClient } from '../../src/exchange/direct/block-client.ts'
import { BlockServer } from '../../src/exchange/direct/block-server.ts'
import { SharedWants } from '../../src/exchange/shared-wants.ts'
import { BandwidthLimiter } from '../../src/exchange/bandwidth-limiter.ts'
import { keyOf } from '../../src/store/block-store.ts'

beforeEach(() => void jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask', 'setImmediate'] }))
afterEach(() => void jest.useRealTimers())

/** Advances the fake clock until a promise settles. @returns the seconds that have passed */
async function secondsFor(work: Promise<unknown>, step = 1000): Promise<number> {
  const startedAt = performance.now()
  let endedAt: number | undefined
  const onEnd = (): void => {
    endedAt = performance.now()
  }
  work.then(onEnd, onEnd)
  while (endedAt === undefined) await jest.advanceTimersByTimeAsync(step)
  await work
  return (endedAt - startedAt) / 1000
}

describe('BandwidthLimiter', () => {
  it('allows a burst of one second after any idle time', async () => {
    const limiter = new BandwidthLimiter(1000)
    jest.advanceTimersByTime(60_000)
    await limiter.take(5000)
    expect(await secondsFor(limiter.take(1))).toBe(4)
  })

  it('lets flows take turns', async () => {
    const limiter = new BandwidthLimiter(1000)
    await limiter.take(2000)
    const a = { name: 'a' }
    const b = { name: 'b' }
    let order = ''
    await secondsFor(
      Promise.all([a, a, a, b, b].map((flow) => limiter.take(1000, { flow }).then(() => (order += flow.name))))
    )
    expect(order).toBe('ababa')
  })

  it('takes nothing for an aborted call', async () => {
    const limiter = new BandwidthLimiter(1000)
    await limiter.take(2000)
    const abort = new AbortController()
    const taking = limiter.take(9000, { signal: abort.signal })
    abort.abort(new Error('canceled'))
    await expect(taking).rejects.toThrow('canceled')
    expect(await secondsFor(limiter.take(1))).toBe(1)
  })
})

describe('a download limit', () => {
  it.each([100_000, 1_000_000])('holds for blocks of %d bytes, and counts shared wants once', async (size) => {
    const block = new Uint8Array(size)
    const wants = new SharedWants(async () => block, undefined, new BandwidthLimiter(1_000_000))
    const cids = Array.from({ length: 30_000_000 / size }, (_, i) => rawBlock(`${i}`).cid)
    const seconds = await secondsFor(Promise.all([...cids, ...cids].map((cid) => wants.want(cid))))
    expect(Math.abs(seconds - 30)).toBeLessThan(3)
  })
})

describe('an upload limit', () => {
  it('does not time out a direct transfer whose block takes over a minute', async () => {
    const { cid, bytes } = rawBlock('x'.repeat(100_000))
    const { blocks, store, neighbors } = new ServingHost()
    blocks.set(keyOf(cid.multihash.bytes), bytes)
    const server = new BlockServer({
      store,
      members: neighbors.members,
      log: neighbors.log,
      upload: new BandwidthLimiter(1000)
    })
    const opening = streamPair()
    await secondsFor(opening, 1)
    const [outbound, inbound] = await opening
    void server.serve(inbound, 'client')
    const request = new BlockClient(async () => outbound).request(cid, new AbortController().signal)
    expect(await secondsFor(request)).toBeGreaterThan(90)
    expect(await request).toHaveLength(bytes.length)
  })

  it('delays a Bitswap message beyond the send timeout', async () => {
    const opening = streamPair()
    await secondsFor(opening, 1)
    const [outbound] = await opening
    const sender = new MessageSender(
      async () => outbound,
      { hold: () => {}, release: () => {} },
      new BandwidthLimiter(1000)
    )
    expect(await secondsFor(sender.send(new Uint8ArrayList(new Uint8Array(100_000))))).toBeGreaterThan(90)
  })
})
