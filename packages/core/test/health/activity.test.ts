import { describe, expect, it } from '@jest/globals'
import { CodedOverview, HealthCheck, PeerOverview, PinsOverview } from '@ipfs-cluster/api'
import { MAX_TIMELINE_ENTRIES, Timeline } from '../../src/health/timeline.ts'
import { MAX_TREND_PEERS, TrendRecorder } from '../../src/health/trends.ts'

const MINUTE = 60_000
const START = Date.parse('2030-01-01T00:00:00Z')

const peer = (id: string, changes: Partial<PeerOverview> = {}): PeerOverview => ({
  ...PeerOverview.zero(),
  id,
  peername: id,
  state: 'up',
  ...changes
})
const state = (pins: Partial<PinsOverview> = {}, peers = [peer('a', { allocated: 2 }), peer('b')]) => ({
  pins: { ...PinsOverview.zero(), ...pins },
  erasure: CodedOverview.zero(),
  peers
})
const loads = (queued: number, ids = ['a']) => new Map(ids.map((id) => [id, { bytes: 10, queued, failed: 0 }]))

describe('trends', () => {
  it('keep the peaks and the last totals of an interval', () => {
    const trends = new TrendRecorder()
    trends.record(state({ total: 9, reduced: 3 }), loads(50, ['a', 'b']), START)
    trends.record(state({ total: 7 }), loads(1, ['a', 'b']), START + MINUTE)
    expect(trends.read('hour', undefined, START + MINUTE).map(({ queued }) => queued)).toEqual([100, 2])
    expect(trends.read('day', undefined, START + MINUTE)).toMatchObject([
      { pins: 7, bytes: 20, queued: 100, degraded: 3 }
    ])
  })

  it('omit unknown figures instead of reporting zero', () => {
    const trends = new TrendRecorder()
    trends.record(state(), loads(0), START)
    trends.record(state({ total: 1, uncertain: 1 }), new Map(), START + MINUTE)
    const known = (id?: string) => Object.keys(trends.read('day', id, START + MINUTE)[0] ?? {})
    expect([known(), known('a'), known('b')]).toEqual([['time', 'pins', 'omitted'], ['time', 'pins'], []])
  })

  it('report degraded pins although the health of others is unknown', () => {
    const trends = new TrendRecorder()
    trends.record(state({ total: 4, reduced: 3, uncertain: 1 }), loads(0), START)
    expect(trends.read('hour', undefined, START)).toMatchObject([{ degraded: 3 }])
  })

  it('count the peers that the totals omit, even if they report again within the interval', () => {
    const trends = new TrendRecorder()
    for (const [minute, ids] of [['a', 'b'], ['a'], ['a', 'b']].entries())
      trends.record(state(), loads(0, ids), START + minute * MINUTE)
    const read = (range: 'hour' | 'day') =>
      trends.read(range, undefined, START + 2 * MINUTE).map(({ omitted }) => omitted)
    expect([read('hour'), read('day')]).toEqual([[undefined, 1, undefined], [1]])
  })

  it('count growth as written, but neither a peer that returns nor a garbage collection', () => {
    const trends = new TrendRecorder()
    for (const [minute, sizes] of [{ a: 10, b: 50 }, { a: 15 }, { a: 5, b: 50 }, { a: 6, b: 52 }].entries()) {
      const reported = Object.entries(sizes).map(([id, bytes]) => [id, { bytes, queued: 0, failed: 0 }] as const)
      trends.record(state(), new Map(reported), START + minute * MINUTE)
    }
    expect(trends.read('hour', undefined, START + 3 * MINUTE).map(({ written }) => written)).toEqual([0, 5, 5, 8])
  })

  it('return only their period, also after the clock has jumped', () => {
    const trends = new TrendRecorder()
    for (let minute = 0; minute < 3000; minute++)
      trends.record(state({ total: minute }), loads(0), START + minute * MINUTE)
    const read = (range: 'hour' | 'day', minute: number) =>
      trends.read(range, undefined, START + minute * MINUTE).map(({ pins }) => pins)
    expect(read('hour', 2999)).toEqual(Array.from({ length: 60 }, (_, i) => 2940 + i))
    expect(read('day', 2999)).toHaveLength(144)
    expect([read('hour', 3100), read('hour', 100)]).toEqual([[], []])
  })

  it('cover a limited number of peers, and forget former members', () => {
    const trends = new TrendRecorder()
    const ids = Array.from({ length: MAX_TREND_PEERS + 1 }, (_, i) => `${i}`)
    const recorded = () => ids.filter((id) => trends.read('hour', id, START).length > 0)
    trends.record(
      state(
        {},
        ids.map((id) => peer(id))
      ),
      loads(0, ids),
      START
    )
    expect(recorded()).toEqual(ids.slice(0, -1))
    trends.record(
      state(
        {},
        ids.slice(1).map((id) => peer(id))
      ),
      loads(0, ids),
      START
    )
    expect(recorded()).toEqual(ids.slice(1))
  })
})

describe('the timeline', () => {
  it('records each change of a peer once', () => {
    const timeline = new Timeline()
    const rounds = [
      [peer('a')],
      [peer('a', { state: 'unreachable' }), peer('b')],
      [peer('a', { state: 'down', schedulingState: 'drain' }), peer('b')],
      [peer('b')]
    ]
    for (const members of rounds) timeline.onMembers(members)
    expect(timeline.list().map(({ text }) => text)).toEqual([
      'a has left the cluster',
      'a is draining',
      'b has joined the cluster',
      'a is down'
    ])
  })

  it('is bounded', () => {
    const timeline = new Timeline()
    for (let i = 0; i < 500; i++) timeline.onCheck({ ...HealthCheck.zero(), name: 'disk', text: `${i} `.repeat(5000) })
    expect(timeline.list()).toHaveLength(MAX_TIMELINE_ENTRIES)
    expect(timeline.list()[0]?.text).toBe('499 '.repeat(125))
  })
})
