import { controlOf, withControl } from '@ipfs-cluster/api'
import type { ControlledPin, PeerId, Pin } from '@ipfs-cluster/api'

/**
 * Returns true if the claim of a peer to hold content counts as a replica
 * (docs/concepts/security.md#replicas-on-untrusted-peers).
 *
 * @param pin - absent for content that is about to be added
 */
export type StorageTrust = (peer: PeerId, pin?: ControlledPin) => boolean

/** Trusts the storage of trusted peers, and of the untrusted ones that an operator has chosen. */
export function storageTrust(
  isTrusted: (peer: PeerId) => boolean,
  { pinOnlyOnUntrustedPeers = false }: { pinOnlyOnUntrustedPeers?: boolean | undefined } = {}
): StorageTrust {
  return (peer, pin) => pinOnlyOnUntrustedPeers || isTrusted(peer) || controlOf(pin).chosen?.includes(peer) === true
}

/** Records in an allocated pin that the user has chosen all of its peers, if none of them is trusted. */
export function withChosenPeers(pin: Pin, isTrustedToStore: StorageTrust): Pin {
  const { allocations, userAllocations } = pin
  const isChosen = (peer: PeerId): boolean => userAllocations?.includes(peer) === true && !isTrustedToStore(peer)
  if (allocations === null || allocations.length === 0 || !allocations.every(isChosen)) return pin
  return withControl(pin, { chosen: allocations })
}
