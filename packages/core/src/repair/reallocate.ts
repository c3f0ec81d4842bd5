import { Time } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { Consensus } from '../consensus/interface.ts'

/**
 * Changes the allocations of a pin, unless it has been changed or removed since it was read.
 *
 * @returns the changed pin
 */
export async function reallocate(
  consensus: Pick<Consensus, 'logPin'>,
  pin: Pin,
  allocations: PeerId[],
  options: AbortOptions
): Promise<Pin> {
  const put: Pin = { ...pin, allocations, timestamp: Time.now() }
  await consensus.logPin(put, { ...options, replaces: pin })
  return put
}
