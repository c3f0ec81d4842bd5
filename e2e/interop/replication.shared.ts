import type { Copies } from '../harness/copies.ts'
import { TWO_TO_THREE_COPIES } from '../harness/copies.ts'

export const ENV = { ...TWO_TO_THREE_COPIES, CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '1s' }

/** Milliseconds. What a Go peer should do and does not is done by others after a minute. */
export const REPAIR_TIMEOUT = 180_000

export function isComplete({ allocations, live, held }: Copies): boolean {
  return allocations.length === 3 && live === 3 && held === 3
}
