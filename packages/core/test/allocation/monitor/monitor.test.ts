import { metricOf, PEERS } from '@ipfs-cluster/testing/core/allocation/monitor/metrics'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { peerIdFromBytes } from '@ipfs-cluster/api'
import type { Metric } from '@ipfs-cluster/api'
import { startAll, stopAll } from '@ipfs-cluster/runtime'
import type { Informer } from '../../../src/allocation/informer/index.ts'
import { PUBLISH_DELAY, SPREAD_PER_MEMBER } from '../../../src/allocation/monitor/defaults.ts'
import type { Monitor, MonitorComponents, MonitorInit } from '../../../src/allocation/monitor/index.ts'
import { decodeMetric, encodeMetric, monitor } from '../../../src/allocation/monitor/index.ts'
import type { Pubsub, PubsubMessage } from '../../../src/network/index.ts'

const [SELF, OTHER] = PEERS
const SECOND = 1_000_000_000n

beforeEach(() => {
  jest.useFakeTimers({ now: 1_700_000_000_000 })
})
afterEach(() => {
  jest.useRealTimers()
})

/** A topic whose other end is controlled by the test. */
class FakePubsub {
  readonly sent: Metric[] = []
  /** When each metric was sent, in milliseconds. */
  readonly sentAt: number[] = []
  /** The recipients of the last metric of each name. Undefined means all peers. */
  readonly audiences = new Map<string, readonly string[] | undefined>()
  readonly subscribers: string[] = []
  isDown = false
  #handler: (message: PubsubMessage) => void = () => {}
  #onSubscriber: (peer: string) => void = () => {}

