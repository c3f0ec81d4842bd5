import { metricOf, PEERS } from '@ipfs-cluster/testing/core/allocation/monitor/metrics'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import type { Metric } from '@ipfs-cluster/api'
import { comparePeerIds } from '@ipfs-cluster/api'
import { MetricStore } from '../../../src/allocation/monitor/index.ts'

const values = (metrics: readonly Metric[]): string[] => metrics.map(({ value }) => value)

describe('MetricStore', () => {
  it('gives the newest metric of each peer, in the order of their IDs', () => {
    const store = new MetricStore()
    const [first, second] = [...PEERS].sort(comparePeerIds)
    store.add(metricOf({ peer: second, value: 'old' }), 0n)
    store.add(metricOf({ peer: second, value: 'b' }), 0n)
    store.add(metricOf({ peer: first, value: 'a' }), 0n)
    store.add(metricOf({ name: 'other' }), 0n)
    expect(values(store.latest('ping', 0n))).toEqual(['a', 'b'])
    expect(store.names()).toEqual(['ping', 'other'])
    expect(store.latest('nothing', 0n)).toEqual([])
  })

  it('hides earlier metrics if the latest is unusable', () => {
    const store = new MetricStore()
    store.add(metricOf({ value: 'good' }), 0n)
    store.add(metricOf({ value: 'bad', valid: false }), 0n)
    expect(store.latest('ping', 0n)).toEqual([])
    store.add(metricOf({ value: 'good again' }), 0n)
    store.add(metricOf({ value: 'late', expire: 5n }), 0n)
    expect(values(store.latest('ping', 4n))).toEqual(['late'])
    expect(store.latest('ping', 5n)).toEqual([])
  })

  it('keeps the last 25 of each', () => {
    const store = new MetricStore()
    for (let i = 0; i < 30; i++) store.add(metricOf({ value: String(i) }), 0n)
    const history = values(store.history('ping', PEERS[0]))
    expect(history).toHaveLength(25)
    expect([history.at(0), history.at(-1)]).toEqual(['29', '5'])
    expect(store.history('ping', PEERS[1])).toEqual([])
  })

  it('gives each sender a quota, which its expired metrics do not use up', () => {
    const store = new MetricStore(() => false)
    let kept = 0
    while (kept < 1000 && store.add(metricOf({ name: `n${kept}` }), 0n)) kept++
    expect(kept).toBe(32)
    expect(store.add(metricOf({ name: 'n0', value: 'known' }), 0n)).toBe(true)
    expect(store.add(metricOf({ peer: PEERS[1] }), 0n)).toBe(true)
    expect(store.add(metricOf({ name: 'new' }), 50n)).toBe(false)
    expect(store.add(metricOf({ name: 'new', expire: 10_000_000_000n }), 2_000_000_000n)).toBe(true)
    expect(store.names()).toEqual(['ping', 'new'])
  })

  it.each<[string, (n: number) => Partial<Metric>]>([
    ['identities', (n) => ({ peer: `p${n}` })],
    ['series', (n) => ({ peer: `p${n >> 5}`, name: `n${n % 32}` })],
    ['names', (n) => ({ peer: `p${n}`, name: `n${n}` })],
    ['text', (n) => ({ peer: `p${n}`, value: 'x'.repeat(60_000) })]
  ])('keeps space and expired metrics for trusted peers if others fill it with %s', (_, hostile) => {
    const store = new MetricStore((peer) => PEERS.includes(peer))
    const now = 2_000_000_000n
    const expire = 10n ** 18n
    store.add(metricOf({ peer: PEERS[1], value: 'expired' }), 0n)
    let kept = 0
    while (kept < 100_000 && store.add(metricOf({ ...hostile(kept), expire }), now)) kept++
    expect(kept).toBeLessThanOrEqual(20_000)
    expect(store.add(metricOf({ name: 'freespace', value: 'x'.repeat(60_000), expire }), now)).toBe(true)
    expect(values(store.history('ping', PEERS[1]))).toEqual(['expired'])
  })

  it('evicts old metrics first to stay within its size limit', () => {
    const store = new MetricStore()
    const value = 'x'.repeat(60_000)
    const far = 10n ** 18n
    for (let i = 0; i < 40; i++) {
      const now = BigInt(i) * 1_000_000_000n
      for (let n = 0; n < 25; n++) store.add(metricOf({ name: `n${i}`, value, expire: far }), now)
    }
    expect(store.latest('n39', 0n)).toHaveLength(1)
    const text = store.names().flatMap((name) => values(store.history(name, PEERS[0])))
    expect(text.join('').length).toBeLessThanOrEqual(32 * 1024 * 1024)
    expect(store.names()).toHaveLength(40)
  })

  it('agrees with a list that is searched from its end', async () => {
    const sent = fc.record({
      name: fc.constantFrom('ping', 'freespace'),
      peer: fc.constantFrom(...PEERS),
      valid: fc.boolean(),
      expire: fc.bigInt({ min: 0n, max: 20n })
    })
    await fc.assert(
      fc.property(fc.array(sent), fc.bigInt({ min: 0n, max: 20n }), (list, now) => {
        const store = new MetricStore()
        const metrics = list.map((each, index) => metricOf({ ...each, value: String(index) }))
        for (const metric of metrics) store.add(metric, 0n)
        const expected = [...PEERS].sort(comparePeerIds).flatMap((peer) => {
          const newest = metrics.findLast((metric) => metric.name === 'ping' && metric.peer === peer)
          return newest !== undefined && newest.valid && newest.expire > now ? [newest] : []
        })
        expect(store.latest('ping', now)).toEqual(expected)
      })
    )
  })
})
