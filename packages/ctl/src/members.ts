import type { Id, Metric } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { Member } from './output/member.ts'
import { compareNames } from './output/peer-list.ts'
import { ifOffered } from './peer-names.ts'

/**
 * Lists the peers of the cluster by name. Includes peers that are down, unless the contacted peer runs the Go release.
 */
export async function listMembers(client: ClusterClient): Promise<Member[]> {
  const [ids, known = [], free] = await Promise.all([
    Array.fromAsync<Id>(client.peers()),
    ifOffered(client.knownPeers()),
    client.metrics('freespace')
  ])
  const knownById = new Map(known.map((peer) => [peer.id, peer]))
  const freeById = new Map(free.map(({ peer, weight }: Metric) => [peer, weight]))
  const idsById = new Map(ids.map((id) => [id.id, id]))
  return [...new Set([...idsById.keys(), ...knownById.keys()])]
    .map((peer) => ({ peer, id: idsById.get(peer), known: knownById.get(peer), free: freeById.get(peer) }))
    .map((member) => ({ ...member, name: member.id?.peername || member.known?.peername || '' }))
    .sort((a, b) => compareNames(a.name, b.name) || compareNames(a.peer, b.peer))
}

/** Adds the retained replicas if they decide whether a drain is complete. The request can be slow. */
export async function withRetained(client: ClusterClient, members: readonly Member[]): Promise<readonly Member[]> {
  if (
    !members.some(
      ({ known }) => known?.schedulingState === 'drain' && known.pins === 0 && !known.isDown && !known.isUnknown
    )
  )
    return members
  const { peers } = await client.overview()
  return members.map((member) => ({ ...member, retained: peers.find(({ id }) => id === member.peer)?.retained }))
}
