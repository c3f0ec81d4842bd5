import type { Id, Metric } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { Member } from './output/member.ts'
import { ifOffered } from './peer-names.ts'

/** Lists the peers of the cluster by name, followed by those that are down, if the contacted peer knows them. */
export async function listMembers(client: ClusterClient): Promise<Member[]> {
  const [ids, known = [], free] = await Promise.all([
    Array.fromAsync<Id>(client.peers()),
    ifOffered(client.knownPeers()),
    client.metrics('freespace')
  ])
  const knownById = new Map(known.map((peer) => [peer.id, peer]))
  const freeById = new Map(free.map(({ peer, weight }: Metric) => [peer, weight]))
  const present = ids.map((id): Member => ({ id, known: knownById.get(id.id), free: freeById.get(id.id) }))
  return [...present.sort(byName), ...known.filter(({ isDown }) => isDown).map((peer) => ({ known: peer }))]
}

function byName(a: Member, b: Member): number {
  return nameOf(a).localeCompare(nameOf(b), 'en', { numeric: true })
}

function nameOf({ id, known }: Member): string {
  return id?.peername || known?.peername || ''
}
