import { readFile } from 'node:fs/promises'
import { pinWithOptions } from '@ipfs-cluster/api'
import type { Metric, PeerId, Pin } from '@ipfs-cluster/api'
import { nullLogger } from '@ipfs-cluster/runtime'
import { FakeState, NO_OPTIONS, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { describe, expect, it } from '@jest/globals'
import { metricsAllocator } from '../../../src/allocation/allocator/index.ts'
import { MetricStore } from '../../../src/allocation/monitor/index.ts'
import { PinWriter } from '../../../src/consensus/index.ts'
import { withReplicationFactors } from '../../../src/operations/pin/pin-checks.ts'
import { Pinning } from '../../../src/operations/pin/pinning.ts'
import { ChildPins } from '../../../src/operations/pin/sharded/child-pins.ts'
import { NO_PLACEMENTS, NO_POLICIES } from '../policies/no-policies.ts'
import { NO_ACCEPTED } from '../../helpers/accepted.ts'

/** A case that was recorded on a Go peer v1.1.6. */
interface Case {
  name: string
  op: 'pin' | 'block_allocate' | 'allocate'
  allocate_by: string[]
  /** In the order of their arrival. */
  metrics: {
    name: string
    peer: PeerId
    value: string
    /** Decimal text beyond 2^53. */
    weight: number | string
    partitionable: boolean
    valid: boolean
    expired: boolean
  }[]
  /** As stored before; null: not pinned. */
  current: PeerId[] | null
  user_allocations: PeerId[]
  blacklist?: PeerId[]
  preset_allocations?: PeerId[]
  rmin: number
  rmax: number
  default_rmin?: number
  default_rmax?: number
  /** Peers whose metrics count; absent: all. */
  peerset?: PeerId[]
  trusted?: PeerId[]
  pin_only_on?: 'trusted' | 'untrusted'
  follower_mode?: boolean
  result?: PeerId[]
  /** For results that are random in the Go release: the possible peers at each position. */
  slots?: PeerId[][]
  error?: string
}

const cases = JSON.parse(
  await readFile(new URL('../../fixtures/alloc/allocations.json', import.meta.url), 'utf8')
) as Case[]

/** Cases in which the Go release ignores the groups of current or named peers (docs/differences.md). */
const GROUPS_IGNORED = new Set([
  'cur-group-not-balanced',
  'user-group-not-avoided',
  ...['018', '029', '059', '071', '073', '102', '107'].map((number) => `gen-${number}`)
])

const CID = testCid(1)
const NOW = 10_000_000_000n
const SECOND = 1_000_000_000n

const done = (): Promise<void> => Promise.resolve()

/** Allocating a pin needs no IPFS node. */
const never = (): Promise<never> => Promise.reject(new Error('not implemented'))

function metricsOf({ metrics, peerset }: Case): { latest(name: string): Metric[] } {
  const store = new MetricStore()
  for (const { name, peer, value, weight, partitionable, valid, expired } of metrics) {
    const expire = expired ? NOW - SECOND : NOW + SECOND
    store.add({ name, peer, value, weight: BigInt(weight), partitionable, valid, expire, receivedAt: NOW }, NOW)
  }
  const latest = (name: string): Metric[] => store.latest(name, NOW)
  return {
    latest: peerset === undefined ? latest : (name) => latest(name).filter(({ peer }) => peerset.includes(peer))
  }
}

/** Allocates the pin of a case as a peer with its settings does. */
async function run(test: Case): Promise<readonly PeerId[]> {
  const defaults = { replicationFactorMin: test.default_rmin ?? -1, replicationFactorMax: test.default_rmax ?? -1 }
  const metrics = metricsOf(test)
  const allocator = metricsAllocator({
    allocateBy: test.allocate_by,
    pinOnlyOnTrustedPeers: test.pin_only_on === 'trusted',
    pinOnlyOnUntrustedPeers: test.pin_only_on === 'untrusted'
  })({ metrics, isTrusted: (peer) => test.trusted?.includes(peer) ?? true })
  const factors = { replicationFactorMin: test.rmin, replicationFactorMax: test.rmax }
  const options = { ...NO_OPTIONS, ...factors, userAllocations: test.user_allocations }
  const requested: Pin = { ...pinWithOptions(CID, options), allocations: test.preset_allocations ?? [] }
  const existing = test.current === null ? {} : { existing: testPin(CID, { allocations: test.current }) }
  if (test.op === 'allocate') return allocator.allocate({ pin: requested, ...existing })
  if (test.op === 'block_allocate') {
    const pin = withReplicationFactors(requested, defaults)
    const isEverywhere = pin.replicationFactorMin < 0
    return isEverywhere ? metrics.latest('ping').map(({ peer }) => peer) : allocator.allocate({ pin, ...existing })
  }
  const state = new FakeState()
  if (existing.existing !== undefined) state.put(existing.existing)
  const init = { ...defaults, disableRepinning: true, followerMode: test.follower_mode ?? false }
  const consensus = { state, logPin: done, logUnpin: async () => true, swapPin: async () => Promise.resolve(true) }
  const log = nullLogger.forComponent('cluster')
  const components = { consensus, writer: new PinWriter(consensus), ipfs: { resolve: never, getBlock: never }, log }
  const childPins = new ChildPins({ ...components, peerId: 'a', hasGoPeers: () => false })
  const schedulingStates = { list: () => [] }
  const pinning = new Pinning(
    {
      policies: NO_POLICIES,
      placements: NO_PLACEMENTS,
      accepted: NO_ACCEPTED,
      denials: { check: async () => {}, checkPath: async () => {} },
      goPeers: () => [],
      ...components,
      allocator,
      childPins,
      schedulingStates,
      untilPinned: done,
      isTrustedToStore: () => true
    },
    init
  )
  return (await pinning.put(requested, { exclude: test.blacklist ?? [] })).allocations ?? []
}

describe('allocations of the Go release', () => {
  it('include all recorded cases', () => {
    expect(cases).toHaveLength(319)
  })

  it.each(cases.filter(({ error }) => error !== undefined))('fail alike: $name', async (test) => {
    await expect(run(test)).rejects.toMatchObject({ name: 'ClusterError', message: test.error })
  })

  const exact = cases.filter(({ result }) => result !== undefined)

  it.each(exact.filter(({ name }) => !GROUPS_IGNORED.has(name)))('are the same: $name', async (test) => {
    expect(await run(test)).toEqual(test.result)
  })

  it.each(exact.filter(({ name }) => GROUPS_IGNORED.has(name)))('are spread at least as well: $name', async (test) => {
    const { current, user_allocations: named, allocate_by: allocateBy, result = [] } = test
    const groups = new Map(
      metricsOf(test)
        .latest(allocateBy[0] ?? '')
        .map(({ peer, value }) => [peer, value])
    )
    /** The number of pairs of replicas that share their outermost group. */
    const pairs = (peers: readonly PeerId[]): number =>
      peers.flatMap((a) => peers.filter((b) => a < b && groups.get(a) === groups.get(b))).length
    const given = [...(current ?? []), ...named]
    const peers = await run(test)
    expect(given).not.toEqual([])
    expect(peers).toHaveLength(result.length)
    expect(peers).toEqual(expect.arrayContaining(result.filter((peer) => given.includes(peer))))
    expect(pairs(peers)).toBeLessThanOrEqual(pairs(result))
  })

  it.each(cases.filter(({ slots }) => slots !== undefined))('are possible: $name', async (test) => {
    const peers = await run(test)
    const slots = test.slots ?? []
    expect(peers).toHaveLength(slots.length)
    expect(new Set(peers).size).toBe(peers.length)
    for (const [place, peer] of peers.entries()) expect(slots[place]).toContain(peer)
  })
})
