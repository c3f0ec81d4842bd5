/**
 * The guarantees of the retention of an alias, from the requests of its clients alone. It shares no code with the peers. The order
 * of concurrent runs and the effect of failed requests are unknown, so a version can be neither promised nor displaced. The
 * random histories in `e2e` use it too.
 */

/** A request to one alias. Times are in milliseconds. */
export interface Step {
  readonly startedAt: number
  /** Absent while the request is running. */
  endedAt?: number
  isAcknowledged?: boolean
  /** Set if the disk of its peer was lost or rolled back afterward. */
  isLost?: boolean
}

/** Adds content that no other run has. */
export interface Run extends Step {
  readonly name: string
  /** The runs that it certainly beats: its peer had them, or versions that beat them. */
  readonly follows: ReadonlySet<Run>
  /** The days in UTC that the clock of its peer may have shown. */
  readonly days: Set<number>
  /** True if that clock was wrong. */
  isSkewed: boolean
}

/** Removes one version, or the alias. */
export interface Removal extends Step {
  readonly isWhole: boolean
  /** The runs that it certainly removes, and that its undoing returns. */
  readonly removes: readonly Run[]
  undo?: Step
}

export class SnapshotModel<R extends Run> {
  readonly runs: R[] = []
  readonly removals: Removal[] = []
  /** The runs that a backup or the trash may have brought back. */
  readonly restored = new Set<Run>()
  hasRestoredBackup = false
  readonly #rules: { keep: number; keepDaily: number }

  constructor(rules: { keep: number; keepDaily: number }) {
    this.#rules = rules
  }

  /** The value of {@link Run.follows} for a run whose peer has listed some versions. */
  predecessorsOf(listed: readonly Run[]): Set<Run> {
    // A restored version may have lost its place, so it says nothing about the versions that it once beat.
    return new Set(listed.flatMap((run) => (this.restored.has(run) ? run : [run, ...run.follows])))
  }

  /** True if the rules keep a run, whatever is unknown. */
  isPromised(run: Run): boolean {
    if (!isBinding(run) || this.removals.some((removal) => this.#mayEnd(removal, run))) return false
    const rivals = this.runs.filter((other) => other !== run && !this.#beats(run, other))
    if (rivals.length < this.#rules.keep) return true
    const laterDays = new Set(this.runs.flatMap(({ days }) => [...days]).filter((day) => day > Math.min(...run.days)))
    return laterDays.size < this.#rules.keepDaily && rivals.every(({ days }) => days.isDisjointFrom(run.days))
  }

  /** True if no rule keeps a run, whatever is unknown. All content is available in the end. */
  isDisplaced(run: Run): boolean {
    const lasting = this.runs.filter(
      (other) => isBinding(other) && !this.removals.some((each) => this.#mayEnd(each, other))
    )
    const winners = lasting.filter((other) => this.#beats(other, run) && !this.restored.has(other))
    const exact = (runs: readonly Run[]): number[] => runs.flatMap(({ days }) => (days.size === 1 ? [...days] : []))
    const isDayTaken = (day: number): boolean =>
      exact(winners).includes(day) ||
      new Set(exact(lasting).filter((other) => other > day)).size >= this.#rules.keepDaily
    return winners.length >= this.#rules.keep && [...run.days].every(isDayTaken)
  }

  /** True if a run was removed, and nothing can have brought it back. */
  isRemoved(run: Run): boolean {
    return (
      !this.restored.has(run) && this.removals.some((removal) => isBinding(removal) && removal.removes.includes(run))
    )
  }

  /** The run that beats all others, if it is promised. */
  get current(): R | undefined {
    const last = this.runs.find((run) => this.runs.every((other) => other === run || this.#beats(run, other)))
    if (last === undefined || !this.isPromised(last)) return undefined
    // A restore never displaces a current version, so it returns that of a removed alias only if nothing else has come first.
    const isFirst = !this.hasRestoredBackup && this.removals.length === 1 && this.removals[0]?.removes.at(0) === last
    return !this.restored.has(last) || (isFirst && last.follows.size === this.runs.length - 1) ? last : undefined
  }

  /** While all clocks are right, a run also beats earlier ones that a partition has hidden. */
  #beats(run: Run, other: Run): boolean {
    if (run.follows.has(other)) return true
    return (other.endedAt ?? Infinity) + 1 < run.startedAt && this.runs.every(({ isSkewed }) => !isSkewed)
  }

  #mayEnd({ isWhole, removes, endedAt = Infinity, undo }: Removal, run: Run): boolean {
    // The removal of an alias also takes the versions that arrive while it is running.
    if (!removes.includes(run)) return isWhole && run.startedAt <= endedAt
    // The undoing of a single version puts it behind the current one, where it can lose its place.
    return !(isWhole && undo !== undefined && isBinding(undo))
  }
}

/** The number of the day in UTC, for a time in Unix milliseconds. */
export function dayOf(time: number): number {
  return Math.floor(time / 86_400_000)
}

function isBinding({ isAcknowledged, isLost }: Step): boolean {
  return isAcknowledged === true && isLost !== true
}
