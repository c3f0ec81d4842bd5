import { describe, expect, it } from '@jest/globals'
import type { PinsOverview } from '@ipfs-cluster/api'
import { verdictOf } from '../src/logic/verdict.ts'

function pins(counts: Partial<PinsOverview>): PinsOverview {
  return {
    total: 10,
    allocatedEverywhere: 0,
    everywhere: 0,
    complete: 0,
    reduced: 0,
    underReplicated: 0,
    unavailable: 0,
    neverStored: 0,
    uncertain: 0,
    retained: 0,
    byReplicas: {},
    untrusted: { replicas: 0, only: 0, counted: false },
    ...counts
  }
}

describe('the verdict', () => {
  it.each([
    [{ total: 0 }, { kind: 'empty' }],
    [{ complete: 10 }, { kind: 'safe', pins: 10 }],
    [
      { complete: 8, reduced: 2 },
      { kind: 'reduced', pins: 2 }
    ],
    [
      { complete: 8, reduced: 1, uncertain: 1 },
      { kind: 'uncertain', pins: 1 }
    ],
    [
      { complete: 8, uncertain: 1, underReplicated: 1 },
      { kind: 'atRisk', pins: 1 }
    ],
    [
      { complete: 8, underReplicated: 1, unavailable: 1 },
      { kind: 'unavailable', pins: 1 }
    ]
  ])('of %j is %j', (counts, verdict) => expect(verdictOf({ pins: pins(counts) })).toEqual(verdict))

  it('counts erasure-coded items', () => {
    const erasure = { total: 5, reduced: 0, critical: 0, lost: 1, unknown: 0 }
    expect(verdictOf({ pins: pins({ complete: 10 }), erasure })).toEqual({
      kind: 'unavailable',
      pins: 1
    })
  })

  it('is uncertain for the pins and erasure-coded items on peers with unknown holdings', () => {
    const erasure = { total: 5, reduced: 1, critical: 0, lost: 0, unknown: 2 }
    expect(verdictOf({ pins: pins({ complete: 6, uncertain: 4 }), erasure })).toEqual({ kind: 'uncertain', pins: 6 })
  })
})
