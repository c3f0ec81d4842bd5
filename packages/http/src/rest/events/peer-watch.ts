import type { PeerId } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'

/** Peers that came up and went down between two comparisons. */
export interface PeerChanges {
  readonly joined: readonly { peer: PeerId; peername: string }[]
  readonly left: readonly { peer: PeerId; peername: string }[]
}

/** Detects which peers come up and go down. */
export class PeerWatch {
  readonly #cluster: Pick<Cluster, 'members'>
  #names: ReadonlyMap<PeerId, string>

  constructor(cluster: Pick<Cluster, 'members'>) {
    this.#cluster = cluster
    this.#names = this.#peernames()
  }

  /** Changes since the last call, or since the construction. */
  compare(): PeerChanges {
    const before = this.#names
    const now = this.#peernames()
    this.#names = now
    return { joined: missingIn(before, now), left: missingIn(now, before) }
  }

  #peernames(): ReadonlyMap<PeerId, string> {
    const up = this.#cluster.members.rows().filter(({ liveness }) => liveness === 'up')
    return new Map(up.map(({ id, peername }) => [id, peername]))
  }
}

function missingIn(
  others: ReadonlyMap<PeerId, string>,
  names: ReadonlyMap<PeerId, string>
): { peer: PeerId; peername: string }[] {
  return [...names].filter(([peer]) => !others.has(peer)).map(([peer, peername]) => ({ peer, peername }))
}
