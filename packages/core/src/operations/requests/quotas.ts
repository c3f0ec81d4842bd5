import { beyondAllowance, bytesLeft, ClusterError, readableSize } from '@ipfs-cluster/api'
import type { UserInfo } from '@ipfs-cluster/api'

/** The effect of a request on the usage of its owner. */
export interface Demand {
  /** False if the request updates an existing request. */
  readonly isNewRequest: boolean
  /**
   * Allows one request above the quota on pins. Replacements can stay pending, so more would be unbounded.
   *
   * @default false
   */
  readonly isReplacement?: boolean
  /** False if the user is already charged for the CID. */
  readonly isNewContent: boolean
  /** The size of the content; undefined if no peer stores the complete content yet. */
  readonly bytes: number | undefined
}

/** Usage that its owner is about to give up. */
export interface Credit {
  readonly bytes: number
  readonly pins: number
}

export const NO_CREDIT: Credit = { bytes: 0, pins: 0 }

/** A user lacks bytes or pins. Removing content makes the request succeed. */
export class QuotaError extends ClusterError {
  constructor(cause: string, remedy: string) {
    super('ERR_QUOTA', `quota exceeded: ${cause}. ${remedy}, or ask an administrator to raise the quota`)
  }
}

/** Returns the user with the usage that would remain after a removal. */
export function withCredit(user: UserInfo, { bytes, pins }: Credit): UserInfo {
  if (bytes + pins === 0) return user
  const { usage } = user
  const removed = { removedBytes: (usage.removedBytes ?? 0) + bytes, removedPins: (usage.removedPins ?? 0) + pins }
  return { ...user, usage: { ...usage, ...removed, bytes: usage.bytes - bytes, pins: usage.pins - pins } }
}

/**
 * Checks the quotas for a restore. Restored content no longer counts as removed.
 *
 * @throws ClusterError `ERR_QUOTA` unless the user can take this much back
 */
export function checkRestore(user: UserInfo, { bytes, pins }: Credit): void {
  const { removedBytes = 0, removedPins = 0 } = user.usage
  const left = { removedBytes: Math.max(0, removedBytes - bytes), removedPins: Math.max(0, removedPins - pins) }
  const after = { ...user, usage: { ...user.usage, ...left } }
  if (pins > 0) checkPins(after, pins, 'the restore')
  if (bytes > Math.max(0, bytesLeft(after))) throw bytesError(after, bytes, 'the restore needs')
}

/** @throws ClusterError `ERR_QUOTA` if the demand exceeds the user's quota of pins, bytes or pins in progress */
export function checkQuotas(
  user: UserInfo,
  { isNewRequest, isReplacement = false, isNewContent, bytes }: Demand
): void {
  const { usage, maxInProgress } = user
  if (isNewRequest) checkPins(user, isReplacement ? 0 : 1)
  if (!isNewContent) return
  if ((bytes ?? 1) > bytesLeft(user)) throw bytesError(user, bytes ?? 1)
  if (bytes === undefined && exceeds(usage.inProgress + 1, maxInProgress)) {
    throw new QuotaError(`${usage.inProgress} of ${maxInProgress} pins are in progress`, 'Wait for them to finish')
  }
}

/** @throws ClusterError `ERR_QUOTA` unless the user can add this many pins */
export function checkPins({ usage, maxPins }: UserInfo, added: number, subject = 'the upload'): void {
  const removed = beyondAllowance(usage.removedPins, maxPins)
  if (!exceeds(usage.pins + removed + added, maxPins)) return
  throw new QuotaError(
    `${usage.pins + removed} of ${maxPins} pins are in use${added > 1 ? `, and ${subject} needs at least ${added}` : ''}`,
    removed > 0
      ? `${removed} of them are from recent removals and failed uploads. Wait until they expire`
      : 'Remove pins'
  )
}

/** @param needed - a lower bound on the bytes that the subject needs */
export function bytesError(user: UserInfo, needed: number, subject = 'the content needs'): ClusterError {
  const { usage, maxBytes } = user
  const removed = beyondAllowance(user.usage.removedBytes, user.maxBytes)
  const demand = bytesLeft(user) > 0 ? `, and ${subject} at least ${readableSize(needed)}` : ''
  return new QuotaError(
    `${readableSize(usage.bytes + removed)} of ${readableSize(maxBytes)} are in use${demand}`,
    removed > 0
      ? `Recent removals and failed uploads use ${readableSize(removed)}. Wait until they expire`
      : 'Remove pins'
  )
}

function exceeds(amount: number, limit: number): boolean {
  return limit !== 0 && amount > limit
}
