import { ClusterError, CONTROL_KEYS, LIMITS, POLICY_KEY } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'

type SizedPin = Pick<Pin, 'name' | 'metadata' | 'origins'> & Partial<Pick<Pin, 'allocations'>>

/** Longer than the name of any placement policy. */
const MAX_POLICY_NAME = 255

/**
 * Checks that a change does not grow a pin beyond a limit. A stored pin can exceed it already, for example one from a
 * Go peer, and may then change in every way that does not make it larger.
 *
 * @param before - the stored pin; undefined for a new one
 * @throws ClusterError `ERR_TOO_LARGE`
 */
export function checkPinSize(pin: SizedPin, before?: SizedPin): void {
  if (!isOversized(pin)) return
  const bytes = labelBytes(pin)
  if (bytes > LIMITS.pinLabels && (before === undefined || bytes > labelBytes(before))) {
    throw new ClusterError(
      'ERR_TOO_LARGE',
      `the name, metadata and origins of the pin would take ${bytes} bytes, but the limit is ${LIMITS.pinLabels}. ` +
        'Shorten --name or --metadata, or remove entries with "ipfs-cluster-ctl pin set --metadata KEY- CID"'
    )
  }
  const peers = peerCount(pin)
  if (peers > LIMITS.allocations && (before === undefined || peers > peerCount(before))) {
    throw new ClusterError(
      'ERR_TOO_LARGE',
      `the pin would have ${peers} allocations, but the limit is ${LIMITS.allocations}. Lower --rmax, or set it to -1`
    )
  }
}

/** True if a pin exceeds a limit on its size. */
export function isOversized(pin: SizedPin): boolean {
  return labelBytes(pin) > LIMITS.pinLabels || peerCount(pin) > LIMITS.allocations
}

function labelBytes({ name, metadata, origins }: SizedPin): number {
  let bytes = Buffer.byteLength(name)
  for (const origin of origins ?? []) bytes += Buffer.byteLength(origin)
  for (const [key, value] of Object.entries(metadata ?? {})) {
    if (!isWrittenByPeers(key, value)) bytes += Buffer.byteLength(key) + Buffer.byteLength(value)
  }
  return bytes
}

/** These entries do not count, so that repair and policies can still move a pin that is at the limit. */
function isWrittenByPeers(key: string, value: string): boolean {
  return CONTROL_KEYS.has(key) || (key === POLICY_KEY && value.length <= MAX_POLICY_NAME)
}

function peerCount({ allocations }: SizedPin): number {
  return allocations?.length ?? 0
}
