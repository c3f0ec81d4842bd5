import type { Outcome } from '../batch/batch.ts'
import { labelOf } from '../batch/plan.ts'
import type { Plan } from '../batch/plan.ts'
import { sumOfChecks, totalOf } from '../invariants/checks.ts'
import { MEASUREMENTS } from '../result.ts'
import type { Measurements } from '../result.ts'

const NUMBER = new Intl.NumberFormat('en-US', {
  maximumSignificantDigits: 3,
  maximumFractionDigits: 0,
  roundingPriority: 'morePrecision'
})

export const MEASUREMENT_KEYS = Object.keys(MEASUREMENTS) as (keyof Measurements)[]

/** Returns the runs that passed. A failed run ends early, so its measurements would distort means and plots. */
export function passed(outcomes: readonly Outcome[]): Outcome[] {
  return outcomes.filter(({ violation }) => violation === undefined)
}

/** Returns a text such as `9 passed, 1 failed`. */
export function tally({ runs }: Plan, outcomes: readonly Outcome[]): string {
  const { length } = passed(outcomes)
  const remaining = runs.length - outcomes.length
  return `${length} passed, ${outcomes.length - length} failed${remaining > 0 ? `, ${remaining} not run` : ''}`
}

/** Returns the checks of all runs by invariant, and their exemptions by reason and by invariant, with a header row. */
export function tableOfChecks(outcomes: readonly Outcome[]): string[][] {
  const sums = sumOfChecks(outcomes.map(({ checks }) => checks))
  const rows = (['made', 'exempted', 'skipped'] as const).flatMap((part) =>
    [['total', totalOf(sums[part])] as const, ...Object.entries(sums[part]).sort(([, a], [, b]) => b - a)].map(
      ([name, count]) => [`${part}: ${name}`, formatNumber(count)]
    )
  )
  return [['Checks', 'Count'], ...rows]
}

/** Returns a text such as `2.5% of 400`. */
export function exemptedShare(outcomes: readonly Outcome[]): string {
  const { made, exempted } = sumOfChecks(outcomes.map(({ checks }) => checks))
  const total = totalOf(made) + totalOf(exempted)
  return `${formatNumber((100 * totalOf(exempted)) / Math.max(1, total))}% of ${formatNumber(total)}`
}

export function formatNumber(value: number): string {
  return NUMBER.format(value)
}

export function withUnit(label: string, unit: string): string {
  return unit === '' ? label : `${label} (${unit})`
}

/**
 * Returns a table of means, with a header row. It has a row for each group, or for each measurement if there is only
 * one group. It is empty if no run passed.
 */
export function tableOfMeans(outcomes: readonly Outcome[], columns = MEASUREMENT_KEYS): string[][] {
  const all = passed(outcomes)
  if (all.length === 0) return []
  const groups = Map.groupBy(outcomes, ({ run }) => labelOf(run.group))
  if (groups.size === 1) {
    const keys = MEASUREMENT_KEYS.filter((key) => valuesOf(all, key).length > 0)
    const rows = keys.map((key) => [MEASUREMENTS[key][0], `${meanOf(all, key)} ${MEASUREMENTS[key][1]}`])
    return [['Measurement', all.length > 1 ? 'Mean' : 'Value'], ...rows]
  }
  const keys = columns.filter((key) => valuesOf(all, key).length > 0)
  return [
    ['Mean of group', ...keys.map((key) => withUnit(key, MEASUREMENTS[key][1]))],
    ...[...groups].map(([label, members]) => [label, ...keys.map((key) => meanOf(passed(members), key))])
  ]
}

function valuesOf(outcomes: readonly Outcome[], key: keyof Measurements): number[] {
  return outcomes.flatMap(({ measurements }) => measurements[key] ?? [])
}

function meanOf(outcomes: readonly Outcome[], key: keyof Measurements): string {
  const values = valuesOf(outcomes, key)
  return values.length === 0 ? '-' : formatNumber(values.reduce((a, b) => a + b) / values.length)
}
