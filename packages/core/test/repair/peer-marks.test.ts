import { afterEach, describe, expect, it } from '@jest/globals'
import fc from 'fast-check'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { nullLogger, stopAll } from '@ipfs-cluster/runtime'
import type { PubsubMessage, Topic } from '../../src/network/index.ts'
import { parseMark, replaces, encodeMark } from '../../src/repair/mark.ts'
import type { PeerMark } from '../../src/repair/index.ts'
import { PeerMarks } from '../../src/repair/index.ts'
import { until } from '../../../runtime/test/helpers/until.ts'
import { OTHER_PEER, PEER } from '../pintracker/fakes.ts'

/** A pubsub topic in memory. */
class TestTopic {
  readonly #ends = new Map<string, { handler(message: PubsubMessage): void; accept?(from: string): boolean }>()
  readonly #listeners = new Map<string, (peer: string) => void>()

  topic(self: string): Topic {
    return {
      name: 'marks',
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

const running: PeerMarks[] = []

async function start(
  pubsub: TestTopic,
  self: string,
  { datastore, trusted, now }: { datastore?: Datastore; trusted?: string[]; now?(): number } = {}
): Promise<PeerMarks> {
  const isTrusted = (peer: string): boolean => trusted?.includes(peer) ?? true
  const marks = new PeerMarks({
    logger: nullLogger,
    isTrusted,
    topic: pubsub.topic(self),
    ...(datastore && { datastore }),
    ...(now && { now })
  })
  running.push(marks)
  await marks.afterStart()
  return marks
}

afterEach(async () => {
  await stopAll(running.splice(0))
})

const MAINTENANCE = { peer: PEER, kind: 'maintenance', until: 0, toMinimum: false } as const

describe('PeerMarks', () => {
  it('sends marks to all peers, including those that join later', async () => {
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

  it('stores marks on every peer, and replaces outdated ones', async () => {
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

  it('ends marks when they expire or are cleared', async () => {
    let time = 1000
    const marks = await start(new TestTopic(), 'first', { now: () => time })
    await marks.set({ ...MAINTENANCE, until: 2000 })
    expect(marks.kindOf(PEER)).toBe('maintenance')
    time = 2000
    expect(marks.kindOf(PEER)).toBe('none')
    await marks.set(MAINTENANCE)
    await marks.set({ ...MAINTENANCE, kind: 'none' })
    expect([marks.kindOf(PEER), marks.get(PEER), marks.list()]).toEqual(['none', undefined, []])
  })

  it('ignores malformed marks, and those of peers that are not trusted', async () => {
    const pubsub = new TestTopic()
    const marks = await start(pubsub, 'first', { trusted: ['trusted'] })
    const text = encodeMark({ ...MAINTENANCE, at: 1 })
    await pubsub.topic('untrusted').publish(new TextEncoder().encode(text))
    for (const bad of ['', '{', '[]', 'null', text.replace(PEER, 'x'), text.replace('maintenance', 'other')]) {
      await pubsub.topic('trusted').publish(new TextEncoder().encode(bad))
    }
    expect(marks.list()).toEqual([])
    await pubsub.topic('trusted').publish(new TextEncoder().encode(text))
    expect(marks.kindOf(PEER)).toBe('maintenance')
  })

  it('ignores marks from the future, which could not be cleared, but not the others in a message', async () => {
    const pubsub = new TestTopic()
    const datastore = memoryDatastore()
    await datastore.open()
    const now = Date.now()
    const marks = await start(pubsub, 'first', { datastore, now: () => now })
    const trusted = pubsub.topic('trusted')
    const line = (peer: string, at: number): string => encodeMark({ ...MAINTENANCE, peer, at })
    for (const at of [Number.MAX_SAFE_INTEGER, Date.parse('9999-12-31'), now + 3_600_000]) {
      const other = fakePeer(at % 100)
      await trusted.publish(new TextEncoder().encode([line(PEER, at), line(other, now)].join('\n')))
      expect([marks.kindOf(PEER), marks.kindOf(other)]).toEqual(['none', 'maintenance'])
    }
    await trusted.publish(new TextEncoder().encode(line(PEER, now + 60_000)))
    expect(marks.kindOf(PEER)).toBe('maintenance')
    await marks.set({ ...MAINTENANCE, kind: 'none' })
    expect(marks.kindOf(PEER)).toBe('none')
    await marks.stop()
    const hourAgo = await start(new TestTopic(), 'first', { datastore, now: () => now - 3_600_000 })
    expect(hourAgo.list()).toEqual([])
  })

  it('ignores marks of unknown kinds, but not the others in a message', async () => {
    const pubsub = new TestTopic()
    const marks = await start(pubsub, 'first')
    const unknown = encodeMark({ ...MAINTENANCE, at: 1 }).replace('maintenance', 'of-tomorrow')
    const known = encodeMark({ ...MAINTENANCE, peer: OTHER_PEER, kind: 'cordon', at: 1 })
    await pubsub.topic('trusted').publish(new TextEncoder().encode(`${unknown}\n${known}`))
    expect(marks.list()).toMatchObject([{ peer: OTHER_PEER, kind: 'cordon' }])
  })

  it('does not apply the mark of a removed peer that is back online', async () => {
    const marks = await start(new TestTopic(), 'first', { now: () => 1000 })
    await marks.set({ ...MAINTENANCE, kind: 'drain', pins: 5 })
    expect([marks.hasLeft(PEER, 0), marks.get(PEER)?.pins]).toEqual([false, 5])
    await marks.set({ ...MAINTENANCE, kind: 'left' })
    expect([marks.kindOf(PEER), marks.list()]).toEqual(['none', []])
    expect([marks.hasLeft(PEER, 1000), marks.hasLeft(PEER, 1002)]).toEqual([true, false])
  })

  it('limits the number of marks', async () => {
    const pubsub = new TestTopic()
    const marks = await start(pubsub, 'first')
    const trusted = pubsub.topic('trusted')
    for (let n = 0; n < 1100; n += 100) {
      const peers = Array.from({ length: 100 }, (_, i) => fakePeer(n + i))
      await trusted.publish(
        new TextEncoder().encode(peers.map((peer) => encodeMark({ ...MAINTENANCE, peer, at: 1 })).join('\n'))
      )
    }
    expect(marks.list()).toHaveLength(1000)
    await expect(marks.set({ ...MAINTENANCE, peer: OTHER_PEER })).rejects.toMatchObject({ code: 'ERR_TOO_MANY_MARKS' })
  })
})

describe('PeerMark', () => {
  const mark = fc.record({
    peer: fc.constant(PEER),
    kind: fc.constantFrom<PeerMark['kind']>('maintenance', 'cordon', 'drain', 'left', 'none'),
    at: fc.nat(3),
    until: fc.nat(2),
    toMinimum: fc.boolean()
  })

  it('is decoded from its encoding', () => {
    fc.assert(fc.property(mark, (each) => expect(parseMark(encodeMark(each))).toEqual(each)))
  })

  it('replaces others independently of their order', () => {
    fc.assert(
      fc.property(fc.array(mark, { minLength: 1 }), (marks) => {
        const last = (all: readonly PeerMark[]): PeerMark | undefined =>
          all.reduce<PeerMark | undefined>((best, each) => (replaces(each, best) ? each : best), undefined)
        expect(last([...marks].reverse())).toEqual(last(marks))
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
