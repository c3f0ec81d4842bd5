import type { PeerId } from '@ipfs-cluster/api'
import { membersWithout } from '@ipfs-cluster/raft'

/** State of a peer that is configured to join a cluster. */
export interface JoinedInit {
  peerId: PeerId
  /** Voters known to this peer. */
  members: readonly PeerId[]
  /** Peers that are configured to add this peer. If the list is empty, any member may add it. */
  bootstrapPeers: readonly PeerId[]
  /** Returns the members that a peer reports, or an empty list if it does not respond. */
  ask: (peer: PeerId) => Promise<readonly PeerId[]>
  /** True if the cluster of a peer was split off from this peer's cluster with `force-new-cluster`. */
  isInNewerCluster: (peer: PeerId) => Promise<boolean>
}

/**
 * True if a peer is already in one cluster with its bootstrap peers, and therefore keeps its data. The result is also
 * true in doubt: a bootstrap peer may be offline or have lost its disk, and then the other members need this peer.
 */
export async function isJoined(init: JoinedInit): Promise<boolean> {
  const { peerId, members, bootstrapPeers } = init
  const others = members.filter((member) => member !== peerId)
  if (!members.includes(peerId) || others.length === 0) return false

  const named = await answersOf(bootstrapPeers.length === 0 ? others : bootstrapPeers, init)
  const isNewer = await Promise.all([...named.keys()].map(init.isInNewerCluster))
  if (isNewer.includes(true)) return false
  if (named.size === 0 || [...named.values()].some((theirs) => theirs.includes(peerId))) return true
  // A peer that was never a member here belongs to another cluster.
  if ([...named.keys()].some((peer) => !members.includes(peer))) return false
  const answers = await answersOf(others, init)
  return membersWithout({ peerId, members, isInNewerCluster: () => false }, answers) === undefined
}

async function answersOf(
  peers: readonly PeerId[],
  { ask }: Pick<JoinedInit, 'ask'>
): Promise<ReadonlyMap<PeerId, readonly PeerId[]>> {
  const answers = await Promise.all(peers.map(async (peer) => [peer, await ask(peer)] as const))
  return new Map(answers.filter(([, members]) => members.length > 0))
}
