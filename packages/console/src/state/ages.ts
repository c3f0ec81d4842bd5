import { formatAge, formatDistance } from '../logic/format.ts'
import { clockOffset } from './clock.ts'
import { refreshes } from './live.ts'

/** `5 min. ago`, for a time of this computer. A component that shows it is rendered again at each refresh. */
export function ageOf(time: number): string {
  void refreshes.value
  return formatAge(time, Date.now())
}

/** Like {@link ageOf}, for a time of the cluster: the clock of this computer may be wrong. */
export function ageInCluster(time: number): string {
  void refreshes.value
  return formatAge(time, Date.now() + clockOffset.value)
}

/** `in 5 min.`, for a time of the cluster. */
export function timeUntil(time: number): string {
  void refreshes.value
  return formatDistance(Math.max(0, time - Date.now() - clockOffset.value))
}
