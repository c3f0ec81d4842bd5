import type { Copies } from '../repair/index.ts'
import { byPlacement } from '../state/index.ts'
import type { PinView } from '../state/index.ts'

/**
 * Recognizes pins that never expire and need no repair. These are nearly all, and a scan of the pinset does
 * not decode them.
 *
 * @param isAtRest - true if data pins with these copies need no repair
 */
export function restingPins(isAtRest: (copies: Copies) => boolean): (pin: PinView) => boolean {
  const needsNoRepair = byPlacement((placement) => isAtRest({ ...placement, type: 'pin' }))
  return (pin) => pin.type === 'pin' && !pin.expires && needsNoRepair(pin)
}
