import type { Multiaddr, PeerId, Pin } from '@ipfs-cluster/api'
import type { PeerRow } from '@ipfs-cluster/core'

/** The rows of the peer table at the time of a request. */
export class LivePeers {
  readonly #rows: ReadonlyMap<PeerId, PeerRow>

  constructor(rows: readonly PeerRow[]) {
    this.#rows = new Map(rows.map((row) => [row.id, row]))
  }

  /** True if a peer is down, or is not a member. A peer whose liveness is unknown does not count as down. */
  isDown(peer: PeerId): boolean {
    const liveness = this.#rows.get(peer)?.liveness
    return liveness !== 'up' && liveness !== 'unknown'
  }

  /** Addresses of the IPFS nodes that pin the content. These are the nodes of the allocated peers, or of all peers. */
  delegatesOf({ allocations }: Pick<Pin, 'allocations'>): Multiaddr[] {
    const isEverywhere = allocations === null || allocations.length === 0
    const peers = isEverywhere ? [...this.#rows.keys()].sort() : allocations
    return [...new Set(peers.flatMap((peer) => this.#rows.get(peer)?.ipfsAddresses ?? []))]
  }
}
