import { defaultAddParams } from '@ipfs-cluster/api'
import type { AddParams, Metric, PeerId, SchedulingKind } from '@ipfs-cluster/api'
import { nullLogger } from '@ipfs-cluster/runtime'
import { range } from '@ipfs-cluster/testing/erasure/shards'
import { beforeEach, describe, expect, it } from '@jest/globals'
import { metricsAllocator, NO_GROUPS } from '../../../src/allocation/allocator/index.ts'
import { NO_NETWORK } from '../../../src/members/member.ts'
import type { SchedulingState } from '../../../src/members/scheduling-states.ts'
import { openGroup, openSink, planAdd, relocate } from '../../../src/operations/add/adding.ts'
import type { AddingComponents } from '../../../src/operations/add/adding.ts'
import { Pinning } from '../../../src/operations/pin/pinning.ts'
import type { PinningComponents } from '../../../src/operations/pin/pinning.ts'
import { NO_POLICIES } from '../../allocation/policies/no-policies.ts'

const CODE = { data: 4, parity: 2 }

/** Tags of each peer. Free space decreases from one peer to the next. */
let tags: Record<PeerId, Record<string, string>>
let schedulingStates: Record<PeerId, SchedulingKind>

beforeEach(() => {
  tags = {}
  schedulingStates = {}
})

/** A cluster with the default allocator, which only uses the tag `group`. */
function cluster(): AddingComponents {
  const metric = (name: string, peer: PeerId, value: string, weight = 0): Metric => {
    const times = { expire: 0n, receivedAt: 0n }
    return { name, peer, value, valid: true, weight: BigInt(weight), partitionable: name.startsWith('tag:'), ...times }
  }
  const latest = (name: string): Metric[] =>
    Object.entries(tags).map(([peer, values], i) =>
      name === 'freespace'
        ? metric(name, peer, String(1000 - i), 1000 - i)
        : metric(name, peer, values[name.slice('tag:'.length)] ?? 'default')
    )
  const names = (): string[] => ['freespace', 'tag:group', 'tag:region', 'tag:zone']
  const metrics = { latest, names } as unknown as AddingComponents['metrics']
  const pinning = new Pinning(
    {
      policies: NO_POLICIES,
      goPeers: () => [],
      allocator: metricsAllocator()({ metrics }),
      schedulingStates: {
        list: () => Object.entries(schedulingStates).map(([peer, kind]) => ({ peer, kind }) as SchedulingState)
      },
      log: nullLogger.forComponent('cluster')
    } as unknown as PinningComponents,
    { disableRepinning: true, followerMode: false, replicationFactorMin: 1, replicationFactorMax: 1 }
  )
  const member: AddingComponents['member'] = (peer) => ({ ...NO_NETWORK.member(peer), putBlocks: async () => {} })
  const log = nullLogger.forComponent('cluster')
  return {
    peerId: 'a',
    canPin: () => true,
    groupsOf: NO_GROUPS,
    livePeers: () => ['a'],
    ipfs: { id: async () => ({ id: '', addresses: null, error: '' }) },
    pinning,
    metrics,
    member,
    canRebuild: () => true,
    isExposed: () => false,
    confirmRecipient: async () => {},
    log,
    isTrustedToStore: () => true,
    onCutOff: () => {}
  }
}

/** Allocates the shards of some groups. */
async function place(groups: number, params: Partial<AddParams> = {}): Promise<{ shards: string[]; index: string }[]> {
  const load = new Map<PeerId, number>()
  const placed: { shards: string[]; index: string }[] = []
  for (const group of range(0, groups)) {
    const sinks = await openGroup(cluster(), { ...defaultAddParams(), ...params }, { code: CODE, group, load })
    const holders = sinks.map(({ allocations }) => allocations.join(''))
    for (const peer of holders.join('')) load.set(peer, (load.get(peer) ?? 0) + 1)
    placed.push({ shards: holders.slice(0, -1).sort(), index: holders.at(-1) ?? '' })
  }
  return placed
}

function peersIn(regions: Record<string, string>): void {
  for (const [region, peers] of Object.entries(regions)) for (const peer of peers) tags[peer] = { region }
}

async function planned(params: Partial<AddParams> = {}): Promise<string | undefined> {
  return (await planAdd(cluster(), { ...defaultAddParams(), redundancy: 'standard', ...params }, {}))?.text
}

describe('added shards', () => {
  it('are allocated to the peers with the most free space, and later to those with the fewest shards', async () => {
    peersIn({ eu: 'abcdefghi' })
    const groups = await place(6)
    expect(groups[0]).toEqual({ shards: [...'abcdef'], index: 'abc' })
    expect(groups[1]?.shards).toEqual(expect.arrayContaining([...'ghi']))
    const counts = Map.groupBy(
      groups.flatMap(({ shards }) => shards),
      (peer) => peer
    )
    for (const peer of 'abcdefghi') expect(counts.get(peer)?.length).toBeGreaterThanOrEqual(3)
  })

  it('never exceed the tolerable loss in one region, whatever metrics the allocator uses', async () => {
    peersIn({ eu: 'abcde', us: 'fg', asia: 'hi' })
    expect(await planned()).toMatch(/^4 data .* tolerates the loss of any 2 peers, or any 1 of 3 failure domains$/)
    for (const { shards, index } of await place(6)) {
      expect(shards).toEqual([expect.stringMatching(/[a-e]/), expect.stringMatching(/[a-e]/), ...'fghi'])
      expect(new Set(index).size).toBe(3)
    }
  })

  it('survive the loss of a region of any size', async () => {
    peersIn({ eu: 'abc', us: 'de', asia: 'f' })
    expect(await planned()).toMatch(/^3 data .* tolerates the loss of any 2 peers, or any 1 of 3 failure domains$/)
  })

  it('are not allocated to peers that are cordoned, drained or under maintenance', async () => {
    peersIn({ eu: 'abcdefghi' })
    schedulingStates = { b: 'cordon', d: 'drain', e: 'maintenance' }
    for (const { shards } of await place(3)) expect(shards).toEqual([...'acfghi'])
  })

  it('are allocated to the peers that the user prefers, and to others if these are too few', async () => {
    peersIn({ eu: 'abcdefghi' })
    for (const { shards } of await place(2, { userAllocations: [...'defghi'] })) expect(shards).toEqual([...'defghi'])
    for (const { shards } of await place(2, { userAllocations: [...'hi'] })) {
      expect(shards).toEqual(expect.arrayContaining([...'hi']))
      expect(new Set(shards).size).toBe(6)
    }
  })

  it('are distributed evenly if there are too few peers', async () => {
    peersIn({ eu: 'abcd' })
    expect((await place(1))[0]).toEqual({ shards: [...'aabbcd'], index: 'abc' })
  })
})

it('relocate selects the region with the fewest shards of the group', async () => {
  peersIn({ eu: 'abcdefg', us: 'hi' })
  const options = { exclude: ['i'], held: ['a', 'b', 'h'] }
  expect(await relocate(cluster(), defaultAddParams(), { ...options, held: ['a', 'b'] })).toEqual(['h'])
  expect(await relocate(cluster(), defaultAddParams(), options)).toEqual(['c'])
})

it('replicas of small content are spread over regions like shards', async () => {
  peersIn({ eu: 'abcdef', us: 'gh' })
  const params = {
    ...defaultAddParams(),
    redundancy: 'standard',
    replicationFactorMin: 3,
    replicationFactorMax: 3
  } as const
  expect((await openSink(cluster(), params, {})).allocations).toEqual(['a', 'g', 'b'])
})
