/** The longest and the shortest span of the observations for an estimate, in milliseconds. */
const WINDOW = 60_000
const MIN_SPAN = 3_000

/** The remaining work at a time in milliseconds. */
export interface Observation {
  readonly at: number
  readonly left: number
}

/** Adds an observation and drops the expired ones. If the remaining work has grown, drops all earlier observations. */
export function withObservation(observations: readonly Observation[], latest: Observation): Observation[] {
  const hasGrown = latest.left > (observations.at(-1)?.left ?? 0)
  return [...(hasGrown ? [] : observations.filter(({ at }) => latest.at - at <= WINDOW)), latest]
}

/** The rate, and the milliseconds until the end. Undefined while there is no measurable progress. */
export function estimateOf(observations: readonly Observation[]): { perMinute: number; remaining: number } | undefined {
  const first = observations[0]
  const last = observations.at(-1)
  if (first === undefined || last === undefined || last.at - first.at < MIN_SPAN || last.left >= first.left)
    return undefined
  const rate = (first.left - last.left) / (last.at - first.at)
  return { perMinute: Math.round(rate * 60_000), remaining: Math.round(last.left / rate) }
}
