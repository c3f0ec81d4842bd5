import type { Replicas } from '../harness/replicas.ts'
import { TWO_TO_THREE_REPLICAS } from '../harness/replicas.ts'

export const ENV = { ...TWO_TO_THREE_REPLICAS, CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '1s' }

/** Milliseconds. What a Go peer should do and does not is done by others after a minute. */
export const REPAIR_TIMEOUT = 180_000

export function isComplete({ allocations, live, held }: Replicas): boolean {
  return allocations.length === 3 && live === 3 && held === 3
}
