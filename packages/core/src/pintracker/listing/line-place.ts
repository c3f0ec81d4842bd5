import type { PeerId } from '@ipfs-cluster/api'
import type { PinLine } from '../../codec/index.ts'

/** {@link PinLine.replication} of a pin that every peer has. */
const EVERYWHERE = '"replication_factor_min":-1,"replication_factor_max":-1'

/** Status of a pin that does not depend on the IPFS node of a peer; undefined if the pin is allocated to that peer. */
export function placeStatus(
  { type, replication, allocations }: PinLine,
  peer: PeerId
): 'sharded' | 'remote' | undefined {
  if (type === 'meta-pin') return 'sharded'
  return replication === EVERYWHERE || allocations.includes(`"${peer}"`) ? undefined : 'remote'
}
