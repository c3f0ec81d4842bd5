import { formatAge, formatDistance } from '../logic/format.ts'
import { clockOffset } from './clock.ts'
import { refreshes } from './live.ts'

/** Formats the age of a local time, such as `5 min. ago`. A component that calls this renders again at each refresh. */
export function ageOf(time: number): string {
  void refreshes.value
  return formatAge(time, Date.now())
}

/** Like {@link ageOf}, for a time of the cluster: the clock of this computer may be wrong. */
export function ageInCluster(time: number): string {
  void refreshes.value
  return formatAge(time, Date.now() + clockOffset.value)
}

/** Formats the wait until a time on the cluster's clock, such as `in 5 min.`. */
export function timeUntil(time: number): string {
  void refreshes.value
  return formatDistance(Math.max(0, time - Date.now() - clockOffset.value))
}
