import type { Metric, Multiaddr, PeerId, Pin } from '@ipfs-cluster/api'
import { parsePing } from '@ipfs-cluster/core/internal/peer'

/** Peers with a valid `ping` metric. */
export class LivePeers {
  /** Addresses of their IPFS nodes. */
  readonly #addresses: ReadonlyMap<PeerId, readonly Multiaddr[]>

  /** @param pings - the `ping` metric of each peer */
  constructor(pings: readonly Metric[]) {
    this.#addresses = new Map(pings.map(({ peer, value }) => [peer, parsePing(value).ipfsAddresses]))
  }

  /** True if a peer is down. Right after the start there are no pings at all, and no peer counts as down. */
  isDown(peer: PeerId): boolean {
    return this.#addresses.size > 0 && !this.#addresses.has(peer)
  }

  /** Addresses of the IPFS nodes that pin the content: those of its allocations, or of all peers. */
  delegatesOf({ allocations }: Pick<Pin, 'allocations'>): Multiaddr[] {
    const isEverywhere = allocations === null || allocations.length === 0
    const peers = isEverywhere ? [...this.#addresses.keys()] : allocations
    return [...new Set(peers.flatMap((peer) => this.#addresses.get(peer) ?? []))]
  }
}
