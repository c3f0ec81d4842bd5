import type { PeerId } from '../identifiers/peer.ts'
import type { Pin } from '../pins/pin.ts'

/**
 * Key in the metadata of a pin that is moving to the peers of its policy. The value lists the allocations that repair
 * removes once the others have the content, separated by spaces. Any peer can therefore complete the move, and Go peers,
 * which unpin without a confirmation, keep their replicas until then.
 */
export const LEAVING_KEY = 'leaving-peers'

/** See {@link LEAVING_KEY}. */
export function leavingPeersOf({ metadata, allocations }: Pick<Pin, 'metadata' | 'allocations'>): PeerId[] {
  return metadata?.[LEAVING_KEY]?.split(' ').filter((peer) => allocations?.includes(peer)) ?? []
}

/** The allocations without {@link leavingPeersOf}. */
export function stayingPeersOf(pin: Pick<Pin, 'metadata' | 'allocations'>): PeerId[] {
  const leaving = leavingPeersOf(pin)
  return (pin.allocations ?? []).filter((peer) => !leaving.includes(peer))
}
