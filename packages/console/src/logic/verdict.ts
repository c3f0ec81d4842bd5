import type { Overview } from '@ipfs-cluster/api'

/** Answer to "is my data safe?", the worst that holds. */
export type Verdict =
  | { readonly kind: 'empty' }
  | { readonly kind: 'safe' | 'uncertain' | 'reduced' | 'atRisk' | 'unavailable'; readonly pins: number }

/** Summarizes the replicas of all pins. What is not known is never reported as safe. */
export function verdictOf({ pins, erasure }: Pick<Overview, 'pins' | 'erasure'>): Verdict {
  const coded = erasure ?? { total: 0, reduced: 0, critical: 0, lost: 0, unknown: 0 }
  const total = pins.total + coded.total
  if (total === 0) return { kind: 'empty' }
  const counts = [
    ['unavailable', pins.unavailable + coded.lost],
    ['atRisk', pins.underReplicated + coded.critical],
    ['uncertain', pins.uncertain + coded.unknown],
    ['reduced', pins.reduced + coded.reduced]
  ] as const
  const [kind, count] = counts.find(([, number]) => number > 0) ?? (['safe', total] as const)
  return { kind, pins: count }
}
