import { ClusterError } from '@ipfs-cluster/api'
import type { UserInfo } from '@ipfs-cluster/api'

/** The effect of a request on the usage of its owner. */
export interface Demand {
  /** False if it updates an existing request. */
  readonly isNewRequest: boolean
  /** Allows one request above the quota on pins. Replacements can stay pending, so more would be unbounded. @default false */
  readonly isReplacement?: boolean
  /** False if the user is already charged for the CID. */
  readonly isNewContent: boolean
  /** Undefined if no peer has the complete content yet. */
  readonly bytes: number | undefined
}

/** @throws ClusterError `ERR_QUOTA` */
export function checkQuotas(
  user: UserInfo,
  { isNewRequest, isReplacement = false, isNewContent, bytes }: Demand
): void {
  const { usage, maxPins, maxInProgress } = user
  if (isNewRequest && exceeds(usage.pins + (isReplacement ? 0 : 1), maxPins))
    throw quotaError(`${usage.pins} of ${maxPins} pins are in use`, 'Remove pins')
  if (!isNewContent) return
  if ((bytes ?? 1) > bytesLeft(user)) throw bytesError(user, bytes ?? 1)
  if (bytes === undefined && exceeds(usage.inProgress + 1, maxInProgress)) {
    throw quotaError(`${usage.inProgress} of ${maxInProgress} pins are in progress`, 'Wait for them to finish')
  }
}

/** Infinity without a quota on bytes. Negative above the quota. */
export function bytesLeft(user: UserInfo): number {
  return user.maxBytes === 0 ? Infinity : user.maxBytes - user.usage.bytes - chargedRemovals(user)
}

/** @param needed - a lower bound on the bytes that the subject needs */
export function bytesError(user: UserInfo, needed: number, subject = 'the content needs'): ClusterError {
  const { usage, maxBytes } = user
  const removed = chargedRemovals(user)
  const demand = bytesLeft(user) > 0 ? `, and ${subject} at least ${needed}` : ''
  return quotaError(
    `${usage.bytes + removed} of ${maxBytes} bytes are in use${demand}`,
    removed > 0 ? `Content that you removed recently uses ${removed} bytes. Wait until it is unpinned` : 'Remove pins'
  )
}

/** Removed content stays pinned for a grace period. One quota of it is free, so that a user can replace all content. */
function chargedRemovals({ maxBytes, usage: { removedBytes = 0 } }: UserInfo): number {
  return Math.max(0, removedBytes - maxBytes)
}

function exceeds(amount: number, limit: number): boolean {
  return limit !== 0 && amount > limit
}

function quotaError(cause: string, remedy: string): ClusterError {
  return new ClusterError(
    'ERR_QUOTA',
    `quota exceeded: ${cause}. ${remedy}, or ask an administrator to raise the quota`
  )
}
