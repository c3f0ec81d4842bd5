import { Policy } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { exclusionOf, factorsOf, includesRules } from '../../../src/allocation/policies/index.ts'
import { combine, hasReplicasOf } from '../../../src/operations/pin/shared-placement.ts'
import type { Demand } from '../../../src/operations/pin/shared-placement.ts'

const POLICIES = Object.fromEntries(
  Object.entries({
    two: { replicas: { min: 2, max: 2 } },
    coded: { redundancy: 'standard', require: { site: ['a', 'b'] } },
    eu: { replicas: { min: 1, max: 1 }, require: { region: ['eu', 'ch'] } },
    ch: { replicas: { min: 1, max: 1 }, require: { region: ['ch'] } },
    us: { replicas: { min: 2, max: 3 }, require: { region: ['us'] } }
  }).map(([name, settings]) => [name, Policy.fromJSON({ name, ...settings })])
)

/** @param text - the name of a policy, or `MIN..MAX` */
function demand(text: string): Demand {
  const policy = POLICIES[text]
  const [replicationFactorMin = 0, replicationFactorMax = 0] = text.split('..').map(Number)
  return policy === undefined ? { replicationFactorMin, replicationFactorMax } : { ...factorsOf(policy), policy }
}

const combined = (texts: readonly string[], isFeasible = true): Demand =>
  combine(texts.map(demand) as [Demand, ...Demand[]], () => isFeasible)

it.each([
  ['1..3 2..2', '2..3'],
  ['1..1 two', '2..2'],
  ['two 1..3', '2..3 two'],
  ['two -1..-1', '-1..-1'],
  ['2..2 eu', '2..2 eu'],
  ['eu 3..3 ch', '3..3 ch'],
  ['ch eu', '1..1 ch'],
  ['eu us', '2..3 eu'],
  ['eu -1..-1', '1..1 eu'],
  ['-1..-1 eu', '-1..-1'],
  ['1..1 coded', '3..3'],
  ['coded 1..1', '3..3 coded']
])('combines %s into %s', (owners, result) => {
  const { replicationFactorMin: min, replicationFactorMax: max, policy } = combined(owners.split(' '))
  expect(`${min}..${max} ${policy?.name ?? ''}`.trim()).toBe(result)
})

it('adopts no rules that have too few peers', () => {
  expect(combined(['3..3', 'eu'], false).policy).toBeUndefined()
})

it('gives each owner their replicas, and the leader their rules', async () => {
  const owner = fc.constantFrom(...Object.keys(POLICIES), '1..1', '1..4', '3..3')
  await fc.assert(
    fc.property(fc.array(owner, { minLength: 1 }), fc.boolean(), (owners, isFeasible) => {
      const result = combined(owners, isFeasible)
      expect(owners.filter((each) => !hasReplicasOf(result, demand(each)))).toEqual([])
      expect(includesRules(result.policy, demand(owners[0]!).policy)).toBe(true)
    })
  )
})

it('finds rules included only if they allow no further peer', async () => {
  const values = fc.subarray(['a', 'b', 'c'], { minLength: 1 })
  const tags = fc.option(fc.record({ site: values, rack: values }, { requiredKeys: [] }), { nil: undefined })
  const policy = fc.record({ name: fc.constant('p'), require: tags, forbid: tags, allowUntrusted: fc.boolean() })
  const value = fc.constantFrom('a', 'b', 'c')
  const peer = fc.record({
    tags: fc.record({ site: value, rack: value }, { requiredKeys: [] }),
    isTrusted: fc.boolean()
  })
  await fc.assert(
    fc.property(policy, policy, peer, (a, b, profile) => {
      const allows = (each: Policy): boolean => exclusionOf(each, { ...profile, isDown: false }) === undefined
      expect(includesRules(a, b) && allows(a) && !allows(b)).toBe(false)
    }),
    { numRuns: 2000 }
  )
})
