import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { nullLogger, stopAll } from '@ipfs-cluster/runtime'
import { afterEach, describe, expect, it, jest } from '@jest/globals'
import fc from 'fast-check'
import { until } from '../../../lib/runtime/test/helpers/until.ts'
import { encodeSchedulingState, parseSchedulingState, replaces } from '../../src/members/scheduling-state.ts'
import type { SchedulingState } from '../../src/members/scheduling-state.ts'
import { SchedulingStates } from '../../src/members/scheduling-states.ts'
import type { PubsubMessage, Topic } from '../../src/network/index.ts'
import { scratchDatastore } from '../helpers/datastore.ts'
import { elapse, useFakeClock } from '../helpers/fake-clock.ts'
import { OTHER_PEER, PEER } from '../tracker/fakes.ts'

/** A pubsub topic in memory. */
class TestTopic {
  readonly #ends = new Map<string, { handler(message: PubsubMessage): void; accept?(from: string): boolean }>()
  readonly #listeners = new Map<string, (peer: string) => void>()

  topic(self: string): Topic {
    return {
      name: 'schedulingStates',
      publish: async (data) => {
        for (const [peer, end] of this.#ends) if (peer !== self) this.#deliver(end, self, data)
      },
      subscribe: (handler, accept) => {
        this.#ends.set(self, { handler, ...(accept && { accept }) })
        for (const [peer, listener] of this.#listeners) if (peer !== self) listener(self)
        return () => void this.#ends.delete(self)
      },
      subscribers: () => [...this.#ends.keys()].filter((peer) => peer !== self),
      onSubscriber: (listener) => {
        this.#listeners.set(self, listener)
        return () => void this.#listeners.delete(self)
      }
    }
  }

  #deliver(
    { handler, accept }: { handler(message: PubsubMessage): void; accept?(from: string): boolean },
    from: string,
    data: Uint8Array
  ): void {
    if (accept?.(from) !== false) handler({ from, data })
  }
}

const running: SchedulingStates[] = []

async function start(
  pubsub: TestTopic,
  self: string,
  { datastore, trusted, now }: { datastore?: Datastore; trusted?: string[]; now?(): number } = {}
): Promise<SchedulingStates> {
  const isTrusted = (peer: string): boolean => trusted?.includes(peer) ?? true
  const schedulingStates = new SchedulingStates({
    logger: nullLogger,
    isTrusted,
    topic: pubsub.topic(self),
    datastore: datastore ?? scratchDatastore(),
    ...(now && { now })
  })
  running.push(schedulingStates)
  await schedulingStates.afterStart()
  return schedulingStates
}

afterEach(async () => {
  await stopAll(running.splice(0))
  jest.useRealTimers()
})

const MAINTENANCE = { peer: PEER, kind: 'maintenance', until: 0, toMinimum: false } as const

describe('SchedulingStates', () => {
  it('repeats the states for a peer that has missed them', async () => {
    useFakeClock()
    const [pubsub, trusted] = [new TestTopic(), new Array<string>()]
    await (await start(pubsub, 'a')).set(MAINTENANCE)
    const late = await start(pubsub, 'b', { trusted })
    await elapse(1000)
    expect(late.kindOf(PEER)).toBe('none')
    trusted.push('a')
    await elapse(30_000)
    expect(late.kindOf(PEER)).toBe('maintenance')
  })

  it('sends scheduling states to all peers, including those that join later', async () => {
    const pubsub = new TestTopic()
    const first = await start(pubsub, 'first')
    const second = await start(pubsub, 'second')
    await first.set(MAINTENANCE)
    expect(second.kindOf(PEER)).toBe('maintenance')
    await first.stop()
    const third = await start(pubsub, 'third')
    await until('it receives the mark', () => third.kindOf(PEER) === 'maintenance')
    expect(third.list()).toMatchObject([MAINTENANCE])
    expect(third.subscribers()).toEqual(['second'])
  })

  it('requests the scheduling states that it rejected before it trusted their sender', async () => {
    const pubsub = new TestTopic()
    const trusted: string[] = []
    const joining = await start(pubsub, 'joining', { trusted })
    await (await start(pubsub, 'member')).set(MAINTENANCE)
    trusted.push('member')
    expect(joining.kindOf(PEER)).toBe('none')
    await joining.requestAll()
    await until('it receives the state', () => joining.kindOf(PEER) === 'maintenance')
  })

  it('stores scheduling states on every peer, and replaces outdated ones', async () => {
    const pubsub = new TestTopic()
    const datastore = memoryDatastore()
    await datastore.open()
    const first = await start(pubsub, 'first', { datastore })
    await first.set(MAINTENANCE)
    await first.stop()
    const second = await start(pubsub, 'second')
    await second.set({ ...MAINTENANCE, kind: 'none' })
    await second.set({ ...MAINTENANCE, kind: 'drain' })

    const again = await start(pubsub, 'first', { datastore })
    expect(again.kindOf(PEER)).toBe('maintenance')
    await until('it receives the mark', () => again.kindOf(PEER) === 'drain')
    expect(second.kindOf(PEER)).toBe('drain')
  })

  it('ends scheduling states when they expire or are cleared', async () => {
    let time = 1000
    const schedulingStates = await start(new TestTopic(), 'first', { now: () => time })
    await schedulingStates.set({ ...MAINTENANCE, until: 2000 })
    expect(schedulingStates.kindOf(PEER)).toBe('maintenance')
    time = 2000
    expect(schedulingStates.kindOf(PEER)).toBe('none')
    await schedulingStates.set(MAINTENANCE)
    await schedulingStates.set({ ...MAINTENANCE, kind: 'none' })
    expect([schedulingStates.kindOf(PEER), schedulingStates.get(PEER), schedulingStates.list()]).toEqual([
      'none',
      undefined,
      []
    ])
  })

  it('ignores malformed scheduling states, and those of peers that are not trusted', async () => {
    const pubsub = new TestTopic()
    const schedulingStates = await start(pubsub, 'first', { trusted: ['trusted'] })
    const text = encodeSchedulingState({ ...MAINTENANCE, at: 1 })
    await pubsub.topic('untrusted').publish(new TextEncoder().encode(text))
    for (const bad of ['', '{', '[]', 'null', text.replace(PEER, 'x'), text.replace('maintenance', 'other')]) {
      await pubsub.topic('trusted').publish(new TextEncoder().encode(bad))
    }
    expect(schedulingStates.list()).toEqual([])
    await pubsub.topic('trusted').publish(new TextEncoder().encode(text))
    expect(schedulingStates.kindOf(PEER)).toBe('maintenance')
  })

  it('ignores scheduling states from the future, which could not be cleared, but not the others in a message', async () => {
    const pubsub = new TestTopic()
    const datastore = memoryDatastore()
    await datastore.open()
    const now = Date.now()
    const schedulingStates = await start(pubsub, 'first', { datastore, now: () => now })
    const trusted = pubsub.topic('trusted')
    const line = (peer: string, at: number): string => encodeSchedulingState({ ...MAINTENANCE, peer, at })
    for (const at of [Number.MAX_SAFE_INTEGER, Date.parse('9999-12-31'), now + 3_600_000]) {
      const other = fakePeer(at % 100)
      await trusted.publish(new TextEncoder().encode([line(PEER, at), line(other, now)].join('\n')))
      expect([schedulingStates.kindOf(PEER), schedulingStates.kindOf(other)]).toEqual(['none', 'maintenance'])
    }
    await trusted.publish(new TextEncoder().encode(line(PEER, now + 60_000)))
    expect(schedulingStates.kindOf(PEER)).toBe('maintenance')
    await schedulingStates.set({ ...MAINTENANCE, kind: 'none' })
    expect(schedulingStates.kindOf(PEER)).toBe('none')
    await schedulingStates.stop()
    const hourAgo = await start(new TestTopic(), 'first', { datastore, now: () => now - 3_600_000 })
    expect(hourAgo.list()).toEqual([])
  })

  it('ignores scheduling states of unknown kinds, but not the others in a message', async () => {
    const pubsub = new TestTopic()
    const schedulingStates = await start(pubsub, 'first')
    const unknown = encodeSchedulingState({ ...MAINTENANCE, at: 1 }).replace('maintenance', 'of-tomorrow')
    const known = encodeSchedulingState({ ...MAINTENANCE, peer: OTHER_PEER, kind: 'cordon', at: 1 })
    await pubsub.topic('trusted').publish(new TextEncoder().encode(`${unknown}\n${known}`))
    expect(schedulingStates.list()).toMatchObject([{ peer: OTHER_PEER, kind: 'cordon' }])
  })

  it('does not apply the scheduling state of a removed peer that is back online', async () => {
    const schedulingStates = await start(new TestTopic(), 'first', { now: () => 1000 })
    await schedulingStates.set({ ...MAINTENANCE, kind: 'drain', pins: 5 })
    expect([schedulingStates.hasLeft(PEER, 0), schedulingStates.get(PEER)?.pins]).toEqual([false, 5])
    await schedulingStates.set({ ...MAINTENANCE, kind: 'left' })
    expect([schedulingStates.kindOf(PEER), schedulingStates.list()]).toEqual(['none', []])
    expect([schedulingStates.hasLeft(PEER, 1000), schedulingStates.hasLeft(PEER, 1002)]).toEqual([true, false])
  })

  it('limits the number of scheduling states', async () => {
    const pubsub = new TestTopic()
    const schedulingStates = await start(pubsub, 'first')
    const trusted = pubsub.topic('trusted')
    for (let n = 0; n < 1100; n += 100) {
      const peers = Array.from({ length: 100 }, (_, i) => fakePeer(n + i))
      await trusted.publish(
        new TextEncoder().encode(peers.map((peer) => encodeSchedulingState({ ...MAINTENANCE, peer, at: 1 })).join('\n'))
      )
    }
    expect(schedulingStates.list()).toHaveLength(1000)
    await expect(schedulingStates.set({ ...MAINTENANCE, peer: OTHER_PEER })).rejects.toMatchObject({
      code: 'ERR_SCHEDULING_LIMIT'
    })
  })
})

describe('SchedulingState', () => {
  const schedulingState = fc.record({
    peer: fc.constant(PEER),
    kind: fc.constantFrom<SchedulingState['kind']>('maintenance', 'cordon', 'drain', 'left', 'none'),
    at: fc.nat(3),
    until: fc.nat(2),
    toMinimum: fc.boolean()
  })

  it('is decoded from its encoding', () => {
    fc.assert(
      fc.property(schedulingState, (each) => expect(parseSchedulingState(encodeSchedulingState(each))).toEqual(each))
    )
  })

  it('replaces others independently of their order', () => {
    fc.assert(
      fc.property(fc.array(schedulingState, { minLength: 1 }), (schedulingStates) => {
        const last = (all: readonly SchedulingState[]): SchedulingState | undefined =>
          all.reduce<SchedulingState | undefined>((best, each) => (replaces(each, best) ? each : best), undefined)
        expect(last([...schedulingStates].reverse())).toEqual(last(schedulingStates))
      })
    )
  })
})

/** A valid ID of a peer that does not exist. */
function fakePeer(n: number): string {
  const digits = '123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz'
  const middle = `${digits.charAt(n % 58)}${digits.charAt(Math.floor(n / 58) % 58)}`
  return PEER.slice(0, 30) + middle + PEER.slice(32)
}
