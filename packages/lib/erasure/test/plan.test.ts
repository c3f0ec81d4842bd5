import { choices, range } from '@ipfs-cluster/testing/erasure/shards'
import { describe, expect, it } from '@jest/globals'
import {
  compareUrgency,
  findMisplaced,
  placeShards,
  planRedundancy,
  planRepair,
  whyReplicas
} from '@ipfs-cluster/erasure'
import type { ShardSite, ShardState } from '@ipfs-cluster/erasure'
import * as fc from 'fast-check'

/** @param regions - number of peers in each region */
function sites(regions: readonly number[]): ShardSite[] {
  const domains = regions.flatMap((size, region) => range(0, size).map(() => [`region=${region}`]))
  return domains.map((each, peer) => ({ peer: String(peer), domains: each }))
}

describe('redundancy by name', () => {
  it.each([
    ['standard', [3], '3 replicas: tolerates the loss of any 2 peers'],
    ['standard', [4], '2 data and 2 parity shards, 2 times the size: tolerates the loss of any 2 peers'],
    ['standard', [5], '3 data and 2 parity shards, 1.67 times the size: tolerates the loss of any 2 peers'],
    ['standard', [6], '4 data and 2 parity shards, 1.5 times the size: tolerates the loss of any 2 peers'],
    ['standard', [40], '4 data and 2 parity shards, 1.5 times the size: tolerates the loss of any 2 peers'],
    ['strong', [9], '6 data and 3 parity shards, 1.5 times the size: tolerates the loss of any 3 peers'],
    ['max', [14], '10 data and 4 parity shards, 1.4 times the size: tolerates the loss of any 4 peers'],
    [
      'standard',
      [2, 2, 2],
      '4 data and 2 parity shards, 1.5 times the size: tolerates the loss of any 2 peers, or any 1 of 3 failure domains'
    ],
    [
      'standard',
      [3, 3],
      '2 data and 2 parity shards, 2 times the size: tolerates the loss of any 2 peers, or any 1 of 2 failure domains'
    ]
  ] as const)('%s on peers %j: %s', (name, domains, text) => {
    expect(planRedundancy(name, sites(domains))?.text).toBe(text)
  })

  it('none is left to the replication factors', () => {
    expect(planRedundancy('none', sites([6]))).toBeUndefined()
  })

  it('is rejected if there are too few peers', () => {
    expect(() => planRedundancy('strong', sites([3]))).toThrow(
      expect.objectContaining({
        code: 'ERR_NOT_ENOUGH_PEERS',
        message: 'redundancy strong needs at least 4 peers to tolerate the loss of 3, but found 3'
      })
    )
  })
})

describe('a code that the user has chosen', () => {
  const code = { data: 4, parity: 2 }

  it.each([
    [3, 1],
    [5, 1],
    [6, 2],
    [9, 2]
  ])('on %d peers tolerates the loss of %d', (count, lost) => {
    expect(planRedundancy(code, sites([count]))?.tolerates.peers).toBe(lost)
  })

  it('may tolerate the loss of peers, and not that of a region', () => {
    expect(planRedundancy(code, sites([3, 3]))?.text).toMatch(
      /tolerates the loss of any 2 peers, but not of an entire failure domain$/
    )
    expect(planRedundancy(code, sites([3]))?.text).toMatch(/tolerates the loss of any peer$/)
  })

  it('is rejected if it does not tolerate the loss of any peer', () => {
    expect(() => planRedundancy(code, sites([2]))).toThrow(expect.objectContaining({ code: 'ERR_NOT_ENOUGH_PEERS' }))
    expect(() => planRedundancy({ data: 250, parity: 7 }, sites([300]))).toThrow(
      expect.objectContaining({ code: 'ERR_ADD_OPTION' })
    )
  })
})

