import { describe, expect, it } from '@jest/globals'
import type { PinsOverview } from '@ipfs-cluster/api'
import { severityOf, verdictOf } from '../src/logic/verdict.ts'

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
      { complete: 9, neverStored: 1 },
      { kind: 'safe', pins: 9 }
    ],
    [{ neverStored: 10 }, { kind: 'empty' }],
    [
      { complete: 9, acceptedLoss: 1 },
      { kind: 'acceptedLoss', pins: 1 }
    ],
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

  it('counts erasure-coded pins', () => {
    const erasure = { total: 5, reduced: 0, critical: 0, lost: 1, unknown: 0 }
    expect(verdictOf({ pins: pins({ complete: 10 }), erasure })).toEqual({
      kind: 'unavailable',
      pins: 1
    })
  })

  it('is uncertain for replicated and erasure-coded pins on peers with unknown holdings', () => {
    const erasure = { total: 5, reduced: 1, critical: 0, lost: 0, unknown: 2 }
    expect(verdictOf({ pins: pins({ complete: 6, uncertain: 4 }), erasure })).toEqual({ kind: 'uncertain', pins: 6 })
  })
})

describe('the severity', () => {
  it.each([
    ['safe', ['ok'], 'ok'],
    ['reduced', ['ok'], 'ok'],
    ['atRisk', [], 'warning'],
    ['safe', ['warning', 'critical'], 'critical'],
    ['uncertain', ['unknown', 'warning'], 'warning'],
    ['unavailable', ['warning'], 'critical'],
    ['safe', ['new state'], 'unknown']
  ] as const)('of %s pins with the checks %j is %s', (kind, states, severity) => {
    const checks = states.map((state) => ({ state }))
    expect(severityOf({ kind, pins: 1 }, checks)).toBe(severity)
  })
})
