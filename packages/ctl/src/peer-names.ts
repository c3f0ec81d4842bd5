import type { Id, PeerId } from '@ipfs-cluster/api'
import { hasCode } from '@ipfs-cluster/client'
import type { AbortOptions, ClusterClient } from '@ipfs-cluster/client'
import type { Output } from './output/output.ts'

/** ID and name of a peer. */
export type NamedPeer = Pick<Id, 'id' | 'peername'>

/** Returns the name to show for a peer. */
export type NameOf = (peer: PeerId) => string

/** Shows peers by ID. */
export const byId: NameOf = (peer) => peer

/**
 * Shows peers by abbreviated ID, for callers who may not list the peers and so cannot use any command that takes an ID.
 */
const byShortId: NameOf = (peer) => `${peer.slice(0, 4)}…${peer.slice(-6)}`

/** Lists the peers of the cluster, including peers that are down if the contacted peer records them. */
export async function listPeers(client: ClusterClient, options?: AbortOptions): Promise<NamedPeer[]> {
  return (await ifOffered(client.knownPeers(options))) ?? Array.fromAsync<NamedPeer>(client.peers(options))
}

/** Name of a peer if it needs no quotes in a shell, otherwise its ID. */
export function wordFor({ id, peername }: NamedPeer): string {
  return /^[\w.-]+$/.test(peername) ? peername : id
}

/** Looks up peer names for tables. The other formats print IDs, which need no request. */
export async function namesFor(client: ClusterClient, output: Output): Promise<NameOf> {
  try {
    if (!output.isTable) return byId
    if (await client.access.can('cluster:read')) return nameOfPeers(await listPeers(client))
    return output.encoding === 'wide' ? byId : byShortId
  } catch {
    // A failed lookup must not hide the result of a change that has succeeded, so peers are shown by ID.
    return byId
  }
}

/** Shows peers by name, or by ID if the name is missing or not unique. */
export function nameOfPeers(peers: readonly NamedPeer[]): NameOf {
  const names = new Map<PeerId, string>()
  for (const { id, peername } of peers) {
    const isUnique = peers.every((other) => other.id === id || other.peername !== peername)
    if (peername !== '' && isUnique) names.set(id, peername)
  }
  return (peer) => names.get(peer) ?? peer
}

/** Awaits a request that the Go release does not support. Returns undefined if the contacted peer runs that release. */
export async function ifOffered<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request
  } catch (error) {
    if (hasCode(error, 'ERR_NO_ROUTE', 'ERR_BAD_METHOD')) return undefined
    throw error
  }
}
