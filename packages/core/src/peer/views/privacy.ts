import type { PeerId, Privacy } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { pingOf } from '../../members/metrics.ts'
import type { UseCases } from '../use-cases.ts'

/** See `Cluster.privacy`. Each doubt counts as public, because published content cannot be recalled. */
export async function privacyOf(useCases: UseCases, options?: AbortOptions): Promise<Privacy> {
  const { peerTable, removalGate } = useCases
  // A peer that has never synced does not have the list of members.
  const unsynced = await removalGate.whyNeverSynced(options)
  const members = [...peerTable.members().map(({ id }) => id), ...peerTable.silent()]
  const reason = members.map((peer) => whyPublic(useCases, peer)).find(Boolean) ?? unsynced
  return { isPrivate: reason === undefined, reason }
}

/** @returns undefined if a member cannot publish new content */
function whyPublic({ metrics, facts, peers, peerTable }: UseCases, peer: PeerId): string | undefined {
  const { ipfsNetwork, hasSwarmKey } = pingOf(metrics, peer)
  const name = peers.nameOf(peer)
  if (ipfsNetwork === 'public') {
    const isRefused = peer !== peers.peerId && facts.current.isPrivate
    return isRefused ? undefined : `the IPFS node of ${name} is public`
  }
  if (ipfsNetwork !== undefined || hasSwarmKey === true) return undefined
  return peerTable.get(peer).liveness === 'up'
    ? `the IPFS node of ${name} is not known to have a swarm key`
    : `${name} is down or has sent no metrics, so its IPFS node may be public`
}
