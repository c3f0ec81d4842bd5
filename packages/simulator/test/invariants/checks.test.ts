import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { Checks, excessExemptions, EXEMPTION_LIMITS } from '../../src/invariants/checks.ts'
import type { CheckCounts, Violation } from '../../src/result.ts'

function run(invariant: Violation['invariant'], exempted: number, all: number): CheckCounts {
  const checks = new Checks()
  for (let i = 0; i < all; i++) checks.applies(invariant, { 'lost-change': i < exempted })
  return checks.counts
}

it('limits the exemptions of each invariant, however frequent other checks are', () => {
  const frequent = run('health', 0, 10_000)
  expect(excessExemptions([frequent, run('verification', 10, 100), run('raft', 5, 100)])).toEqual([])
  expect(excessExemptions([frequent, run('verification', 11, 100), run('raft', 6, 100)])).toEqual([
    'verification: 11 of 100 checks are exempted, over 10%',
    'raft: 6 of 100 checks are exempted, over 5%'
  ])
})

it('limits the exemptions of all invariants together', () => {
  expect(excessExemptions([run('durability', 30, 100), run('health', 0, 100)])).toEqual([
    'total: 30 of 200 checks are exempted, over 12%'
  ])
})

it('has the limits that the guide states', () => {
  const guide = readFileSync(join(import.meta.dirname, '../../../../docs/dev/simulator.md'), 'utf8')
  const rows = guide.matchAll(/^\| (?:`(\w+)`|(All together)|Any other) +\| +(\d+)% \|$/gm)
  const stated = rows.map(([, name, all, limit]) => [name ?? (all === undefined ? 'other' : 'total'), Number(limit)])
  expect(Object.fromEntries(stated)).toEqual(EXEMPTION_LIMITS)
})
