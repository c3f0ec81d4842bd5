import { controlOf } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import type { PinVersion } from './interface.ts'

/**
 * Counts the versions with which clients have pinned a CID. Later versions inherit a replacement or cancel it, so while
 * a replacement is pending, the count grows only through a concurrent re-pin.
 */
function timesPinned(versions: readonly PinVersion[] = []): number {
  return versions.filter(({ pin, survivesUnpin }) => survivesUnpin && !controlOf(pin).replacedBy).length
}

/**
 * Returns the count to store in a replacement. The count includes an original that arrives after its revisions, because
 * that original is not a re-pin.
 */
export function timesPinnedSoFar(versions: readonly PinVersion[] = []): number {
  const lacksOriginal = versions.length > 0 && !versions.some(({ survivesUnpin }) => survivesUnpin)
  return lacksOriginal ? 1 : timesPinned(versions)
}

/** True if a pin still has its replacement, although a client may have pinned it again since. */
export function isRepinned(pin: Pin, versions: readonly PinVersion[] | undefined): boolean {
  const { replacedBy } = controlOf(pin)
  if (replacedBy === undefined) return false
  return replacedBy.timestamp !== pin.timestamp.seconds || timesPinned(versions) > replacedBy.timesPinned
}
