import { toAsync } from '@ipfs-cluster/testing/core/content/import/support'
import { describe, expect, it } from '@jest/globals'
import { emptyPin, parsePolicy, UNDEFINED_CID } from '@ipfs-cluster/api'
import type { Pin, Policy } from '@ipfs-cluster/api'
import * as fc from 'fast-check'
import {
  chooseSpread,
  exclusionOf,
  isUnchecked,
  unknownTags,
  violationOf,
  whyUncoded
} from '../../../src/allocation/policies/index.ts'
import type { PeerProfiles } from '../../../src/allocation/policies/index.ts'
import { planPolicyMoves, whyForbidden } from '../../../src/controllers/placement/policy-moves.ts'
import type { RebalancePlan } from '../../../src/controllers/placement/index.ts'

const PLAIN = { name: 'p', replicas: { min: 2, max: 3 } }
const EU: Policy = { ...PLAIN, require: { region: ['eu', 'ch'] }, forbid: { disk: ['sd'] } }

describe('parsePolicy', () => {
  it.each([
    [{ requires: {} }, 'unknown key "requires"'],
    [{ spread: { tag: 'site', atleast: 2 } }, 'unknown key "spread.atleast"'],
    [{ spread: { tag: 'site', at_least: 4 } }, 'spread.at_least: use a number from 1 to replicas.max (3)'],
    [{ redundancy: 'standard' }, 'either replicas or redundancy'],
    [{ replicas: { min: -1, max: -1 } }, 'replicas.min'],
    [{ replicas: { min: 2, max: 1 } }, 'replicas.max'],
    [{ require: { region: [] } }, 'at least one value'],
    [{ require: { region: 'eu' } }, 'require.region'],
    [{ after: { age: '-1h', policy: 'q' } }, 'after.age'],
    [{ name: '../p' }, 'name:']
  ])('rejects %j', (change, message) => {
    expect(() => parsePolicy({ ...PLAIN, ...change })).toThrow(message)
  })
})

it.each([
  { known: 'eu', max: 3, isOpen: true },
  { known: 'us', max: 3, isOpen: false },
  { known: 'eu', max: 4, isOpen: false }
])('an unknown peer does not hide a violation: $known, at most $max replicas', ({ known, max, isOpen }) => {
  const peers: PeerProfiles = new Map([[known, { tags: { region: known }, isTrusted: true }]])
  const factors = { replicationFactorMin: 2, replicationFactorMax: max }
  expect(isUnchecked(EU, peers, { ...emptyPin(UNDEFINED_CID), ...factors, allocations: ['gone', known] })).toBe(isOpen)
})

describe('exclusionOf', () => {
  it.each([
    [{ region: 'ch' }, true, undefined],
    [{ region: 'us' }, true, 'require.region=eu,ch'],
    [{}, true, 'require.region=eu,ch'],
    [{ region: 'eu', disk: 'sd' }, true, 'forbid.disk=sd'],
    [{ region: 'eu' }, false, 'allow_untrusted=false']
  ])('judges %j (trusted: %s)', (tags, isTrusted, setting) => {
    expect(exclusionOf(EU, { tags, isTrusted })).toBe(setting)
  })

  it('accepts unknown and untrusted peers only if their tags do not matter, or are allowed', () => {
    expect([EU, PLAIN].map((policy) => exclusionOf(policy, undefined))).toEqual(['unknown tags', undefined])
    expect(exclusionOf({ ...EU, allowUntrusted: true }, { tags: { region: 'eu' }, isTrusted: false })).toBeUndefined()
  })
})

it('names the tags that no peer has', () => {
  expect(unknownTags(EU, new Map([['a', { tags: { region: 'eu' }, isTrusted: true }]]))).toEqual([
    'require.region: no peer has the tag region=ch',
    'forbid.disk: no peer has the tag disk=sd'
  ])
})

it('warns if one failure domain has so many peers that a redundancy results in replicas', () => {
  const warning = (disks: string[]): string | undefined =>
    whyUncoded(
      { name: 'p', redundancy: 'standard' },
      new Map(disks.map((disk, i) => [String(i), { tags: { disk }, isTrusted: true }]))
    )
  expect(warning(['ssd', 'ssd', 'ssd', 'ssd', 'ssd', 'hdd'])).toContain('stored as 3 replicas')
  expect(warning(['ssd', 'ssd', 'ssd', 'ssd', 'ssd', 'ssd'])).toBeUndefined()
})

const clusters = fc
  .array(fc.record({ region: fc.constantFrom('eu', 'ch', 'us'), site: fc.constantFrom('a', 'b', 'c') }), {
    minLength: 1
  })
  .map((all): PeerProfiles => new Map(all.map((tags, i) => [String(i), { tags, isTrusted: true }])))
const policies = fc.tuple(fc.nat(3), fc.nat(3), fc.nat(2)).map(([a, b, c]) => ({
  ...EU,
  replicas: { min: 1 + Math.min(a, b), max: 1 + Math.max(a, b, c) },
  spread: { tag: 'site', atLeast: 1 + c }
}))
const sitesOf = (peers: PeerProfiles, some: readonly string[]): number =>
  new Set(some.map((peer) => peers.get(peer)?.tags['site'])).size

