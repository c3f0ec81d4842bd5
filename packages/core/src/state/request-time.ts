/**
 * The time at which a pin was last requested. An accepted loss covers the pins that were requested up to its own time
 * (docs/dev/decisions/0068-verify.md). The timestamp of a pin does not suffice, because moves and undo renew it, and
 * because the clocks of peers differ. All times are Unix seconds.
 */
import { controlOf, withControl } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'

export function requestTimeOf(pin: Pin): number {
  return controlOf(pin).requestedAt ?? pin.timestamp.seconds
}

/**
 * Returns the pin of a new request, which no existing acceptance covers.
 *
 * @param lastLoss - the time of the latest accepted loss; undefined if there is none
 */
export function asNewRequest(pin: Pin, lastLoss: number | undefined): Pin {
  if (lastLoss === undefined || requestTimeOf(pin) > lastLoss) return pin
  return withControl(pin, { requestedAt: lastLoss + 1 })
}

/**
 * Returns a changed pin that the same acceptances cover as its earlier version.
 *
 * @param lastLoss - the time of the latest accepted loss; undefined if there is none
 */
export function withRequestTimeOf(earlier: Pin | undefined, pin: Pin, lastLoss: number | undefined): Pin {
  if (lastLoss === undefined || earlier === undefined) return pin
  const requestedAt = requestTimeOf(earlier)
  const time = requestTimeOf(pin)
  const isUnchanged = time === requestedAt || Math.min(time, requestedAt) > lastLoss
  // A pin of an old import can have Go's zero time, which is negative.
  return isUnchanged ? pin : withControl(pin, { requestedAt: Math.max(0, requestedAt) })
}
