import { defaultAddParams, UNDEFINED_CID } from '@ipfs-cluster/api'
import { rawBlock } from '@ipfs-cluster/dag'
import { testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { ReservingSink } from '../../../src/operations/add/reserving-sink.ts'
import { checkFits } from '../../../src/operations/add/size-hint.ts'
import { metricsAllocator, SpaceGuard, verdictReason } from '../../../src/allocation/allocator/index.ts'
import type { AllocationRequest } from '../../../src/allocation/allocator/index.ts'
import { metric, peer, published } from './metrics.ts'
import { testSizes } from './pin-sizes.ts'

const A = peer(0)
const B = peer(1)
const C = peer(2)
const ONE_REPLICA = { replicationFactorMin: 1, replicationFactorMax: 1 }
const MIB = 1 << 20

let now = 0
beforeEach(() => void jest.spyOn(performance, 'now').mockImplementation(() => now))
afterEach(() => void jest.restoreAllMocks())

function setup(free: (number | bigint)[], reserves = true) {
  const reading = (bytes: number | bigint, i: number) => metric('freespace', peer(i), { weight: BigInt(bytes) })
  const live = free.map(reading)
  const metrics = published(live)
  const sizes = new Map<string, number>()
  const reports = { limited: [] as string[], isMissing: false }
  const components = {
    metrics,
    sizes: testSizes(sizes),
    limitedPeers: () => reports.limited,
    isMissing: () => reports.isMissing,
    fullPeers: () => [],
    retainersOf: () => [],
    nameOf: (id: string) => 'ABC'.charAt([A, B, C].indexOf(id))
  }
  const space = new SpaceGuard(components, reserves)
  const probe = space.wrap(metricsAllocator({ allocateBy: ['freespace'] })({ metrics }))
  let pins = 0
  const pinOf = (size?: number) => {
    const cid = testCid(pins++)
    if (size !== undefined) sizes.set(cid.toString(), size)
    return testPin(cid, ONE_REPLICA)
  }
  return {
    space,
    probe,
    reports,
    pinOf,
    allocate: async (size?: number, request: Partial<AllocationRequest> = {}) =>
      (await space.reserving(probe).allocate({ pin: pinOf(size), ...request }))[0],
    /** Publishes a metric of A, and returns its available bytes. */
    publish: (bytes: number) => {
      live[0] = reading(bytes, 0)
      return space.available().get(A)
    }
  }
}

describe('SpaceGuard', () => {
  it('changes nothing by default', async () => {
    const { allocate } = setup([100, 99], false)
    expect([await allocate(500), await allocate(500)]).toEqual([A, A])
  })

  it.each([true, false])('spreads a burst of unknown sizes, but rejects none (setting: %s)', async (isSet) => {
    const { allocate } = setup([100, 99], isSet)
    const peers = await Promise.all(
      Array.from({ length: 40 }, () => allocate(undefined, isSet ? {} : { reserve: true }))
    )
    expect(peers.filter((each) => each === A)).toHaveLength(20)
  })

  it('skips peers where a known size no longer fits, and explains why', async () => {
    const { allocate, probe, pinOf } = setup([100, 70])
    expect(await Promise.all([allocate(60), allocate(60)])).toEqual([A, B])
    await expect(allocate(60)).rejects.toThrow('disk space for 60 bytes. Available: 40 bytes on A, 10 bytes on B.')
    expect(verdictReason((await probe.explain!({ pin: pinOf(30) })).peers[1]!)).toContain('it is too full for 30 bytes')
  })

  it('reserves nothing for a probe, and keeps the allocations of a peer without free space', async () => {
    const { space, allocate, probe, pinOf } = setup([100, 1])
    await probe.allocate({ pin: pinOf(60) })
    expect(await allocate(60, { existing: { ...pinOf(), allocations: [B] } })).toBe(B)
    expect([...space.available().values()]).toEqual([100, 1])
  })

  it('counts a replica once while it arrives, and releases one that never does', async () => {
    const { allocate, publish, reports } = setup([100])
    await allocate(60)
    expect(publish(100)).toBe(40)
    reports.isMissing = true
    now += 60_000
    expect(publish(75)).toBe(40)
    now += 3_600_000
    expect(publish(75)).toBe(75)
  })

  it('accepts a peer that reports nearly 2^63 free bytes', async () => {
    const { allocate } = setup([2n ** 63n - 1n, 100])
    expect([await allocate(2 ** 50), await allocate(2 ** 50)]).toEqual([A, A])
  })
})

describe('a size hint', () => {
  const params = { ...defaultAddParams(), sizeHint: 200 }

  it('applies only to peers that enforce their capacity', async () => {
    const { space, probe, reports } = setup([100, 50], false)
    const allocate = () => probe.allocate({ pin: testPin(UNDEFINED_CID, ONE_REPLICA), size: 200 })
    expect(await allocate()).toEqual([A])
    reports.limited = [A]
    expect(await allocate()).toEqual([B])
    checkFits(space, [A, B], params)
    reports.limited = [A, B]
    expect(() => checkFits(space, [A, B], params)).toThrow('needs 200 bytes on one peer')
  })

  it('needs a share of an erasure code on each peer', () => {
    const check = (...free: number[]) => checkFits(setup(free).space, [A, B, C], params, { data: 2, parity: 1 })
    check(100, 100, 100)
    expect(() => check(1000, 100, 99)).toThrow('needs 300 bytes across the peers')
  })

  it('blocks disk space only while its upload makes progress', async () => {
    const { space, allocate, publish } = setup([5000 * MIB, 10 * MIB])
    const target = { allocations: [A], failed: AbortSignal.any([]), put: () => undefined, async close() {}, abort() {} }
    const sink = new ReservingSink(target, space.free, Number.MAX_SAFE_INTEGER)
    expect(space.available().get(A)).toBe(5000 * MIB)
    expect(await allocate()).toBe(B)
    await sink.put(rawBlock(new Uint8Array(MIB)))
    expect(space.available().get(A)).toBe(3999 * MIB)
    now += 20_000
    expect(space.available().get(A)).toBe(4999 * MIB)
    expect(await allocate()).toBe(A)
    await sink.put(rawBlock(new Uint8Array(MIB)))
    sink.abort(new Error('aborted'))
    expect(publish(4998 * MIB)).toBe(4998 * MIB)
  })
})
