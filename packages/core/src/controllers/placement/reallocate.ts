import { Time } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { Consensus } from '../../consensus/interface.ts'
import { leavingPeersOf, withLeavingPeers } from '../../state/index.ts'

/**
 * Changes the allocations of a pin, unless it has been changed or removed since it was read.
 *
 * @param options - `changes` has other fields of the placement to change
 * @returns the changed pin
 */
export async function reallocate(
  consensus: Pick<Consensus, 'logPin'>,
  pin: Pin,
  allocations: PeerId[],
  { changes, ...options }: AbortOptions & { changes?: Partial<Pin> }
): Promise<Pin> {
  const put = reallocated(pin, allocations, changes)
  await consensus.logPin(put, { ...options, replaces: pin })
  return put
}

/** The pin with other allocations, and optionally other fields of its placement. */
export function reallocated(pin: Pin, allocations: PeerId[], changes: Partial<Pin> = {}): Pin {
  const moved: Pin = { ...pin, ...changes, allocations, timestamp: Time.now() }
  return withLeavingPeers(moved, leavingPeersOf(moved))
}
