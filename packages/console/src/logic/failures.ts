import type { GlobalPinInfo } from '@ipfs-cluster/api'
import { errorOf } from './replicas.ts'

/** CIDs and peer IDs, which differ in messages with the same reason. */
const IDS = /\b(?:b[a-z2-7]{50,}|Qm[1-9A-HJ-NP-Za-km-z]{44}|12D3Koo[1-9A-HJ-NP-Za-km-z]{45})\b/g

/** Pins that have failed for the same reason. */
export interface FailureGroup {
  /** The first line of the error. */
  readonly reason: string
  readonly pins: readonly GlobalPinInfo[]
}

/** Groups pins by the error of their peers, the largest group first. */
export function groupFailures(pins: readonly GlobalPinInfo[]): readonly FailureGroup[] {
  const groups = Map.groupBy(pins, (pin) => (errorOf(pin).split('\n', 1)[0] ?? '').replace(IDS, '…'))
  return [...groups]
    .map(([reason, members]) => ({ reason, pins: members }))
    .sort((a, b) => b.pins.length - a.pins.length)
}
