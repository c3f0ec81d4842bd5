import type { HealthCheck, Overview } from '@ipfs-cluster/api'

/** The answer to "is my data safe?": the worst health of any pin. */
export type Verdict =
  | { readonly kind: 'empty' }
  | {
      readonly kind: 'safe' | 'acceptedLoss' | 'uncertain' | 'reduced' | 'atRisk' | 'unavailable'
      readonly pins: number
    }

/** Health of a pin, whether it is replicated or erasure-coded. */
export type Health = Exclude<Verdict['kind'], 'empty'>

/** State of a health check, or of the whole cluster. */
export type Severity = (typeof SEVERITIES)[number]

/** The severities, the worst first. */
const SEVERITIES = ['critical', 'warning', 'unknown', 'ok'] as const

/**
 * The severity of each verdict. As in the `replicas` check, a pin is fine while it has its minimum number of replicas.
 */
const SEVERITY_OF: Readonly<Record<Verdict['kind'], Severity>> = {
  empty: 'ok',
  safe: 'ok',
  acceptedLoss: 'ok',
  reduced: 'ok',
  uncertain: 'unknown',
  atRisk: 'warning',
  unavailable: 'critical'
}

const WORST_FIRST = ['unavailable', 'atRisk', 'uncertain', 'reduced', 'acceptedLoss', 'safe'] as const

/** Counts the stored pins by health, the best first. A pin of unknown health never counts as safe. */
export function pinsByHealth({ pins, erasure }: Pick<Overview, 'pins' | 'erasure'>): Record<Health, number> {
  const coded = erasure ?? { total: 0, reduced: 0, critical: 0, lost: 0, unknown: 0 }
  const others = {
    acceptedLoss: pins.acceptedLoss ?? 0,
    reduced: pins.reduced + coded.reduced,
    uncertain: pins.uncertain + coded.unknown,
    atRisk: pins.underReplicated + coded.critical,
    unavailable: pins.unavailable + coded.lost
  }
  const stored = pins.total - pins.neverStored + coded.total
  const safe = Object.values(others).reduce((left, count) => left - count, stored)
  return { safe: Math.max(0, safe), ...others }
}

/** The worst health of any pin, and the number of such pins. */
export function verdictOf(overview: Pick<Overview, 'pins' | 'erasure'>): Verdict {
  const counts = pinsByHealth(overview)
  const kind = WORST_FIRST.find((each) => counts[each] > 0)
  return kind === undefined ? { kind: 'empty' } : { kind, pins: counts[kind] }
}

/** The worst severity of the pins and of the health checks. A state of another release counts as unknown. */
export function severityOf({ kind }: Verdict, checks: readonly Pick<HealthCheck, 'state'>[] = []): Severity {
  const found = checks.map(({ state }) => SEVERITIES.find((each) => each === state) ?? 'unknown')
  return SEVERITIES.find((each) => each === SEVERITY_OF[kind] || found.includes(each)) ?? 'ok'
}
