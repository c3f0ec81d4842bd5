import { cidToText } from '../identifiers/cid-text.ts'
import { Time } from '../time.ts'
import { controlOf } from './control-state.ts'
import type { Pin } from './pin.ts'

/** Returns a warning if a change has shortened the expiry of a pin, or of the operator's claim on a shared pin. */
export function expiryWarning(before: Pin | undefined, after: Pin | undefined): string | undefined {
  if (before === undefined || after === undefined || controlOf(before).isRequested === true) return undefined
  const previous = expiryOf(before)
  const current = expiryOf(after)
  if (current >= previous) return undefined
  const term = previous === Infinity ? 'without an expiry' : `until ${new Time(previous).toString()}`
  return (
    `${cidToText(after.cid)} was already pinned ${term}, and now expires at ${new Time(current).toString()}. ` +
    `To keep it, run "ipfs-cluster-ctl pin set --expire-in never ${cidToText(after.cid)}".`
  )
}

/** Returns the expiry in Unix seconds, or `Infinity` if the pin does not expire. */
function expiryOf(pin: Pin): number {
  return controlOf(pin).claimedUntil ?? (pin.expireAt.seconds > 0 ? pin.expireAt.seconds : Infinity)
}
