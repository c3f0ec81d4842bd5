import { isHeld, TrackerStatusBits } from '@ipfs-cluster/api'
import type { GlobalPinInfo } from '@ipfs-cluster/api'
import { take } from '../logic/take.ts'
import { client } from './api.ts'

const FAILED = TrackerStatusBits.pin_error | TrackerStatusBits.unpin_error | TrackerStatusBits.unexpectedly_unpinned

/** The maximum number of failed pins that are read. Millions of pins may fail, but for only a few reasons. */
export const MAX_FAILURES = 500

/** Loads the pins that have failed on some peer. Each status lists only the peers that failed. */
export function loadFailures(
  signal: AbortSignal,
  count: number = MAX_FAILURES,
  isWanted: (pin: GlobalPinInfo) => boolean = () => true
): Promise<readonly GlobalPinInfo[]> {
  async function* failures(): AsyncGenerator<GlobalPinInfo> {
    for await (const pin of client.value.statusAll(FAILED, { signal }))
      if (!isAcceptedLoss(pin) && isWanted(pin)) yield pin
  }
  return take(failures(), count)
}

/** An accepted loss raises no alarm, and a retry cannot change it. */
function isAcceptedLoss({ peerMap }: GlobalPinInfo): boolean {
  return Object.values(peerMap).every((each) => isHeld(each, { toleratesLoss: true }))
}
