/**
 * How long a pin is kept, and for whom. The owners of a CID are the operator, and the pin requests of users and aliases.
 * The *claim* of the operator is stored in the pin, so that it is exported with it and cannot arrive separately.
 *
 * | Owners                          | Control state  | `expireAt`               |
 * | ------------------------------- | -------------- | ------------------------ |
 * | The operator, alone or for good | None, as in Go | The operator's expiry    |
 * | An expiring claim, and requests | `claimedUntil` | None                     |
 * | Requests                        | `isRequested`  | None                     |
 * | None: the pin is *released*     | `isRequested`  | End of the grace period  |
 */
import { controlOf, Time, withControl } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { isChildPin } from './child-pin-metadata.ts'
import { neverExpires } from './expiry.ts'

/** How long a pin is kept. Times are in Unix seconds, and Infinity stands for never. */
export interface Retention {
  /** End of the claim of the operator; -Infinity if there is none. */
  readonly claim: number
  /** Expiry of the pin. Never before `claim`. */
  readonly end: number
  readonly isDirect: boolean
}

export const PERMANENT: Retention = { claim: Infinity, end: Infinity, isDirect: false }

/** Returns the retention of a pin. Child pins count as permanent, because they end with their sharded pin. */
export function retentionOf(pin: Pin): Retention {
  if (isChildPin(pin)) return PERMANENT
  const end = neverExpires(pin) ? Infinity : pin.expireAt.seconds
  const { isRequested = false, claimedUntil = end } = controlOf(pin)
  const isDirect = pin.type === 'pin' && pin.maxDepth === 0
  return { claim: isRequested ? -Infinity : Math.min(claimedUntil, end), end, isDirect }
}

/** Changes parts of the retention. Never makes a pin direct. */
export function withRetention(pin: Pin, changes: Partial<Retention>): Pin {
  const before = retentionOf(pin)
  const { claim, end, isDirect } = { ...before, ...changes }
  if (isSameRetention(before, { claim, end, isDirect })) return pin
  const expireAt = end === Infinity ? Time.ZERO : Time.fromDate(new Date(end * 1000))
  const isRequested = claim === -Infinity
  return withControl<Pin>(
    { ...pin, expireAt, ...(before.isDirect && !isDirect && { mode: 'recursive', maxDepth: -1 }) },
    { isRequested, claimedUntil: isRequested || claim >= end ? undefined : claim }
  )
}

/** The shortest retention that keeps everything that either does. */
export function longest(a: Retention, b: Retention): Retention {
  return { claim: Math.max(a.claim, b.claim), end: Math.max(a.end, b.end), isDirect: a.isDirect && b.isDirect }
}

/** True if `a` keeps everything that `b` does. */
export function keepsAllOf(a: Retention, b: Retention): boolean {
  return isSameRetention(a, longest(a, b))
}

export function isSameRetention(a: Retention, b: Retention): boolean {
  return a.claim === b.claim && a.end === b.end && a.isDirect === b.isDirect
}

/**
 * True if only a release can end a pin. Pin requests for it may exist even if the records of this peer contain none.
 */
export function isHeldForRequests(pin: Pin): boolean {
  const { claim, end } = retentionOf(pin)
  return end === Infinity && claim < end
}

/** True for a pin that cannot stand in for a recursive pin of the operator: a direct one, or one that only requests own. */
export function isLesser(pin: Pin): boolean {
  const { claim, isDirect } = retentionOf(pin)
  return isDirect || claim === -Infinity
}

/**
 * Derives the shared pin from its owners: the latest end applies, and pin requests are recursive.
 *
 * @param requestedUntil - Infinity while the CID has a live pin request, and the end of the grace period afterwards
 */
export function sharedPin(pin: Pin, requestedUntil: number): Pin {
  return withRetention(pin, { end: Math.max(retentionOf(pin).claim, requestedUntil), isDirect: false })
}

/**
 * Returns the time in Unix milliseconds at which the operator's claim ends. Without a claim, returns the end of the
 * pin.
 */
export function deadlineOf(pin: Pin): number {
  const { claim, end } = retentionOf(pin)
  return 1000 * (claim === -Infinity ? end : claim)
}

/** The pin after an operator has pinned it. That cancels its replacement, and the expiry after its last pin request. */
export function asOperatorPin(pin: Pin): Pin {
  const { claim } = retentionOf(pin)
  const end = claim === -Infinity ? Infinity : claim
  return withControl(withRetention(pin, { claim: end, end }), { replacedBy: undefined })
}
