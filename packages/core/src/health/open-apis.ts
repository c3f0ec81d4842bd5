import type { PeerOverview } from '@ipfs-cluster/api'
import { namesOf } from './names.ts'

/** The HTTP APIs, by their keys in service.json. */
export const API_NAMES = ['restapi', 'pinsvcapi', 'ipfsproxy', 'ipfs_node'] as const

/** An API that requires no credentials. */
export interface OpenApi {
  readonly name: (typeof API_NAMES)[number]
  /** True if other machines can connect to it. */
  readonly isExposed: boolean
}

/** True for a Go peer that responds. */
export function isGoPeer({ role, state }: Pick<PeerOverview, 'role' | 'state'>): boolean {
  return role === 'go' && state === 'up'
}

/** Names each open API of the peers that fail the `api` check. */
export function describeOpenApis(peers: readonly PeerOverview[]): string {
  const byApis = Map.groupBy(
    peers.filter((peer) => !isGoPeer(peer)),
    ({ openApis = [] }) => openApis.join(', ') || 'an API'
  )
  const open = [...byApis].map(([apis, same]) => `${apis} on ${namesOf(same)}`).join('; ')
  const go = namesOf(peers.filter(isGoPeer))
  return [
    ...(open === '' ? [] : [`anyone who can connect can change all pins without credentials: ${open}`]),
    ...(go === '' ? [] : [`the Go release on ${go} does not enforce tokens, roles or quotas`])
  ].join('; ')
}

/** The fix for {@link describeOpenApis}. */
export function openApisAdvice(peers: readonly PeerOverview[]): string {
  const ours = peers.filter((peer) => !isGoPeer(peer))
  if (ours.length === 0)
    return `keep users away from the APIs of ${namesOf(peers)} until you have migrated from the Go release`
  const [open] = ours.filter(({ openApis }) => openApis?.join() !== 'ipfs_node')
  return open === undefined
    ? `set ipfs_connector.ipfshttp.auth_secret to "bearer:" and a random text on ${namesOf(ours)}, then restart the daemon`
    : `run "ipfs-cluster-service access init" on ${namesOf([open])}, then restart the daemon`
}
