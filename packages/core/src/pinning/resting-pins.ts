import { Time } from '@ipfs-cluster/api'
import type { PinLine } from '../codec/index.ts'
import type { Copies } from '../repair/index.ts'
import { byPlacement } from '../state/index.ts'

const NEVER = Time.ZERO.toString()

/**
 * Recognizes the lines of pins that never expire and need no repair. These are nearly all, and a scan of the pinset does
 * not decode them.
 *
 * @param isAtRest - true if data pins with these copies need no repair
 */
export function restingPins(isAtRest: (copies: Copies) => boolean): (line: PinLine) => boolean {
  const needsNoRepair = byPlacement((placement) => isAtRest({ ...placement, type: 'pin' }))
  return (line) => line.type === 'pin' && line.expireAt === NEVER && needsNoRepair(line)
}
