import type { Metrics } from '@ipfs-cluster/runtime'
import type { AuditLog } from './index.ts'

const REFUSALS = [401, 403, 429]

/** Counts the refusals among the audit events, even if there is no audit log to pass them on to. */
export function countRefusals(metrics: Metrics, audit: AuditLog | undefined): AuditLog {
  const refusals = metrics.registerCounterGroup('ipfscluster_access_refusals_total')
  return (event, caller) => {
    if (REFUSALS.includes(event.status)) refusals.increment({ [`${caller.api} ${event.status}`]: 1 })
    audit?.(event, caller)
  }
}
