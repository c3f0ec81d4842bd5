/** Real webhooks, records and datastores on fake timers. The network and the IPFS nodes are simulated. */
import { Alias, emptyPin, Time } from '@ipfs-cluster/api'
import type { HealthCheck, PeerId, Pin } from '@ipfs-cluster/api'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import { EventBus, nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import { HOLDERS } from '@ipfs-cluster/testing/core/peer/coded-peer'
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { getGlobalDispatcher, MockAgent, setGlobalDispatcher } from 'undici'
import { History } from '../../../src/operations/aliases/history.ts'
import { encodePin, pinKey } from '../../../src/state/codec/index.ts'
import type { ClusterEvents } from '../../../src/members/events.ts'
import type { Unconfirmed } from '../../../src/operations/pin/confirmations.ts'
import { Records } from '../../../src/consensus/records/index.ts'
import { DAY, MINUTE } from '../../../src/controllers/webhooks/defaults.ts'
import { rankSenders } from '../../../src/controllers/webhooks/dispatcher.ts'
import { Webhooks } from '../../../src/controllers/webhooks/index.ts'
import { createMessage } from '../../../src/controllers/webhooks/message.ts'
import { Outbox } from '../../../src/controllers/webhooks/outbox.ts'

const url = 'http://receiver.test/'
const defaultAgent = getGlobalDispatcher()
const running = new Map<PeerId, Sender>()
const pinset = new Map<string, Pin>()
let records: Records
let aliases: Alias[]
let obstacle: Unconfirmed | undefined
let statusOf: (body: string) => number
let attempts: number
let received: { id: string; type: string; data: Record<string, string> }[]

class Sender {
  readonly id: PeerId
  readonly datastore = memoryDatastore()
  readonly events = new EventBus<ClusterEvents>()
  webhooks!: Webhooks

  constructor(id: PeerId) {
    this.id = id
  }

  /** @param replay - runs when the consensus would start */
  async start(replay = async (): Promise<unknown> => undefined): Promise<this> {
    this.webhooks = new Webhooks({
      peerId: this.id,
      log: nullLogger.forComponent(''),
      datastore: this.datastore,
      records,
      events: this.events,
      state: { get: async (cid) => pinset.get(pinKey(cid)) },
      confirmations: { confirm: async () => obstacle },
      aliases: { describe: async () => aliases, history: () => new History() },
      senders: {
        connected: () => [...running.keys()].filter((peer) => peer !== this.id),
        live: () => [...running.keys()].sort(),
        remote: (peer) => running.get(peer)!.webhooks
      }
    })
    const { publisher } = this.webhooks
    running.set(this.id, this)
    await startAll([this.datastore, publisher.pins, { start: async () => void (await replay()) }, publisher])
    return this
  }

  /** Stopping writes nothing, so it equals a kill. */
  async kill(): Promise<void> {
    running.delete(this.id)
    await stopAll([this.webhooks.publisher.pins, this.webhooks.publisher])
  }
}

async function pin(n: number, fields: Partial<Pin> = {}): Promise<void> {
  const cid = CID.createV1(0x55, identity.digest(Buffer.from(String(n))))
  const key = pinKey(cid)
  const next = { ...emptyPin(cid), name: `pin${n}`, timestamp: Time.now(), ...fields }
  const before = pinset.get(key)
  pinset.set(key, next)
  for (const { datastore, webhooks, events } of running.values()) {
    await datastore.batch(
      webhooks.publisher.pins.outbox([{ key, before: before && encodePin(before), after: encodePin(next) }])
    )
    events.emit('pin:put', { pin: next })
  }
}

async function pass(milliseconds: number): Promise<void> {
  // Each step runs a repeating task once, which keeps long waits cheap.
  for (let left = milliseconds; left > 0; left -= 1000) {
    jest.advanceTimersByTime(1000)
    for (let i = 0; i < 5; i++) await new Promise(setImmediate)
  }
}

/** Starts peers with one webhook, and returns them with the sender first. */
async function cluster(size: number): Promise<[Sender, ...Sender[]]> {
  const peers = await Promise.all(HOLDERS.slice(0, size).map((id) => new Sender(id).start()))
  const { id } = await peers[0]!.webhooks.add({ url })
  await pass(10_000)
  return rankSenders(id, [...running.keys()]).map((peer) => running.get(peer)) as [Sender]
}

const names = (): unknown[] => received.map(({ data }) => data['name']!).sort()
const keysOf = async ({ datastore }: Sender, prefix: string): Promise<string[]> =>
  (await Array.fromAsync(datastore.keys({ prefix }))).flat()

beforeEach(async () => {
  jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask', 'setImmediate'] })
  pinset.clear()
  aliases = []
  received = []
  attempts = 0
  obstacle = undefined
  statusOf = () => 200
  const agent = new MockAgent()
  agent.disableNetConnect()
  agent
    .get('http://receiver.test')
    .intercept({ path: '/', method: 'POST' })
    .reply(({ body, headers }) => {
      attempts++
      const statusCode = statusOf(body as string)
      if (statusCode === 200)
        received.push({ id: (headers as Record<string, string>)['webhook-id'], ...JSON.parse(body as string) })
      return { statusCode, data: '', responseOptions: { headers: statusCode === 429 ? { 'retry-after': '60' } : {} } }
    })
    .persist()
  agent.get('http://silent.test').intercept({ path: '/', method: 'POST' }).reply(200).delay(DAY).persist()
  setGlobalDispatcher(agent)
  const datastore = memoryDatastore()
  records = new Records({ datastore, logger: nullLogger })
  await startAll([datastore, records])
})

afterEach(async () => {
  for (const peer of running.values()) await peer.kill()
  await records.stop()
  setGlobalDispatcher(defaultAgent)
  jest.useRealTimers()
})

it('stores nothing without a webhook or a listener', async () => {
  const peer = await new Sender(HOLDERS[0]!).start()
  await pin(1)
  expect(await keysOf(peer, '/')).toEqual([])
})

it('sends each event once, and empties all outboxes', async () => {
  const [sender] = await cluster(5)
  await pin(1)
  await pin(2)
  await pass(20_000)
  expect(names()).toEqual(['pin1', 'pin2'])
  const { state, deliveries } = (await sender.webhooks.list())[0]!
  expect([state, ...deliveries.map(({ pending, delivered }) => `${pending}/${delivered}`)].join(' ')).toBe(
    'ok 0/2 0/0 0/0 0/0 0/0'
  )
})

it('delivers after an outage of ten minutes and the loss of the sender, which repeats nothing on its return', async () => {
  const [sender, standby] = await cluster(3)
  statusOf = () => 503
  await pin(1)
  await pass(5 * MINUTE)
  await sender.kill()
  await pin(2)
  await pass(5 * MINUTE)
  expect(attempts).toBeLessThan(30)
  expect(standby!.webhooks.hasProblems).toBe(true)
  statusOf = () => 200
  await pass(6 * MINUTE)
  await sender.start()
  await pass(10_000)
  expect(names()).toEqual(['pin1', 'pin2'])
  expect(await sender.webhooks.list()).toMatchObject([{ state: 'ok' }])
})

it.each([0, 1, 2, 3])('delivers under one ID after a crash that follows %i writes', async (writes) => {
  const [peer] = await cluster(1)
  await pin(1)
  const batch = peer.datastore.batch.bind(peer.datastore)
  let left = writes
  const crash = jest
    .spyOn(peer.datastore, 'batch')
    .mockImplementation((...args) => (left-- > 0 ? batch(...args) : Promise.reject(new Error('crashed'))))
  await pass(3000)
  await peer.kill()
  crash.mockRestore()
  await peer.start()
  await pass(3000)
  expect(new Set(received.map(({ id }) => id)).size).toBe(1)
})

it('watches a pin that the consensus replays before the records are open', async () => {
  const [peer] = await cluster(1)
  await peer.kill()
  await peer.start(() => pin(1))
  await pass(3000)
  expect(names()).toEqual(['pin1'])
})

it('reports a failure once, and then the completion', async () => {
  await cluster(1)
  obstacle = { reason: 'pinning', state: 'pending', isRefused: false }
  await pin(1)
  await pass(10_000)
  expect(received).toEqual([])
  obstacle = { ...obstacle, state: 'failed', hasError: true }
  await pass(20_000)
  obstacle = undefined
  await pass(20_000)
  expect(received.map(({ type }) => type)).toEqual(['pin:failed', 'pin:complete'])
})

it('reports a repeated pin, but no repair, shard or old pin', async () => {
  await cluster(1)
  await pin(2, { type: 'shard-pin' })
  await pin(3, { timestamp: Time.fromDate(new Date(Date.now() - 10 * MINUTE)) })
  for (const [replicas, events] of [
    [1, 1],
    [2, 1],
    [2, 2]
  ] as const) {
    await pin(1, { allocations: HOLDERS.slice(0, replicas) })
    await pass(3000)
    expect(received).toHaveLength(events)
  }
})

it('is not delayed by a silent receiver or a rejected event, and drops that event after a day', async () => {
  const [peer] = await cluster(1)
  const silent = await peer.webhooks.add({ url: 'http://silent.test/' })
  statusOf = (body) => (body.includes('pin1') ? 400 : 200)
  for (const n of [1, 2]) await pin(n).then(() => pass(3000))
  expect(names()).toEqual(['pin2'])
  await pass(15_000)
  expect((await peer.webhooks.deliveries(silent.id)).error).toBe('the receiver did not respond within 15 seconds')
  await peer.webhooks.remove(silent.id)
  expect(await keysOf(peer, `/ts/webhooks/${silent.id}`)).toEqual([])
  for (const [jump, state] of [
    [DAY - 10 * MINUTE, 'failing'],
    [10 * MINUTE, 'dropped'],
    [DAY, 'ok']
  ] as const) {
    jest.setSystemTime(Date.now() + jump)
    await pass(2000)
    expect(await peer.webhooks.list()).toMatchObject([{ state }])
    expect(peer.webhooks.hasProblems).toBe(state !== 'ok')
  }
})

it.each([
  [503, 150],
  [429, 8]
])('limits the attempts for a backlog while the status is %i', async (status, maxAttempts) => {
  await cluster(1)
  statusOf = () => status
  for (let n = 0; n < 200; n++) await pin(n)
  await pass(50_000)
  expect(attempts).toBeLessThanOrEqual(maxAttempts)
  statusOf = () => 200
  await pass(MINUTE)
  expect(received).toHaveLength(200)
})

it('drops and counts the messages that exceed the outbox', async () => {
  const { datastore, id: peerId } = await new Sender(HOLDERS[0]!).start()
  const messages = [1, 1, 2, 3].map((n) => createMessage('pin:complete', [n], {}))
  await new Outbox({ datastore, peerId }, '/outbox/', 2 * messages[0]!.body.length).add(messages)
  const restarted = new Outbox({ datastore, peerId }, '/outbox/')
  await restarted.load()
  expect(restarted.deliveries).toMatchObject({ pending: 2, dropped: 1 })
})

it('reports the changes of an alias that a crash has hidden', async () => {
  const [peer] = await cluster(1)
  for (const version of ['1-a', '2-b', '2-b', '1-a', undefined]) {
    await peer.kill()
    aliases = version === undefined ? [] : [{ ...Alias.zero(), name: 'www', version }]
    await peer.start()
    await pass(3000)
  }
  expect(received.map(({ data }) => data['version'])).toEqual(['1-a', '2-b', '1-a', undefined])
})

it('reports a check of the cluster from one peer, and its recovery after a restart', async () => {
  const peers = await cluster(2)
  for (const state of ['ok', 'critical', 'critical', 'ok']) {
    const check: HealthCheck = { name: 'replicas', state, text: '', advice: '', since: Time.now(), peers: [] }
    for (const peer of peers) peer.webhooks.publisher.onChecks([check], () => true)
    await pass(10_000)
    for (const peer of peers) await peer.kill().then(() => peer.start())
  }
  expect(received.map(({ data }) => `${data['previous']} ${data['state']}`)).toEqual(['ok critical', 'critical ok'])
})
