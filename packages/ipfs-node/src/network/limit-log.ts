import { plainLine } from '@ipfs-cluster/runtime'

/** Milliseconds for which further events of a kind are counted instead of logged. */
const QUIET_PERIOD = 10 * 60_000

/** Logs an event that another node caused. @param kind - groups events; there must be few kinds */
export type LimitLog = (kind: string, message: string) => void

/** Logs the first event of each kind, and at most one more every ten minutes, with the number of omitted events. */
export function limitLog(log: (message: string) => void): LimitLog {
  const kinds = new Map<string, { loggedAt: number; omitted: number }>()
  return (kind, message) => {
    const last = kinds.get(kind)
    if (last !== undefined && performance.now() - last.loggedAt < QUIET_PERIOD) {
      last.omitted++
      return
    }
    kinds.set(kind, { loggedAt: performance.now(), omitted: 0 })
    const omitted = last?.omitted ?? 0
    log(plainLine(omitted === 0 ? message : `${message} (${omitted} similar events were not logged)`))
  }
}
