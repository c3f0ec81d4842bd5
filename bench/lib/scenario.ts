/** One measured figure. */
export interface Figure {
  name: string
  value: number
  unit: string
  /** In the width table, the factor of the amount of work. */
  size?: number
  /** True if it counts in the geometric mean of the width table. */
  isInMean?: boolean
}

/** The same figure as one of a group. */
export function withPrefix(prefix: string, figure: Figure): Figure {
  return { ...figure, name: prefix + figure.name }
}

/** What is measured, and how much of it. */
export interface Scenario {
  name: string
  /** True if our peers keep the trash, repair and the audit as `init` sets them. Default: off, as in the Go release. */
  hasDefaultSafeguards?: boolean
  run(context: ScenarioContext): Promise<Figure[]>
}

export interface WidthOptions {
  /** Factors of the amount of work. */
  sizes: readonly number[]
  /** Matches the names of the rows to measure. */
  rows: RegExp
  /** Whether files come from this machine. Otherwise, they are generated. */
  isRealContent: boolean
}

export interface ScenarioContext {
  /** Directory with the programs to measure. */
  bins: string
  /**
   * Small: enough to see that it runs, not enough to quote. Large: also what takes long, to see how figures grow; only
   * for programs that can do it.
   */
  scale: 'small' | 'full' | 'large'
  /** Whether the programs have the pages and batches that the Go release has not. */
  hasBatches: boolean
  /** Whether to skip the slow steps whose figures docs/performance.md does not show. */
  isPublishedOnly: boolean
  /** Whether restic does the same work, if it is installed. */
  usesRestic: boolean
  /** Pins of the scenario `scale`, instead of the number that follows from {@link scale}. */
  pins?: number | undefined
  /** The part of the width table to measure. */
  width: WidthOptions
  /** Directory in which scenarios keep generated datastores for later runs. */
  keep?: string | undefined
  /** For the environment of the peers. */
  env?: Record<string, string>
}
