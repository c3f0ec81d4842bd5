import { testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { describe, expect, it } from '@jest/globals'
import { Readable } from 'node:stream'
import type { SizedPin } from '@ipfs-cluster/api'
import * as fc from 'fast-check'
import type { PeerStorage, RebalancePlan } from '../../../src/controllers/placement/index.ts'
import { pinnedLoads } from '../../../src/controllers/placement/peer-loads.ts'
import { planMoves, whyNothing } from '../../../src/controllers/placement/rebalance-planner.ts'

const SIZE = 10

interface Placed extends Partial<SizedPin> {
  id: number
  allocations: string[]
}

/** Load of peers that store only these pins. */
function loadsOf(
  pins: readonly Placed[],
  peers: Record<string, Partial<PeerStorage> & { capacity: number }>
): Map<string, PeerStorage> {
  const used = (peer: string): number =>
    pins.reduce((sum, { allocations, size = SIZE }) => sum + (allocations.includes(peer) ? size : 0), 0)
  return new Map(
    Object.entries(peers).map(([peer, load]) => [peer, { used: used(peer), free: Infinity, group: '', ...load }])
  )
}

function list(pins: readonly Placed[]): AsyncIterable<SizedPin> {
  const factors = { replicationFactorMin: 1, replicationFactorMax: 3 }
  return Readable.from(pins.map(({ id, ...fields }) => ({ ...testPin(testCid(id), factors), ...fields })))
}

function plan(
  pins: readonly Placed[],
  loads: ReadonlyMap<string, PeerStorage>,
  maxMoves?: number
): Promise<RebalancePlan> {
  return planMoves(loads, { all: () => list(pins), shards: () => list(pins) }, SIZE, maxMoves)
}

function apply(pins: readonly Placed[], { moves }: RebalancePlan): Placed[] {
  return pins.map((pin) => {
    const own = moves.filter(({ cid }) => cid.equals(testCid(pin.id)))
    return { ...pin, allocations: pin.allocations.map((peer) => own.find(({ from }) => from === peer)?.to ?? peer) }
  })
}

/** Pins of these sizes on peer a. */
function sized(...sizes: (number | undefined)[]): Placed[] {
  return sizes.map((size, id) => ({ id, allocations: ['a'], size }))
}

const TWO_PEERS = { a: { capacity: 4096 }, b: { capacity: 4096 } }

describe('pinnedLoads', () => {
  const disks = loadsOf([], { ...TWO_PEERS, a: { capacity: 4096, used: 1000 } })

  it('ignores unpinned blocks, and counts an unknown size as the average', async () => {
    const { loads, pinSize } = await pinnedLoads(disks, list(sized(10, 30, undefined)))
    expect([loads.get('a')?.used, pinSize]).toEqual([60, 20])
  })

  it('uses the disk usage if most sizes are unknown', async () => {
    expect(await pinnedLoads(disks, list(sized(200, undefined, undefined)))).toEqual({ loads: disks, pinSize: 400 })
  })
})

describe('planMoves', () => {
  it('moves pins from a full peer to a new one', async () => {
    const pins = Array.from({ length: 10 }, (_, id) => ({ id, allocations: ['a'] }))
    const { moves, before, after, isComplete } = await plan(
      pins,
      loadsOf(pins, { a: { capacity: 200 }, b: { capacity: 200 } })
    )
    expect(moves).toHaveLength(5)
    expect(moves[0]).toEqual({ cid: testCid(0), from: 'a', to: 'b' })
    expect(Object.fromEntries(before)).toEqual({ a: 100, b: 0 })
    expect(Object.fromEntries(after)).toEqual({ a: 50, b: 50 })
    expect(isComplete).toBe(true)
  })

  it('moves the largest pins first', async () => {
    const pins = sized(5, 5, undefined, 40, 40)
    const { moves, size } = await plan(pins, loadsOf(pins, TWO_PEERS))
    expect(moves.map(({ cid }) => cid)).toEqual([testCid(3), testCid(2)])
    expect(size).toEqual({ bytes: 40, unknown: 1 })
  })

  it('leaves a pin that exceeds the share of any other peer, and moves the small ones', async () => {
    const pins = sized(1000, ...Array<number>(1000).fill(1))
    const { after } = await plan(pins, loadsOf(pins, { ...TWO_PEERS, c: TWO_PEERS.a }))
    expect(Object.fromEntries(after)).toEqual({ a: 1000, b: 500, c: 500 })
  })

  it('moves no more to a peer than it has free, and scans again for smaller pins', async () => {
    const pins = sized(5, ...Array<number>(20).fill(40))
    const loads = loadsOf(pins, { ...TWO_PEERS, b: { capacity: 4096, free: 50 } })
    expect(await plan(pins, loads, 3)).toMatchObject({ size: { bytes: 45 }, isComplete: true })
  })

  it('fills peers in proportion to their capacity', async () => {
    const pins = Array.from({ length: 12 }, (_, id) => ({ id, allocations: ['a'] }))
    const { after } = await plan(pins, loadsOf(pins, { a: { capacity: 100 }, b: { capacity: 200 } }))
    expect(Object.fromEntries(after)).toEqual({ a: 40, b: 80 })
  })

  it('does not move pins between groups, or pins on all peers', async () => {
    const pins = Array.from({ length: 10 }, (_, id) => ({ id, allocations: ['a'] }))
    const loads = loadsOf(pins, { a: { capacity: 100, group: 'east' }, b: { capacity: 100, group: 'west' } })
    expect((await plan(pins, loads)).moves).toEqual([])
    const everywhere = pins.map((pin) => ({ ...pin, replicationFactorMin: -1, replicationFactorMax: -1 }))
    expect((await plan(everywhere, loadsOf(pins, TWO_PEERS))).moves).toEqual([])
  })

  it('moves no shard to a peer with another shard of its group', async () => {
    const pins = ['a', 'a', 'a', 'a', 'b', 'a'].map((peer, id) => ({ id, allocations: [peer] }))
    const groupOf = ({ id }: Placed): number => (id < 2 ? 100 : id < 5 ? 101 : 102)
    const shards = pins.map((pin): Placed => ({ ...pin, type: 'shard-pin', reference: testCid(groupOf(pin)) }))
    const { moves, after } = await plan(shards, loadsOf(pins, { a: { capacity: 100 }, b: { capacity: 500 } }))
    // One of the first group, none of the second, which has a shard on b, and the one of the third.
    expect(moves.map(({ cid }) => cid)).toEqual([testCid(0), testCid(5)])
    expect(Object.fromEntries(after)).toEqual({ a: 30, b: 30 })
  })

  it('reports that the plan is incomplete if there are too many moves', async () => {
    const pins = Array.from({ length: 10 }, (_, id) => ({ id, allocations: ['a'] }))
    const { moves, isComplete } = await plan(pins, loadsOf(pins, { a: { capacity: 100 }, b: { capacity: 100 } }), 2)
    expect(moves).toHaveLength(2)
    expect(isComplete).toBe(false)
  })

  it('keeps the number of replicas, on different peers, never increases the imbalance, and needs no second plan', async () => {
    const peers = fc.dictionary(
      fc.constantFrom('a', 'b', 'c', 'd', 'e'),
      fc.record({ capacity: fc.integer({ min: 1, max: 1000 }), group: fc.constantFrom('x', 'y') }),
      { minKeys: 1 }
    )
    const lists = fc.array(
      fc.record({
        allocations: fc.subarray(['a', 'b', 'c', 'd', 'e'], { minLength: 1, maxLength: 3 }),
        size: fc.option(fc.nat(200), { nil: undefined })
      }),
      { maxLength: 40 }
    )
    await fc.assert(
      fc.property(peers, lists, async (all, placed) => {
        const pins = placed.map((each, id) => ({ id, ...each }))
        const loads = loadsOf(pins, all)
        const first = await plan(pins, loads)
        expect(await plan(pins, loads)).toEqual(first)
        const moved = apply(pins, first)
        for (const [index, pin] of moved.entries()) {
          expect(new Set(pin.allocations).size).toBe(pin.allocations.length)
          expect(pin.allocations.length).toBe(pins[index]?.allocations.length)
        }
        expect(imbalance(loads, first.after)).toBeLessThanOrEqual(imbalance(loads, first.before) + 1e-9)
        expect(new Map([...loadsOf(moved, all)].map(([peer, { used }]) => [peer, used]))).toEqual(first.after)
        expect((await plan(moved, loadsOf(moved, all))).moves).toEqual([])
      })
    )
  })
})

/** Sum of the differences in bytes from equally full peers. */
function imbalance(loads: ReadonlyMap<string, PeerStorage>, used: ReadonlyMap<string, number>): number {
  let sum = 0
  for (const group of ['x', 'y', '']) {
    const peers = [...loads].filter(([, load]) => load.group === group)
    const all = peers.reduce((total, [peer]) => total + (used.get(peer) ?? 0), 0)
    const capacity = peers.reduce((total, [, load]) => total + load.capacity, 0)
    for (const [peer, load] of peers) sum += Math.abs((used.get(peer) ?? 0) - (all / capacity) * load.capacity)
  }
  return sum
}

describe('a peer that gets nothing', () => {
  const pins = sized(10, 10, 10, 10)
  const reasons = async (loads: Map<string, PeerStorage>, all = pins): Promise<Record<string, string>> =>
    Object.fromEntries(whyNothing(loads, await plan(all, loads)))

  it('stores its share', async () => {
    const even = pins.map((pin) => ({ ...pin, allocations: ['a', 'b'] }))
    expect(await reasons(loadsOf(even, TWO_PEERS), even)).toMatchObject({ a: 'it already stores its share' })
  })

  it('gives up pins, or has other tags than the fuller peers', async () => {
    expect(await reasons(loadsOf(pins, { ...TWO_PEERS, c: { capacity: 4096, group: 'trusted, region=eu' } }))).toEqual({
      a: 'it gives up pins in this plan',
      c: expect.stringMatching(/only among peers with equal tags .*\(trusted, region=eu\)$/)
    })
  })

  it('cannot take a pin of the fuller peers', async () => {
    expect(await reasons(loadsOf(sized(10), TWO_PEERS), sized(10))).toMatchObject({
      b: expect.stringContaining('too large')
    })
  })

  it('is refused by the allocator, which does not reduce the share of the others', async () => {
    const loads = loadsOf(pins, { ...TWO_PEERS, c: { capacity: 4096, obstacle: 'it is refused' } })
    expect(await reasons(loads)).toMatchObject({ c: 'it is refused' })
    expect((await plan(pins, loads)).moves.map(({ to }) => to)).toEqual(['b', 'b'])
  })
})
