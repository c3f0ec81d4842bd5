import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import type { MeasuredPeer } from '../../../src/allocation/allocator/index.ts'
import { rankPeers } from '../../../src/allocation/allocator/index.ts'
import { metric, peer } from './metrics.ts'

interface Measurement {
  region: string
  room: bigint
}

function measured(n: number, { region, room }: Measurement): MeasuredPeer {
  const tag = metric('tag:region', peer(n), { value: region, partitionable: true })
  return { peer: peer(n), metrics: [tag, metric('freespace', peer(n), { weight: room })] }
}

function rank(all: readonly Measurement[]): number[] {
  const peers = all.map((facts, n) => measured(n, facts))
  const numberOf = new Map(peers.map((each, n) => [each.peer, n]))
  return rankPeers(peers).map((each) => numberOf.get(each) ?? -1)
}

const facts = fc.record({ region: fc.constantFrom('eu', 'us', 'asia'), room: fc.bigInt(-5n, 5n) })
const regions = fc.array(facts, { maxLength: 30 })

describe('rankPeers', () => {
  it('returns nothing without peers', () => {
    expect(rankPeers([])).toEqual([])
  })

  it('alternates between groups, beginning with the one with the most free space', () => {
    const eu = 'eu'
    const us = 'us'
    const all = [
      { region: eu, room: 1n },
      { region: eu, room: 9n },
      { region: us, room: 3n },
      { region: us, room: 4n },
      { region: eu, room: 2n }
    ]
    expect(rank(all)).toEqual([1, 3, 4, 2, 0])
  })

  it('adds weights as int64, which wrap around', () => {
    const most = 2n ** 63n - 1n
    const all = [
      { region: 'eu', room: most },
      { region: 'eu', room: 1n },
      { region: 'us', room: 0n }
    ]
    expect(rank(all)).toEqual([2, 0, 1])
  })

  it('distinguishes weights that are equal as floating-point numbers', () => {
    const all = [
      { region: 'eu', room: 2n ** 53n },
      { region: 'us', room: 2n ** 53n + 1n }
    ]
    expect(rank(all)).toEqual([1, 0])
  })

  it('returns each peer once', async () => {
    await fc.assert(
      fc.property(regions, (all) => {
        expect(rank(all).sort((a, b) => a - b)).toEqual(all.map((_, n) => n))
      })
    )
  })

  it('uses no region twice while another one has unused peers', async () => {
    await fc.assert(
      fc.property(regions, (all) => {
        const left = new Map<string, number>()
        for (const { region } of all) left.set(region, (left.get(region) ?? 0) + 1)
        const taken = new Map<string, number>()
        for (const n of rank(all)) {
          const region = all[n]?.region ?? ''
          for (const [other, count] of left) {
            if (count > (taken.get(other) ?? 0)) {
              expect(taken.get(region) ?? 0).toBeLessThanOrEqual(taken.get(other) ?? 0)
            }
          }
          taken.set(region, (taken.get(region) ?? 0) + 1)
        }
      })
    )
  })

  it('does not depend on the order of its input', async () => {
    await fc.assert(
      fc.property(fc.uniqueArray(fc.nat(200), { maxLength: 20 }), fc.array(facts, { minLength: 20 }), (ids, all) => {
        const peers = ids.map((id, index) => measured(id, all[index] ?? { region: 'eu', room: 0n }))
        expect(rankPeers([...peers].reverse())).toEqual(rankPeers(peers))
      })
    )
  })
})
