import type { CheckCounts, Exemption, Violation } from '../result.ts'

/** Counts checks, so that a run shows how much its exemptions hide. */
export class Checks {
  readonly counts: CheckCounts = { made: {}, exempted: {} }

  /**
   * Counts one check as made, or as exempted for the first reason that holds.
   *
   * @returns true if the check must be made
   */
  applies(invariant: Violation['invariant'], reasons: Partial<Record<Exemption, boolean>> = {}): boolean {
    const { made, exempted } = this.counts
    const reason = (Object.keys(reasons) as Exemption[]).find((each) => reasons[each])
    if (reason === undefined) made[invariant] = (made[invariant] ?? 0) + 1
    else exempted[reason] = (exempted[reason] ?? 0) + 1
    return reason === undefined
  }
}

export function sumOfChecks(all: readonly CheckCounts[]): CheckCounts {
  const sum = (part: keyof CheckCounts): Record<string, number> => {
    const totals: Record<string, number> = {}
    for (const [key, count] of all.flatMap((each) => Object.entries(each[part])))
      totals[key] = (totals[key] ?? 0) + count
    return totals
  }
  return { made: sum('made'), exempted: sum('exempted') }
}
