import type { PeerId } from '@ipfs-cluster/api'
import { membersWithout } from '@ipfs-cluster/raft'

/** State of a peer that is configured to join a cluster. */
export interface JoinedInit {
  peerId: PeerId
  /** Voters known to this peer. */
  members: readonly PeerId[]
  /** Peers that are to add this one; if empty, any of the members may be meant. */
  bootstrapPeers: readonly PeerId[]
  /** @returns the members that a peer knows; empty if it does not respond */
  ask: (peer: PeerId) => Promise<readonly PeerId[]>
  /** True if the cluster of a peer was forced from that of this one. */
  isInNewerCluster: (peer: PeerId) => Promise<boolean>
}

/**
 * True if a peer is already in one cluster with those that are to add it, and therefore keeps its data. Also true in
 * doubt: the peer that is to add it may be offline or have lost its disk, and then the other members need this one.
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
  return membersWithout({ peerId, members, isInNewerCluster: () => false }, await answersOf(others, init)) === undefined
}

async function answersOf(
  peers: readonly PeerId[],
  { ask }: Pick<JoinedInit, 'ask'>
): Promise<ReadonlyMap<PeerId, readonly PeerId[]>> {
  const answers = await Promise.all(peers.map(async (peer) => [peer, await ask(peer)] as const))
  return new Map(answers.filter(([, members]) => members.length > 0))
}
