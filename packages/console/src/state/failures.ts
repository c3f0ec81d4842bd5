import { isHeld, TrackerStatusBits } from '@ipfs-cluster/api'
import type { GlobalPinInfo } from '@ipfs-cluster/api'
import { take } from '../logic/take.ts'
import { client } from './api.ts'

const FAILED = TrackerStatusBits.pin_error | TrackerStatusBits.unpin_error | TrackerStatusBits.unexpectedly_unpinned

/** The maximum number of failed pins that are read. Millions of pins may fail, but for only a few reasons. */
export const MAX_FAILURES = 500

/** Loads the pins that have failed on some peer. Each status lists only the peers that failed. */
export function loadFailures(signal: AbortSignal, count: number = MAX_FAILURES): Promise<readonly GlobalPinInfo[]> {
  return take(withoutAcceptedLosses(client.value.statusAll(FAILED, { signal })), count)
}

/** An accepted loss raises no alarm, and a retry cannot change it. */
async function* withoutAcceptedLosses(pins: AsyncIterable<GlobalPinInfo>): AsyncGenerator<GlobalPinInfo> {
  for await (const pin of pins)
    if (!Object.values(pin.peerMap).every((each) => isHeld(each, { toleratesLoss: true }))) yield pin
}
