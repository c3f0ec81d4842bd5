import type { Replicas } from './placement/index.ts'
import { byPlacement, LEAVING_KEY } from '../state/index.ts'
import type { PinView } from '../state/index.ts'

/**
 * Recognizes pins that never expire and need no repair. These are nearly all, and a scan of the pinset does
 * not decode them.
 *
 * @param needsNoRepair - true if data pins with these replicas need no repair
 */
export function settledPins(needsNoRepair: (replicas: Replicas) => boolean): (pin: PinView) => boolean {
  const isSettled = byPlacement((placement) => needsNoRepair({ ...placement, type: 'pin' }))
  return (pin) => pin.type === 'pin' && !pin.expires && !pin.metadata.includes(LEAVING_KEY) && isSettled(pin)
}
