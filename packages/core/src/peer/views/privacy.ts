import type { PeerId, Privacy } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { pingOf } from '../../members/metrics.ts'
import type { UseCases } from '../use-cases.ts'

/** See `Cluster.privacy`. Each doubt counts as public, because published content cannot be recalled. */
export async function privacyOf(useCases: UseCases, options?: AbortOptions): Promise<Privacy> {
  const { peerId, ipfs, metrics, facts, peerTable, recipients, removalGate } = useCases
  // A peer that has never synced does not have the list of members.
  const unsynced = await removalGate.whyNeverSynced(options)
  const foreign = recipients.foreign()
  const members = [...peerTable.members().map(({ id }) => id), ...peerTable.silent()].filter((id) => !foreign.has(id))
  const others = members.filter((peer) => peer === peerId || pingOf(metrics, peer).ipfsNetwork !== 'public')
  // A public member could fetch the content from any member that does not refuse it.
  const refusesPublic =
    facts.current.isPrivate || others.every((peer) => pingOf(metrics, peer).refusedNodes !== undefined)
  // Kubo may have restarted without its swarm key since the last ping.
  const isOwnKeyed =
    recipients.ownNetwork === undefined && (await ipfs.hasSwarmKey?.(options).catch(() => false)) === true
  const isKeyed = (peer: PeerId): boolean => (peer === peerId ? isOwnKeyed : pingOf(metrics, peer).hasSwarmKey === true)
  const doubted = (refusesPublic ? others : members).map((peer) => whyPublic(useCases, peer, isKeyed(peer)))
  const reason = doubted.find(Boolean) ?? unsynced
  return { isPrivate: reason === undefined, reason }
}

/** @returns undefined if the IPFS node of a member is known to be private */
function whyPublic({ metrics, peers, peerTable }: UseCases, peer: PeerId, hasSwarmKey: boolean): string | undefined {
  const { ipfsNetwork } = pingOf(metrics, peer)
  const name = peers.nameOf(peer)
  if (ipfsNetwork === 'public') return `the IPFS node of ${name} is public`
  if (ipfsNetwork !== undefined || hasSwarmKey) return undefined
  return peerTable.get(peer).liveness === 'up'
    ? `the IPFS node of ${name} is not known to have a swarm key`
    : `${name} is down or has sent no metrics, so its IPFS node may be public`
}