it('chooses a full set of peers with the best possible spread', async () => {
  await fc.assert(
    fc.property(clusters, policies, (peers, policy) => {
      const ranked = [...peers.keys()]
      const count = policy.replicas.max
      const chosen = chooseSpread(policy, peers, { ranked, count })
      expect(new Set(chosen).size).toBe(Math.min(count, peers.size))
      expect(chosen[0]).toBe(ranked[0])
      expect(sitesOf(peers, chosen)).toBeGreaterThanOrEqual(Math.min(policy.spread.atLeast, sitesOf(peers, ranked)))
    })
  )
})

it('plans allowed moves that correct a pin whenever the peers can satisfy its policy', async () => {
  await fc.assert(
    fc.property(
      clusters,
      policies,
      fc.array(fc.nat(), { minLength: 1, maxLength: 6 }),
      async (peers, policy, picks) => {
        const allocations = [...new Set(picks.map((pick) => String(pick % peers.size)))]
        const pin: Pin = {
          ...emptyPin(UNDEFINED_CID),
          replicationFactorMin: 1,
          replicationFactorMax: 6,
          metadata: { policy: 'p' },
          allocations
        }
        const plan = (): Promise<RebalancePlan> =>
          planPolicyMoves({
            loads: new Map(peers.keys().map((peer) => [peer, { used: 1, free: 99, capacity: 100, group: peer }])),
            pins: { all: () => toAsync([pin]), shards: () => toAsync<Pin>([]) },
            pinSize: 1,
            peers,
            groupsOf: (peer) => [peers.get(peer)?.tags['region'] ?? ''],
            find: () => policy,
            isTrustedToStore: () => true,
            isLost: () => false,
            balances: true
          })
        const eligible = [...peers.keys()].filter((peer) => peers.get(peer)?.tags['region'] !== 'us')
        const isSatisfiable =
          eligible.length >= policy.replicas.min && sitesOf(peers, eligible) >= policy.spread.atLeast
        const { moves, blocked } = await plan()
        expect(blocked).toBe(isSatisfiable ? undefined : 1)
        for (const move of moves) {
          expect(whyForbidden(policy, peers, pin, move)).toBeUndefined()
          pin.allocations = [...pin.allocations!, move.to].filter((peer) => peer !== move.from && peer !== '')
        }
        Object.assign(pin, { replicationFactorMin: policy.replicas.min, replicationFactorMax: policy.replicas.max })
        expect(violationOf(policy, peers, pin) === undefined).toBe(isSatisfiable)
        expect((await plan()).moves).toEqual([])
      }
    ),
    { numRuns: 2000 }
  )
})

it('plans to replace an eligible peer that is lost, instead of relying on its replica', async () => {
  const regions = { lost: 'eu', old: 'us', spare: 'eu' }
  const allocations = ['lost', 'old']
  const pin: Pin = { ...emptyPin(UNDEFINED_CID), metadata: { policy: 'p' }, allocations }
  const { moves } = await planPolicyMoves({
    loads: new Map(['old', 'spare'].map((peer) => [peer, { used: 1, free: 99, capacity: 100, group: peer }])),
    pins: {
      all: () => toAsync([{ ...pin, replicationFactorMin: 1, replicationFactorMax: 2 }]),
      shards: () => toAsync<Pin>([])
    },
    pinSize: 1,
    peers: new Map(Object.entries(regions).map(([peer, region]) => [peer, { tags: { region }, isTrusted: true }])),
    groupsOf: () => [],
    find: () => ({ ...EU, replicas: { min: 1, max: 1 } }),
    isTrustedToStore: () => true,
    isLost: (peer) => peer === 'lost',
    balances: false
  })
  expect(moves).toMatchObject([
    { from: 'old', to: 'spare' },
    { from: 'lost', to: '' }
  ])
})

it.each([
  { name: 'adds a replica in the group with the fewest', allocations: ['n1'], move: { from: '', to: 's1' } },
  { name: 'drops one from the group with the most', allocations: ['n1', 'n2', 's1'], move: { from: 'n2', to: '' } }
])('a plan for the changed factors of a policy $name', async ({ allocations, move }) => {
  const all = ['n1', 'n2', 's1', 's2']
  const factors = { replicationFactorMin: allocations.length, replicationFactorMax: allocations.length }
  const pin: Pin = { ...emptyPin(UNDEFINED_CID), ...factors, metadata: { policy: 'p' }, allocations }
  const { moves } = await planPolicyMoves({
    loads: new Map(all.map((peer) => [peer, { used: 1, free: 99, capacity: 100, group: peer }])),
    pins: { all: () => toAsync([pin]), shards: () => toAsync<Pin>([]) },
    pinSize: 1,
    peers: new Map(all.map((peer) => [peer, { tags: { region: 'eu' }, isTrusted: true }])),
    groupsOf: (peer) => [peer.slice(0, 1)],
    find: () => ({ ...EU, replicas: { min: 2, max: 2 } }),
    isTrustedToStore: () => true,
    isLost: () => false,
    balances: true
  })
  expect(moves).toMatchObject([move])
})
