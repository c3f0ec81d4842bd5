import type { AllocatedPin, Multiaddr, PeerId, Pin, ReportedPin } from '@ipfs-cluster/api'
import type { Cluster, PeerRow } from '@ipfs-cluster/core'

/** The rows of the peer table at the time of a request. */
export class LivePeers {
  readonly #rows: ReadonlyMap<PeerId, PeerRow>
  readonly #roles: ReturnType<Cluster['peerRoles']>
  #allAddresses: readonly Multiaddr[] | undefined

  constructor(cluster: Pick<Cluster, 'members' | 'peerRoles'>) {
    this.#rows = new Map(cluster.members.rows().map((row) => [row.id, row]))
    this.#roles = cluster.peerRoles()
  }

  /** True if every replica of these peers counts, as long as they report no problem. */
  areReliable(peers: readonly PeerId[]): boolean {
    const nodes = new Set(peers.map((peer) => this.#rows.get(peer)?.ipfsId || peer))
    const isReliable = (peer: PeerId): boolean => !this.isDown(peer) && (this.#roles[peer] ?? 'optional') === 'optional'
    return nodes.size === peers.length && peers.every(isReliable)
  }

  /** Completes a listing of unsettled statuses: a peer that is up, and reports no problem, stores its pins. */
  assumeSettled(pin: AllocatedPin, unsettled: ReportedPin['peerMap'] = {}): ReportedPin {
    const peers = pin.allocations?.length ? pin.allocations : [...this.#rows.keys()]
    const settled = peers.map((peer) => {
      const status = this.isDown(peer) ? 'cluster_error' : 'pinned'
      return [peer, { status, ipfsPeerId: this.#rows.get(peer)?.ipfsId ?? '' }] as const
    })
    return this.reported(pin, { ...Object.fromEntries(settled), ...unsettled })
  }

  /** Adds the roles of the peers to the statuses of a pin. */
  reported({ cid, metadata, allocations }: AllocatedPin, peerMap: ReportedPin['peerMap']): ReportedPin {
    return { cid, metadata, allocations, peerRoles: this.#roles, peerMap }
  }

  /** True if a peer is down, or is not a member. A peer whose liveness is unknown does not count as down. */
  isDown(peer: PeerId): boolean {
    const liveness = this.#rows.get(peer)?.liveness
    return liveness !== 'up' && liveness !== 'unknown'
  }

  /** Addresses of the IPFS nodes that pin the content. These are the nodes of the allocated peers, or of all peers. */
  delegatesOf({ allocations }: Pick<Pin, 'allocations'>): readonly Multiaddr[] {
    const isEverywhere = allocations === null || allocations.length === 0
    if (!isEverywhere) return this.#addressesOf(allocations)
    return (this.#allAddresses ??= this.#addressesOf([...this.#rows.keys()].sort()))
  }

  #addressesOf(peers: readonly PeerId[]): Multiaddr[] {
    return [...new Set(peers.flatMap((peer) => this.#rows.get(peer)?.ipfsAddresses ?? []))]
  }
}