describe('shards of a group', () => {
  const code = { data: 4, parity: 2 }
  const counts = (values: Iterable<string>): number[] =>
    Array.from(Map.groupBy(values, (value) => value).values(), ({ length }) => length).sort()

  it('are placed on the first peers, one on each', () => {
    expect(placeShards(sites([9]), 6).map(({ peer }) => peer)).toEqual(['0', '1', '2', '3', '4', '5'])
    expect(placeShards(sites([4]), 6).map(({ peer }) => peer)).toEqual(['0', '1', '2', '3', '0', '1'])
  })

  it('are placed on peers without shards of other groups if possible', () => {
    const loaded = sites([8]).map((site, i) => ({ ...site, load: i < 6 ? 1 : 0 }))
    expect(placeShards(loaded, 6).map(({ peer }) => peer)).toEqual(['6', '7', '0', '1', '2', '3'])
  })

  it('are placed on the preferred peers, even in one failure domain, but one on each', () => {
    const preferred = sites([6, 6]).map((site, i) => ({ ...site, isPreferred: i < 5 }))
    expect(placeShards(preferred, 6).map(({ peer }) => peer)).toEqual(['0', '1', '2', '3', '4', '6'])
    expect(planRedundancy('standard', preferred)).toMatchObject({ code, tolerates: { peers: 2, domains: 0 } })
  })

  it('are spread over regions, zones and racks', () => {
    const racks = [0, 0, 0, 1, 2, 3, 4, 4, 5, 6, 7, 7]
    const all = racks.map((rack, peer) => ({
      peer: String(peer),
      domains: [`region=${Math.floor(rack / 4)}`, `zone=${Math.floor(rack / 2)}`, `rack=${rack}`]
    }))
    const holders = placeShards(all, 4)
    const [regions, zones, inRacks] = [0, 1, 2].map((kind) => counts(holders.map(({ domains }) => domains[kind]!)))
    expect({ regions, zones, inRacks }).toEqual({ regions: [2, 2], zones: [1, 1, 1, 1], inRacks: [1, 1, 1, 1] })
  })

  it('survive all losses that the plan tolerates, in any cluster', async () => {
    const levels = ['standard', 'strong', 'max'] as const
    const clusters = fc.array(fc.tuple(fc.integer({ min: 0, max: 2 }), fc.integer({ min: 0, max: 3 })), {
      minLength: 5,
      maxLength: 9
    })
    await fc.assert(
      fc.property(clusters, fc.constantFrom(...levels), (tags, level) => {
        const all = tags.map(([region, zone], peer) => ({
          peer: String(peer),
          domains: [`region=${region}`, `zone=${region}-${zone}`]
        }))
        const plan = planRedundancy(level, all)!
        const holders = placeShards(all, plan.code.data + plan.code.parity)
        const isTolerated = (lost: readonly string[]): boolean =>
          holders.filter(({ peer, domains }) => lost.some((each) => each === peer || domains.includes(each))).length <=
          plan.code.parity
        const peerIds = all.map(({ peer }) => peer)
        const kinds = [0, 1].map((kind) => [...new Set(all.map(({ domains }) => domains[kind]!))])
        const domains = kinds.filter(({ length }) => length > 1 && length < all.length).flat()
        expect(plan.tolerates.peers).toBe(plan.code.parity)
        expect(choices(peerIds, plan.tolerates.peers).every(isTolerated)).toBe(true)
        expect(domains.length === 0 || plan.tolerates.domains > 0).toBe(true)
        expect(choices(domains, Math.min(2, plan.tolerates.domains)).every(isTolerated)).toBe(true)
      })
    )
  })

  it('move to peers without any, and out of regions with more than may be lost', () => {
    const [a, b, c, d] = sites([2, 1, 1]) as [ShardSite, ShardSite, ShardSite, ShardSite]
    expect(findMisplaced([a, a, c], [a, b, c], 2)).toEqual([0])
    expect(findMisplaced([a, a, c], [a, c], 2)).toEqual([])
    expect(findMisplaced([a, b, c], [a, b, c, d], 1)).toEqual([0])
    // Another place would not reduce the risk.
    expect(findMisplaced([a, b, c], [a, b, c, d], 2)).toEqual([])
  })

  it('do not share a peer needlessly once they have moved, and do not move again', async () => {
    const all = sites([4, 3, 2, 1])
    const holders = fc.array(fc.constantFrom(...all), { minLength: 2, maxLength: 8 })
    const able = fc.subarray(all, { minLength: 1 })
    await fc.assert(
      fc.property(holders, able, fc.integer({ min: 1, max: 4 }), (before, candidates, limit) => {
        const places = [...before]
        for (const i of findMisplaced(before, candidates, limit)) {
          const others = places.filter((_, each) => each !== i)
          places[i] = placeShards(candidates, 1, others)[0]!
        }
        const isShared = ({ peer }: ShardSite): boolean => places.filter((each) => each.peer === peer).length > 1
        const hasFree = candidates.some(({ peer }) => places.every((each) => each.peer !== peer))
        expect(places.some(isShared) && hasFree).toBe(false)
        expect(findMisplaced(places, candidates, limit)).toEqual([])
      })
    )
  })
})

describe('small content', () => {
  const code = { data: 4, parity: 2 }

  it('is stored in replicas', () => {
    expect(whyReplicas(code, 1024 * 1024)).toBeUndefined()
    expect(whyReplicas(code, 1024 * 1024 - 1)).toBe(
      'stored as 3 replicas: content under 1024 KiB is too small for erasure coding, which needs 9 pins'
    )
    expect(whyReplicas({ data: 1, parity: 2 }, 1e9)).toMatch(/^stored as 3 replicas: there are too few peers/)
  })
})

describe('repairs', () => {
  const code = { data: 2, parity: 2 }
  const plan = (...states: ShardState[]) => planRepair(code, states)

  it('read healthy shards first, and rebuild lost ones', () => {
    expect(plan('suspect', 'healthy', 'lost', 'healthy')).toEqual({
      rebuild: [2],
      read: [1, 3, 0],
      margin: 0,
      isPossible: true
    })
  })

  it('start with the smallest margin, and end with impossible ones', () => {
    const impossible = plan('lost', 'lost', 'lost', 'healthy')
    const negative = plan('lost', 'lost', 'suspect', 'healthy')
    const urgent = plan('lost', 'lost', 'healthy', 'healthy')
    const normal = plan('lost', 'healthy', 'healthy', 'healthy')
    expect([impossible, normal, urgent, negative].sort(compareUrgency)).toEqual([negative, urgent, normal, impossible])
  })
})
