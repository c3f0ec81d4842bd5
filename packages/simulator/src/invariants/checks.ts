import type { CheckCounts, Exemption, Violation } from '../result.ts'

/** Counts checks, so that a run shows how much its exemptions hide. */
export class Checks {
  readonly counts: CheckCounts = { made: {}, exempted: {}, skipped: {} }

  /**
   * Counts one check as made, or as exempted for the first reason that holds.
   *
   * @returns true if the check must be made
   */
  applies(invariant: Violation['invariant'], reasons: Partial<Record<Exemption, boolean>> = {}): boolean {
    const { made, exempted, skipped } = this.counts
    const reason = (Object.keys(reasons) as Exemption[]).find((each) => reasons[each])
    const byInvariant = reason === undefined ? made : skipped
    byInvariant[invariant] = (byInvariant[invariant] ?? 0) + 1
    if (reason !== undefined) exempted[reason] = (exempted[reason] ?? 0) + 1
    return reason === undefined
  }
}

/**
 * The percentage of the checks that the exemptions may skip in the fixed seeds and in the regression scenarios. Each
 * invariant has its own limit, because frequent checks would hide rare ones in the total.
 */
export const EXEMPTION_LIMITS: Readonly<Partial<Record<Violation['invariant'] | 'total' | 'other', number>>> = {
  total: 12,
  replacement: 60,
  durability: 35,
  surplus: 25,
  acknowledged: 20,
  owners: 20,
  history: 20,
  replication: 15,
  placement: 15,
  verification: 10,
  other: 5
}

/** Describes each of the {@link EXEMPTION_LIMITS} that runs exceed together. Limits are rounded up to whole checks. */
export function excessExemptions(runs: readonly CheckCounts[]): string[] {
  const { made, skipped } = sumOfChecks(runs)
  const invariants = Object.keys(skipped) as Violation['invariant'][]
  const rows = invariants.map((name) => [name, skipped[name] ?? 0, made[name] ?? 0] as const)
  return [...rows, ['total', totalOf(skipped), totalOf(made)] as const].flatMap(([name, exempted, checked]) => {
    const limit = EXEMPTION_LIMITS[name] ?? EXEMPTION_LIMITS.other ?? 0
    const all = exempted + checked
    return exempted > Math.ceil((all * limit) / 100)
      ? `${name}: ${exempted} of ${all} checks are exempted, over ${limit}%`
      : []
  })
}

export function totalOf(counts: Readonly<Record<string, number>>): number {
  return Object.values(counts).reduce((a, b) => a + b, 0)
}

export function sumOfChecks(all: readonly CheckCounts[]): CheckCounts {
  const sum = (part: keyof CheckCounts): Record<string, number> => {
    const totals: Record<string, number> = {}
    for (const [key, count] of all.flatMap((each) => Object.entries(each[part])))
      totals[key] = (totals[key] ?? 0) + count
    return totals
  }
  return { made: sum('made'), exempted: sum('exempted'), skipped: sum('skipped') }
}
