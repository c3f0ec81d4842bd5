import { isHeld, TrackerStatusBits } from '@ipfs-cluster/api'
import type { GlobalPinInfo } from '@ipfs-cluster/api'
import { take } from '../logic/take.ts'
import { client } from './api.ts'

const ERRORS = TrackerStatusBits.pin_error | TrackerStatusBits.unpin_error

/** The maximum number of failed pins that are read. Millions of pins may fail, but for only a few reasons. */
export const MAX_FAILURES = 500

export interface FailureOptions {
  /** @default MAX_FAILURES */
  readonly count?: number
  readonly isWanted?: (pin: GlobalPinInfo) => boolean
  /** Omits the pins that an IPFS node has lost, because only a listing of all its pins finds them. @default false */
  readonly isQuick?: boolean
}

/** Loads the pins that have failed on some peer. Each status lists only the peers that failed. */
export function loadFailures(
  signal: AbortSignal,
  { count = MAX_FAILURES, isWanted = () => true, isQuick = false }: FailureOptions = {}
): Promise<readonly GlobalPinInfo[]> {
  const filter = isQuick ? ERRORS : ERRORS | TrackerStatusBits.unexpectedly_unpinned
  async function* failures(): AsyncGenerator<GlobalPinInfo> {
    for await (const pin of client.value.statusAll(filter, { signal }))
      if (!isAcceptedLoss(pin) && isWanted(pin)) yield pin
  }
  return take(failures(), count)
}

/** An accepted loss raises no alarm, and a retry cannot change it. */
function isAcceptedLoss({ peerMap }: GlobalPinInfo): boolean {
  return Object.values(peerMap).every((each) => isHeld(each, { toleratesLoss: true }))
}
