/**
 * The guarantees of the retention of an alias, from the requests of its clients alone. It shares no code with the
 * peers. The order of concurrent runs and the effect of failed requests are unknown, so a version can be neither
 * promised nor displaced. The random histories in `e2e` use it too.
 */

/** A request to one alias. Times are in milliseconds. */
export interface Step {
  readonly startedAt: number
  /** The time at which the request ended. Absent while it is running. */
  endedAt?: number
  isAcknowledged?: boolean
  /** True if the disk of the request's peer was lost or rolled back afterward. */
  isLost?: boolean
}

/** A run of a backup job, which adds content that no other run adds. */
export interface Run extends Step {
  readonly name: string
  /** The runs that this run certainly supersedes, because its peer listed them or versions that supersede them. */
  readonly follows: ReadonlySet<Run>
  /** The days in UTC that the clock of its peer may have shown. */
  readonly days: Set<number>
  /** True if that clock was wrong. */
  isSkewed: boolean
}

/** The removal of one version, or of the whole alias. */
export interface Removal extends Step {
  readonly isWhole: boolean
  /** The runs that the removal certainly removes, and that undoing it restores. */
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
    // A restored version may have lost its position, so it implies nothing about the versions that it once superseded.
    return new Set(listed.flatMap((run) => (this.restored.has(run) ? run : [run, ...run.follows])))
  }

  /** True if the rules keep a run under every possible order and outcome of the requests. */
  isPromised(run: Run): boolean {
    if (!isBinding(run) || this.removals.some((removal) => this.#mayEnd(removal, run))) return false
    const rivals = this.runs.filter((other) => other !== run && !this.#beats(run, other))
    if (rivals.length < this.#rules.keep) return true
    const laterDays = new Set(this.runs.flatMap(({ days }) => [...days]).filter((day) => day > Math.min(...run.days)))
    return laterDays.size < this.#rules.keepDaily && rivals.every(({ days }) => days.isDisjointFrom(run.days))
  }

  /**
   * True if no rule keeps a run under any possible order and outcome. Assumes that all content is eventually available.
   *
   * @param listed - the runs that the alias still has. Their oldest stays until the daily rule is used up
   */
  isDisplaced(run: Run, listed: readonly Run[]): boolean {
    const lasting = this.runs.filter(
      (other) => isBinding(other) && !this.removals.some((each) => this.#mayEnd(each, other))
    )
    const winners = lasting.filter((other) => this.#beats(other, run) && !this.restored.has(other))
    const exact = (runs: readonly Run[]): number[] => runs.flatMap(({ days }) => (days.size === 1 ? [...days] : []))
    const isDayTaken = (day: number): boolean =>
      exact(winners).includes(day) ||
      new Set(exact(lasting).filter((other) => other > day)).size >= this.#rules.keepDaily
    const isUsedUp = new Set(exact(lasting.filter((other) => listed.includes(other)))).size >= this.#rules.keepDaily
    const hasOlder =
      !this.restored.has(run) && listed.some((other) => this.#beats(run, other) && !this.restored.has(other))
    return (isUsedUp || hasOlder) && winners.length >= this.#rules.keep && [...run.days].every(isDayTaken)
  }

  /** True if a run was removed, and nothing can have brought it back. */
  isRemoved(run: Run): boolean {
    return (
      !this.restored.has(run) && this.removals.some((removal) => isBinding(removal) && removal.removes.includes(run))
    )
  }

  /** The run that supersedes all others, if the rules guarantee to keep it. */
  get current(): R | undefined {
    const last = this.runs.find((run) => this.runs.every((other) => other === run || this.#beats(run, other)))
    if (last === undefined || !this.isPromised(last)) return undefined
    // A restore never displaces a current version, so it brings back the current version of a removed alias only if no
    // other version has come first.
    const isFirst = !this.hasRestoredBackup && this.removals.length === 1 && this.removals[0]?.removes.at(0) === last
    return !this.restored.has(last) || (isFirst && last.follows.size === this.runs.length - 1) ? last : undefined
  }

  /**
   * True if `run` certainly supersedes `other`. Without clock skew, a run also supersedes earlier runs that a partition
   * has hidden.
   */
  #beats(run: Run, other: Run): boolean {
    if (run.follows.has(other)) return true
    return (other.endedAt ?? Infinity) + 1 < run.startedAt && this.runs.every(({ isSkewed }) => !isSkewed)
  }

  #mayEnd({ isWhole, removes, endedAt = Infinity, undo }: Removal, run: Run): boolean {
    // The removal of an alias also takes the versions that arrive while it is running.
    if (!removes.includes(run)) return isWhole && run.startedAt <= endedAt
    // Restoring a single version puts it behind the current version, where it can lose its position.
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
