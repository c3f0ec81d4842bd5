import { describe, expect, it } from '@jest/globals'
import { FEATURES } from '../../src/members/metrics.ts'
import type { Declaration } from '../../src/members/metrics.ts'
import { derivePeer } from '../../src/members/peer-row.ts'
import type { Evidence, PeerStatus } from '../../src/members/peer-row.ts'

const WRITER: Declaration = { role: 'writer', features: FEATURES }
const FOLLOWER: Declaration = { role: 'follower', features: [] }
const GO: Declaration = { role: 'go', features: [] }
const LATER: Declaration = { role: 'unknown', features: [] }

const VALUES: { [K in keyof Evidence]: readonly Evidence[K][] } = {
  ping: [undefined, 'reached', WRITER, FOLLOWER, GO, LATER],
  stored: [undefined, WRITER, FOLLOWER, GO, LATER],
  membership: ['remembered', 'none', 'ended'],
  isRaftMember: [undefined, true, false],
  grant: ['trusted', 'listed', 'follower', 'none', 'revoked'],
  scheduling: ['none', 'maintenance', 'cordon', 'drain', 'lost'],
  hasClockSkew: [false, true],
  isSettled: [true, false]
}

/** The first one is a trusted CRDT member that is down. */
const ALL = Object.entries<readonly unknown[]>(VALUES).reduce<object[]>(
  (all, [key, values]) => all.flatMap((each) => values.map((value) => ({ ...each, [key]: value }))),
  [{}]
) as Evidence[]

/** Each member lists the values that match. An absent member matches all. */
type Pattern = { [K in keyof Evidence]?: readonly Evidence[K][] }

const PINGS = ['reached', WRITER, FOLLOWER, GO, LATER] as const
const SILENT = [undefined, 'reached'] as const

/** For each field, the first matching row has its value. */
const TABLES: { [K in 'role' | 'trust' | 'liveness' | 'vote']: [Pattern, PeerStatus[K]][] } = {
  role: [
    [{ ping: [WRITER] }, 'writer'],
    [{ ping: [FOLLOWER] }, 'follower'],
    [{ ping: [GO] }, 'go'],
    [{ ping: SILENT, stored: [WRITER] }, 'writer'],
    [{ ping: SILENT, stored: [FOLLOWER] }, 'follower'],
    [{ ping: SILENT, stored: [GO] }, 'go'],
    [{}, 'unknown']
  ],
  trust: [
    [{ grant: ['revoked'] }, 'revoked'],
    [{ grant: ['follower'] }, 'follower'],
    [{ grant: ['trusted', 'listed'], ping: [FOLLOWER] }, 'follower'],
    [{ grant: ['trusted', 'listed'], ping: SILENT, stored: [FOLLOWER] }, 'follower'],
    [{ grant: ['trusted', 'listed'] }, 'trusted'],
    [{ isRaftMember: [true, false] }, 'untrusted'],
    [{ ping: [WRITER] }, 'untrusted'],
    [{ ping: ['reached'], stored: [WRITER] }, 'untrusted'],
    [{}, 'follower']
  ],
  liveness: [
    [{ grant: ['revoked'] }, 'gone'],
    [{ ping: PINGS }, 'up'],
    [{ isRaftMember: [true], hasClockSkew: [true] }, 'skewed'],
    [{ isRaftMember: [true], isSettled: [true] }, 'down'],
    [{ isRaftMember: [true] }, 'unknown'],
    [{ membership: ['ended'] }, 'gone'],
    [{ isRaftMember: [undefined], hasClockSkew: [true] }, 'skewed'],
    [{ membership: ['none'] }, 'gone'],
    [{ isSettled: [false] }, 'unknown'],
    [{ isRaftMember: [false] }, 'gone'],
    [{}, 'down']
  ],
  vote: [
    [{ grant: ['follower', 'none', 'revoked'] }, 'none'],
    [{ isRaftMember: [false] }, 'none'],
    [{ ping: [FOLLOWER] }, 'none'],
    [{ ping: SILENT, stored: [FOLLOWER] }, 'none'],
    [{ ping: [GO] }, 'presumed'],
    [{ isRaftMember: [undefined], ping: [undefined], membership: ['ended'] }, 'none'],
    [{ isRaftMember: [undefined], ping: [undefined], membership: ['none'], hasClockSkew: [false] }, 'none'],
    [{}, 'exchange']
  ]
}

function matches(evidence: Evidence, pattern: Pattern): boolean {
  return Object.entries<readonly unknown[]>(pattern).every(([key, values]) =>
    values.includes(evidence[key as keyof Evidence])
  )
}

/** The first combinations that break a rule. */
function violations(holds: (evidence: Evidence, status: PeerStatus) => boolean): Evidence[] {
  return ALL.filter((evidence) => !holds(evidence, derivePeer(evidence))).slice(0, 3)
}

describe(`in all ${ALL.length} combinations of evidence`, () => {
  it.each(['role', 'trust', 'liveness', 'vote'] as const)('the %s follows its table', (field) => {
    const rows: [Pattern, string][] = TABLES[field]
    const expected = (evidence: Evidence): string | undefined => rows.find(([each]) => matches(evidence, each))?.[1]
    expect(violations((evidence, status) => status[field] === expected(evidence))).toEqual([])
  })

  it('a declaration gives an untrusted peer no trust, feature or vote', () => {
    const gainsNothing = ({ trust, features, vote }: PeerStatus): boolean =>
      trust !== 'trusted' && features.length === 0 && vote === 'none'
    expect(
      violations(({ grant }, status) => grant === 'trusted' || grant === 'listed' || gainsNothing(status))
    ).toEqual([])
  })

  it('a trusted writer has the features that it declared last', () => {
    const expected = ({ grant }: Evidence, { role }: PeerStatus): number =>
      grant === 'trusted' && role === 'writer' ? FEATURES.length : 0
    expect(violations((evidence, status) => status.features.length === expected(evidence, status))).toEqual([])
  })

  it('only a revocation overrides the scheduling state', () => {
    const expected = ({ grant, scheduling }: Evidence): string => (grant === 'revoked' ? 'drain' : scheduling)
    expect(violations((evidence, { scheduling }) => scheduling === expected(evidence))).toEqual([])
  })
})
