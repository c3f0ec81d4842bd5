import type { Metrics } from '@ipfs-cluster/runtime'
import type { AuditLog } from './index.ts'

const REFUSALS = [401, 403, 429]

/** Counts the audit events that are refusals, even if there is no audit log to forward them to. */
export function countRefusals(metrics: Metrics, audit: AuditLog | undefined): AuditLog {
  const refusals = metrics.registerCounterGroup('ipfscluster_access_refusals_total')
  return (event, caller) => {
    if (REFUSALS.includes(event.status)) refusals.increment({ [`${caller.api} ${event.status}`]: 1 })
    audit?.(event, caller)
  }
}