  topic: Pubsub['topic'] = (name) => ({
    name,
    publish: async (data, { to } = {}) => {
      if (this.isDown) throw new Error('nobody there')
      this.sent.push(decodeMetric(data))
      this.audiences.set(decodeMetric(data).name, to)
      this.sentAt.push(performance.now())
    },
    subscribe: (handler) => {
      this.#handler = handler
      return () => (this.#handler = () => {})
    },
    subscribers: () => this.subscribers,
    onSubscriber: (listener) => {
      this.#onSubscriber = listener
      return () => {}
    }
  })

  receive(data: Uint8Array, from: string = OTHER): void {
    this.#handler({ from, data })
  }

  /** @param from - who signs it; the peer that the metric is about when absent */
  tell(parts: Partial<Metric>, from?: string): void {
    const metric = metricOf({ peer: OTHER, expire: now() + 30n * SECOND, ...parts })
    this.receive(encodeMetric(metric), from ?? metric.peer)
  }

  join(peer: string): void {
    this.subscribers.push(peer)
    this.#onSubscriber(peer)
  }

  names(): string[] {
    return this.sent.map(({ name }) => name)
  }
}

const now = (): bigint => BigInt(Date.now()) * 1_000_000n
const running: Monitor[] = []

afterEach(async () => {
  await Promise.all(running.splice(0).map((each) => stopAll([each])))
})

async function start(
  init: MonitorInit = {},
  components: Partial<MonitorComponents> = {}
): Promise<{ metrics: Monitor; pubsub: FakePubsub; lines: string[] }> {
  const { logger, lines } = memoryLogger()
  const pubsub = new FakePubsub()
  const ping = async (): Promise<string> => '{"peer_name":"self"}'
  const metrics = monitor(init)({ logger, peerId: SELF, pubsub, ping, informers: [], ...components })
  running.push(metrics)
  await startAll([metrics])
  await pass(PUBLISH_DELAY / 1000)
  return { metrics, pubsub, lines }
}

async function pass(seconds: number): Promise<void> {
  await jest.advanceTimersByTimeAsync(seconds * 1000)
}

function informer(read: () => Promise<string>): Informer {
  return { name: 'disk', ttl: 30_000, read: async () => [{ name: 'freespace', value: await read(), weight: 5n }] }
}

describe('the local metrics', () => {
  it('include a ping at startup and in every interval, with twice that TTL', async () => {
    const begin = now()
    const { pubsub } = await start({ pingInterval: 10_000 })
    expect(pubsub.names()).toEqual(['ping'])
    expect(pubsub.sent[0]).toMatchObject({ peer: SELF, value: '{"peer_name":"self"}', valid: true, weight: 0n })
    expect(pubsub.sent[0]?.expire).toBe(begin + 20n * SECOND)
    await pass(25)
    expect(pubsub.names()).toHaveLength(3)
  })

  it('are read from the informers twice per TTL', async () => {
    let reads = 0
    const { metrics, pubsub } = await start({}, { informers: [informer(async () => String(++reads))] })
    await pass(31)
    expect(pubsub.sent.filter(({ name }) => name === 'freespace').map(({ value }) => value)).toEqual(['1', '2', '3'])
    expect(metrics.latest('freespace')).toMatchObject([{ peer: SELF, value: '3', weight: 5n }])
  })

  it('are published together even if one informer is slower', async () => {
    const slow = async (): Promise<string> => {
      await new Promise((resolve) => setTimeout(resolve, PUBLISH_DELAY / 2))
      return '1'
    }
    const { pubsub } = await start({}, { informers: [informer(slow)] })
    await pass(3600)
    expect(pubsub.sent).toHaveLength(2 * 241)
    expect(new Set(pubsub.sentAt).size).toBe(241)
  })

  it('are published in step with other peers, regardless of start time', async () => {
    const first = await start()
    await pass(7.3)
    const second = await start()
    await pass(60)
    const [a = 0, b = 0] = [first, second].map(({ pubsub }) => pubsub.sentAt.at(-1))
    expect(Math.abs(a - b)).toBeLessThanOrEqual(SPREAD_PER_MEMBER + 1)
  })

  it('do not wait for an informer that hangs', async () => {
    const hanging: Informer = {
      ...informer(async () => ''),
      read: ({ signal } = {}) => new Promise((resolve) => signal?.addEventListener('abort', () => resolve([])))
    }
    const { pubsub } = await start({}, { informers: [hanging] })
    await pass(30)
    expect(pubsub.names()).toEqual(['ping', 'ping', 'ping'])
  })

  it('are retried sooner after a failure, with rate-limited logging', async () => {
    let reads = 0
    const fail = async (): Promise<string> => {
      reads++
      throw new Error('IPFS is down')
    }
    const { metrics, lines } = await start({}, { informers: [informer(fail)] })
    await pass(30)
    expect(reads).toBe(5)
    expect(lines).toEqual(['disk could not be measured: IPFS is down'])
    expect(metrics.latest('freespace')).toEqual([])
  })

  it('are stored locally even if they cannot be published', async () => {
    const { metrics, pubsub } = await start()
    pubsub.isDown = true
    await pass(60)
    expect(metrics.latest('ping')).toHaveLength(1)
  })

  it('are measured immediately on request', async () => {
    let reads = 0
    const { metrics } = await start({}, { informers: [informer(async () => String(++reads))] })
    metrics.measureNow()
    await pass(0)
    expect(reads).toBe(2)
  })

  it('are republished soon after a peer joins a small cluster', async () => {
    const { pubsub } = await start({}, { informers: [informer(async () => '1')] })
    pubsub.sent.splice(0)
    for (let i = 0; i < 3; i++) {
      pubsub.join(OTHER)
      await pass(1)
      expect(pubsub.names()).toHaveLength(2 * (i + 1))
    }
  })

  it('are republished once for a burst of new peers', async () => {
    const { pubsub } = await start({}, { informers: [informer(async () => '1')] })
    for (let n = 0; n < 100; n++) pubsub.tell({ name: 'ping', peer: peerIdFromBytes(member(n)) })
    pubsub.sent.splice(0)
    for (let i = 0; i < 100; i++) pubsub.join(OTHER)
    await pass(1)
    expect(pubsub.names()).toEqual(['ping', 'freespace'])
    for (let i = 0; i < 4; i++) {
      pubsub.join(OTHER)
      await pass(1)
    }
    expect(pubsub.names()).toHaveLength(2)
    await pass(2)
    expect(pubsub.names()).toHaveLength(4)
  })

  it('needs no network', async () => {
    const { logger } = memoryLogger()
    const metrics = monitor()({ logger, peerId: SELF, ping: async () => 'x', informers: [] })
    running.push(metrics)
    await startAll([metrics])
    await pass(0)
    expect(metrics.latest('ping')).toMatchObject([{ peer: SELF, value: 'x' }])
    expect(metrics.alerts()).toEqual([])
  })
})

describe('a metric from another peer', () => {
  it('counts until it expires', async () => {
    const { metrics, pubsub } = await start()
    pubsub.tell({ value: 'here' })
    const [mine, theirs] = metrics.latest('ping')
    expect(mine?.peer).toBe(SELF)
    expect(theirs).toMatchObject({ peer: OTHER, value: 'here', receivedAt: now() })
    await pass(30)
    expect(metrics.latest('ping').map(({ peer }) => peer)).toEqual([SELF])
  })

  it('is ignored if it is malformed, or about another peer', async () => {
    const { metrics, pubsub } = await start()
    pubsub.receive(new Uint8Array([0xc1, 1, 2]))
    pubsub.receive(new Uint8Array())
    pubsub.tell({ peer: SELF, value: 'forged' }, OTHER)
    pubsub.tell({ peer: peerIdFromBytes(member(1)), value: 'forged' }, OTHER)
    pubsub.tell({ value: 'fine' })
    expect(metrics.latest('ping').map(({ value }) => value)).toEqual(['{"peer_name":"self"}', 'fine'])
  })

  it('counts only for members if there is a peerset', async () => {
    const { metrics, pubsub } = await start({}, { peerset: () => [SELF] })
    pubsub.tell({})
    expect(metrics.latest('ping').map(({ peer }) => peer)).toEqual([SELF])
  })

  it('is assumed for a peer that has just connected', async () => {
    const { metrics, pubsub } = await start({ pingInterval: 5000 })
    metrics.assumeAlive(OTHER)
    expect(metrics.latest('ping')).toMatchObject([{ peer: SELF }, { peer: OTHER, value: '' }])
    expect(pubsub.names()).toEqual(['ping'])
    await pass(10)
    expect(metrics.latest('ping').map(({ peer }) => peer)).toEqual([SELF])
  })

  it('is kept when the peer reconnects', async () => {
    const { metrics, pubsub } = await start({ pingInterval: 5000 })
    pubsub.tell({ name: 'ping', value: 'its name' })
    metrics.assumeAlive(OTHER)
    expect(metrics.latest('ping')).toMatchObject([{ peer: SELF }, { peer: OTHER, value: 'its name' }])
  })
})

describe('alerts', () => {
  it('report an expired metric once, until it was renewed', async () => {
    const { metrics, pubsub, lines } = await start({ checkInterval: 15_000 })
    const told: string[] = []
    metrics.on('alert', ({ name, peer }) => told.push(`${name} ${peer}`))
    pubsub.tell({})
    await pass(120)
    expect(told).toEqual([`ping ${OTHER}`])
    expect(lines).toEqual([`metric alert for ping: Peer: ${OTHER}.`])
    pubsub.tell({ name: 'freespace' })
    pubsub.tell({})
    await pass(120)
    expect(metrics.alerts().map(({ name }) => name)).toHaveLength(3)
    // The line about the ping says that the peer is offline.
    expect(lines).toEqual(Array(2).fill(`metric alert for ping: Peer: ${OTHER}.`))
    expect(metrics.alerts()[0]?.triggeredAt.toMilliseconds()).toBeGreaterThan(
      metrics.alerts()[2]?.triggeredAt.toMilliseconds() ?? 0
    )
  })

  it('are logged for single metrics of a peer that is online', async () => {
    const { pubsub, lines } = await start()
    pubsub.tell({ name: 'freespace' })
    for (let i = 0; i < 4; i++) {
      pubsub.tell({})
      await pass(20)
    }
    expect(lines).toEqual([`metric alert for freespace: Peer: ${OTHER}.`])
  })

  it('can be raised by sources other than metrics', async () => {
    const { metrics } = await start()
    metrics.raiseAlert(OTHER, 'duplicate_identity', '/ip4/10.0.0.1/tcp/1')
    expect(metrics.alerts()).toMatchObject([{ peer: OTHER, name: 'duplicate_identity', value: '/ip4/10.0.0.1/tcp/1' }])
    expect(metrics.latest('duplicate_identity')).toEqual([])
  })

  it('are not kept by a follower', async () => {
    const { metrics, pubsub } = await start({ followerMode: true })
    pubsub.tell({})
    await pass(120)
    expect(metrics.alerts()).toEqual([])
  })

  it('are limited to the newest', async () => {
    const { metrics } = await start()
    for (let i = 0; i < 1500; i++) metrics.raiseAlert(OTHER, `n${i}`, '')
    expect(metrics.alerts()).toHaveLength(1000)
    expect(metrics.alerts().at(-1)?.name).toBe('n500')
    expect(metrics.alerts()[0]?.name).toBe('n1499')
  })
})

/** The bytes of a peer ID. */
function member(n: number): Uint8Array {
  return Uint8Array.of(0x00, 0x24, 0x08, 0x01, 0x12, 0x20, ...Buffer.alloc(32, n))
}

describe('the lifetime of a metric', () => {
  const YEAR = 365n * 86_400n
  it.each([
    ['is kept for an untrusted peer with longer intervals', false, 600n, 600n],
    ['is that of our ping if an untrusted peer exceeds the limit', false, YEAR, 30n],
    ['is capped at a day beyond ours for a trusted peer', true, YEAR, 86_430n]
  ])('%s', async (_, isTrusted, sent, kept) => {
    const { metrics, pubsub, lines } = await start({}, { isTrusted: () => isTrusted })
    for (const name of ['freespace', 'pinqueue']) pubsub.tell({ name, expire: now() + sent * SECOND })
    expect(metrics.latest('freespace')).toMatchObject([{ expire: now() + kept * SECOND }])
    expect(lines.filter((line) => line.includes('expire too far'))).toHaveLength(sent === kept ? 0 : 1)
  })
})

it('keeps the alerts about trusted peers when untrusted ones cause many', async () => {
  const { metrics } = await start({}, { isTrusted: (peer) => peer === OTHER })
  metrics.raiseAlert(OTHER, 'ping', '')
  for (let n = 0; n < 3000; n++) metrics.raiseAlert(`follower ${n}`, 'ping', '')
  expect(metrics.alerts().at(-1)?.peer).toBe(OTHER)
  expect(metrics.alerts().length).toBeLessThanOrEqual(1000)
})

describe('the audience of the local metrics', () => {
  const isTrusted = (peer: string): boolean => peer.startsWith('trusted')

  /** Returns the recipients of the regular metrics, and of those that are republished for the newcomers. */
  async function audiences(
    followerMode: boolean,
    trust: (peer: string) => boolean,
    subscribers = ['trusted1', 'follower1']
  ): Promise<Record<'regular' | 'republished', object>> {
    const { pubsub } = await start({ followerMode }, { isTrusted: trust, informers: [informer(async () => '1')] })
    pubsub.subscribers.push(...subscribers)
    await pass(16)
    const regular = Object.fromEntries(pubsub.audiences)
    pubsub.join('earlier')
    await pass(1)
    pubsub.audiences.clear()
    for (const peer of ['trusted2', 'follower2']) pubsub.join(peer)
    await pass(1)
    return { regular, republished: Object.fromEntries(pubsub.audiences) }
  }

  const EVERYONE = { ping: undefined, freespace: undefined }

  it('is the trusted peers on a follower, whose neighbors get only its ping', async () => {
    expect(await audiences(true, isTrusted)).toStrictEqual({
      regular: { ping: ['trusted1', 'follower1'], freespace: ['trusted1'] },
      republished: { ping: ['trusted2', 'follower2'], freespace: ['trusted2'] }
    })
  })

  it('is all peers on a follower that reaches no trusted peer', async () => {
    expect((await audiences(true, isTrusted, ['follower1'])).regular).toStrictEqual(EVERYONE)
  })

  it('is all peers on a trusted peer, which republishes only to the newcomers', async () => {
    const newcomers = ['trusted2', 'follower2']
    expect(await audiences(false, isTrusted)).toStrictEqual({
      regular: EVERYONE,
      republished: { ping: newcomers, freespace: newcomers }
    })
  })

  it.each([false, true])('is all peers if all are trusted, with follower mode: %s', async (followerMode) => {
    expect(await audiences(followerMode, () => true)).toStrictEqual({ regular: EVERYONE, republished: EVERYONE })
  })
})
