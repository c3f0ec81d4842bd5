import { parseMultiaddr, parsePeerId } from '@ipfs-cluster/api'
import type { Multiaddr, PeerId } from '@ipfs-cluster/api'

/** The address of a peer from the command line. */
export interface PeerAddress {
  readonly address: Multiaddr
  /** The peer ID in the address; undefined if the address contains none. */
  readonly peer: PeerId | undefined
}

/**
 * Parses the address of a peer.
 *
 * @throws ClusterError `ERR_BAD_MULTIADDR` if the address is malformed
 */
export function readPeerAddress(address: Multiaddr): PeerAddress {
  const last = parseMultiaddr(address).at(-1)
  const named = last?.protocol === 'p2p' || last?.protocol === 'ipfs'
  return { address, peer: named ? parsePeerId(last.value) : undefined }
}

/** Distinct peer IDs of the addresses. */
export function peersOf(addresses: readonly PeerAddress[]): PeerId[] {
  return [...new Set(addresses.flatMap(({ peer }) => (peer === undefined ? [] : [peer])))]
}
