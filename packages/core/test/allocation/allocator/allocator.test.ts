import { testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { describe, expect, it } from '@jest/globals'
import type { Metric, PeerId } from '@ipfs-cluster/api'
import { defaultPinOptions, pinWithOptions } from '@ipfs-cluster/api'
import * as fc from 'fast-check'
import { metricsAllocator } from '../../../src/allocation/allocator/index.ts'
import { MetricStore } from '../../../src/allocation/monitor/index.ts'
import { metric, peer, published } from './metrics.ts'

const A = peer(1)
const B = peer(2)
const C = peer(3)
const D = peer(4)
const GONE = peer(99)

/** Free space decreases from one peer to the next. */
function freespace(...peers: PeerId[]): Metric[] {
  return peers.map((each, index) => metric('freespace', each, { weight: BigInt(100 - index) }))
}

function groups(...peers: PeerId[]): Metric[] {
  return peers.map((each) => metric('tag:group', each, { value: 'default', partitionable: true }))
}

const pin = pinWithOptions(testCid(1), { ...defaultPinOptions(), replicationFactorMin: 1, replicationFactorMax: 2 })
const metrics = published([...groups(A, B, C), ...freespace(D, B, A)])

describe('metricsAllocator', () => {
  it('ranks the peers that have all metrics', async () => {
    expect(await metricsAllocator()({ metrics }).allocate({ pin })).toEqual([B, A])
    expect(await metricsAllocator({ allocateBy: ['freespace'] })({ metrics }).allocate({ pin })).toEqual([D, B])
  })

  it.each([['unknown'], ['freespace,freespace'], ['']])('finds no peers for the metrics %j', async (names) => {
    const allocator = metricsAllocator({ allocateBy: names.split(',') })({ metrics })
    await expect(allocator.allocate({ pin })).rejects.toMatchObject({ code: 'ERR_NOT_ENOUGH_PEERS' })
  })

  it('requires at least one metric', () => {
    expect(() => metricsAllocator({ allocateBy: [] })({ metrics })).toThrow('metricalloc.allocate_by is invalid')
  })

  it('keeps current peers, prefers those of the user, and respects exclusions', async () => {
    const allocator = metricsAllocator()({ metrics })
    const existing = testPin(testCid(1), { allocations: [A, GONE] })
    expect(await allocator.allocate({ pin, existing })).toEqual([A, GONE])
    expect(await allocator.allocate({ pin, existing, exclude: [A] })).toEqual([B])
    expect(await allocator.allocate({ pin: { ...pin, userAllocations: [A, GONE] } })).toEqual([A, B])
  })

  it('uses the latest metrics', async () => {
    const live = freespace(A, B)
    const allocator = metricsAllocator({ allocateBy: ['freespace'] })({ metrics: published(live) })
    expect(await allocator.allocate({ pin })).toEqual([A, B])
    live.push(metric('freespace', C, { weight: 1000n }))
    expect(await allocator.allocate({ pin })).toEqual([C, A])
    live.shift()
    expect(await allocator.allocate({ pin })).toEqual([C, B])
    expect(await allocator.allocate({ pin, exclude: [C] })).toEqual([B])
    expect(await allocator.allocate({ pin })).toEqual([C, B])
  })

  it('selects trusted or untrusted peers only, by the current configuration', async () => {
    const trusted = new Set([A])
    const components = { metrics, isTrusted: (each: PeerId) => trusted.has(each) }
    const onlyTrusted = metricsAllocator({ pinOnlyOnTrustedPeers: true })(components)
    const onlyOthers = metricsAllocator({ pinOnlyOnUntrustedPeers: true })(components)
    expect(await onlyTrusted.allocate({ pin })).toEqual([A])
    expect(await onlyOthers.allocate({ pin })).toEqual([B])
    trusted.add(B)
    expect(await onlyTrusted.allocate({ pin })).toEqual([B, A])
    await expect(onlyOthers.allocate({ pin })).rejects.toMatchObject({ code: 'ERR_NOT_ENOUGH_PEERS' })
  })

  it('throws for trust settings that are incomplete or contradict each other', () => {
    expect(() => metricsAllocator({ pinOnlyOnTrustedPeers: true })({ metrics })).toThrow('isTrusted')
    const both = { pinOnlyOnTrustedPeers: true, pinOnlyOnUntrustedPeers: true }
    expect(() => metricsAllocator(both)({ metrics, isTrusted: () => true })).toThrow('cannot both be true')
  })

  it('logs why there are not enough peers, with a limited rate', async () => {
    const lines: string[] = []
    const log = { error: () => {}, warn: (line: string) => void lines.push(line), info: () => {}, debug: () => {} }
    const live = published([...freespace(A), metric('ping', B)])
    const components = { metrics: live, logger: { forComponent: () => log } }
    const allocator = metricsAllocator({ allocateBy: ['freespace'] })(components)
    const two = { ...pin, replicationFactorMin: 2 }
    for (let i = 0; i < 5; i++) await expect(allocator.allocate({ pin: two })).rejects.toThrow('See logs')
    expect(lines).toEqual([
      expect.stringMatching(
        `^not enough peers for baf.*: ${A} not chosen: ranked 1 of 1 .freespace=100.; ${B} not chosen: it has not published the metric freespace, .* is full`
      )
    ])
  })

  it('can be aborted', async () => {
    const signal = AbortSignal.abort(new Error('canceled'))
    await expect(metricsAllocator()({ metrics }).allocate({ pin }, { signal })).rejects.toThrow('canceled')
  })

  it('only allocates peers with a valid and current metric of each name', async () => {
    const sent = fc.record({
      of: fc.integer({ min: 1, max: 6 }),
      name: fc.constantFrom('tag:group', 'freespace'),
      valid: fc.boolean(),
      expire: fc.bigInt(0n, 20n)
    })
    await fc.assert(
      fc.property(fc.array(sent, { maxLength: 40 }), async (all) => {
        const store = new MetricStore()
        const newest = new Map<string, boolean>()
        for (const { of, name, valid, expire } of all) {
          store.add(metric(name, peer(of), { valid, expire }), 10n)
          newest.set(`${name} ${of}`, valid && expire > 10n)
        }
        const able = [1, 2, 3, 4, 5, 6].filter((n) =>
          ['tag:group', 'freespace'].every((name) => newest.get(`${name} ${n}`) === true)
        )
        const allocator = metricsAllocator()({ metrics: { latest: (name) => store.latest(name, 10n) } })
        const wide = { ...pin, replicationFactorMax: 10 }
        const allocated = able.length === 0 ? [] : await allocator.allocate({ pin: wide })
        expect([...allocated].sort()).toEqual(able.map(peer).sort())
      })
    )
  })
})
