import type { Figure } from './scenario.ts'
import { median } from './statistics.ts'

/** Figures of one run of a scenario. */
export interface Run {
  readonly ours: readonly Figure[]
  /** Those of the programs that ours are compared with. */
  readonly theirs: readonly Figure[]
}

/** A figure over all runs. */
export interface Row {
  readonly scenario: string
  /** The medians. */
  readonly ours: Figure
  readonly theirs: Figure | undefined
  /** Ours by theirs in each run: the speed of a machine changes less within a run than between runs. */
  readonly ratios: readonly number[]
}

export function rowsOf(scenario: string, runs: readonly Run[]): Row[] {
  return (runs[0]?.ours ?? []).map((figure) => {
    const isSame = ({ name, size }: Figure): boolean => name === figure.name && size === figure.size
    const ours = runs.flatMap((run) => run.ours.find(isSame) ?? [])
    const theirs = runs.flatMap((run) => run.theirs.find(isSame) ?? [])
    const ratios = theirs.map(({ value }, i) => (ours[i]?.value ?? Number.NaN) / value)
    return { scenario, ours: withMedian(figure, ours), theirs: theirs[0] && withMedian(theirs[0], theirs), ratios }
  })
}

/** Factor beyond which a figure counts as worse than that of another commit. */
const TOLERANCE = 1.2

/** True if ours is over 20% worse. A rate is better if it is higher, and any other figure if it is lower. */
export function isWorse({ ours, ratios }: Row): boolean {
  if (ratios.length === 0) return false
  const ratio = median(ratios)
  return (ours.unit.endsWith('/s') ? 1 / ratio : ratio) > TOLERANCE
}

function withMedian(figure: Figure, all: readonly Figure[]): Figure {
  return { ...figure, value: median(all.map(({ value }) => value)) }
}
