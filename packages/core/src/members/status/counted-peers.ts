import type { GlobalPinInfo, PeerId } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { PinState } from '../../state/index.ts'
import type { PeerDirectory } from '../directory.ts'

export interface CountedPeersComponents {
  state: Pick<PinState, 'lookup'>
  peers: Pick<PeerDirectory, 'peerId' | 'trustOf' | 'volunteers' | 'isSupplementary' | 'isExposed'>
}

/** The peers of a status whose replicas count toward the minimum of its pin. Clients wait only for these peers. */
export async function countedPeers(
  { state, peers }: CountedPeersComponents,
  { cid, peerMap }: GlobalPinInfo,
  options?: AbortOptions
): Promise<PeerId[]> {
  const listed = Object.keys(peerMap)
  // A user sees the pins of other users as unpinned, and must not learn their allocations.
  const isVisible = Object.values(peerMap).some(({ status }) => status !== 'unpinned')
  const found = isVisible ? await state.lookup(cid, options) : undefined
  const pin = found === 'damaged' ? undefined : found
  const allocations = pin?.allocations ?? []
  if (allocations.length > 0)
    return listed.filter((peer) => allocations.includes(peer) && !peers.isSupplementary(peer, pin))
  // Followers come and go, and a volunteer stores only a share of the pins for every peer. A peer that gets no
  // content would never finish.
  const volunteers = peers.volunteers()
  const isWriter = (peer: PeerId): boolean => peers.trustOf(peer) === 'trusted' && !volunteers.includes(peer)
  return listed.filter((peer) => peer === peers.peerId || (isWriter(peer) && !peers.isExposed(peer)))
}
