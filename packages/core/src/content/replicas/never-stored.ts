import type { PeerId } from '@ipfs-cluster/api'
import type { HoldersInit } from './holders.ts'

/** The peers that an accepted pin has been allocated to. */
export interface PastHolders {
  peers: PeerId[]
  /** The incarnation that each of those peers had then, or an empty string. See `PeerHoldings.incarnation`. */
  incarnations: string[]
}

/** True if the reports show that no peer ever stored a pin. Reports of peers that only count as lost are included. */
export function wasNeverStored({ peers }: HoldersInit, key: string, allocated: readonly PeerId[]): boolean {
  const accepted = [...peers.values()].flatMap((state) => (state.node === 'up' && state.accepted?.get(key)) || [])
  const hasNeverCompleted = (peer: PeerId, incarnation = ''): boolean => {
    const state = peers.get(peer)
    if (state?.node !== 'up' || state.unfetched?.has(key) !== true) return false
    return incarnation === '' || incarnation === state.incarnation
  }
  const isConfirmed = ({ peers: past, incarnations }: PastHolders): boolean =>
    past.every((peer, i) => hasNeverCompleted(peer, incarnations[i]))
  const wasStored = peers
    .values()
    .some((state) => state.node === 'up' && (state.damaged?.has(key) || state.lost?.has(key)))
  if (wasStored || accepted.length === 0) return false
  return accepted.every(isConfirmed) && allocated.every((peer) => hasNeverCompleted(peer))
}
