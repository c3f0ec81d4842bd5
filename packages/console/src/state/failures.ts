import { TrackerStatusBits } from '@ipfs-cluster/api'
import type { GlobalPinInfo } from '@ipfs-cluster/api'
import { take } from '../logic/take.ts'
import { client } from './api.ts'

const FAILED = TrackerStatusBits.pin_error | TrackerStatusBits.unpin_error | TrackerStatusBits.unexpectedly_unpinned

/** Failed pins that are read. There may be millions, for few reasons. */
export const MAX_FAILURES = 500

/** Pins that have failed on some peer, with only those peers. */
export function loadFailures(signal: AbortSignal, count: number = MAX_FAILURES): Promise<readonly GlobalPinInfo[]> {
  return take(client.value.statusAll(FAILED, { signal }), count)
}
