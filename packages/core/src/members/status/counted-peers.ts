import { controlOf, replicasOf } from '@ipfs-cluster/api'
import type { CountedPinInfo, GlobalPinInfo, PeerId, PeerRole, Pin, ShardsVerdict } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { PinState } from '../../state/index.ts'
import type { PeerDirectory } from '../directory.ts'

export type RoleSources = Pick<PeerDirectory, 'isTrusted' | 'isTrustedToStore' | 'volunteers'> &
  Partial<Pick<PeerDirectory, 'isSupplementary' | 'isExposed'>>

/** How the replicas of peers count. Ordinary trusted peers are omitted. */
export function rolesOf(sources: RoleSources, peers: readonly PeerId[]): Record<PeerId, PeerRole> {
  const roles: Record<PeerId, PeerRole> = {}
  const volunteers = new Set(sources.volunteers())
  for (const peer of peers) {
    if (sources.isSupplementary?.(peer) === true) roles[peer] = 'supplementary'
    else if (!sources.isTrustedToStore(peer)) roles[peer] = 'untrusted'
    // Followers come and go, and a volunteer stores only a share of the pins for every peer. A peer that gets no
    // content would never finish.
    else if (!sources.isTrusted(peer) || volunteers.has(peer) || sources.isExposed?.(peer)) roles[peer] = 'optional'
  }
  return roles
}

/** The roles for clients, which also do not wait for a trusted peer in follower mode. */
export function clientRolesOf(
  sources: CountedStatusComponents['peers'],
  peers: readonly PeerId[]
): Record<PeerId, PeerRole> {
  return rolesOf({ ...sources, isTrusted: (peer) => sources.trustOf(peer) === 'trusted' }, peers)
}

export interface CountedStatusComponents {
  state: Pick<PinState, 'lookup'>
  peers: RoleSources & Pick<PeerDirectory, 'peerId' | 'trustOf'>
  /** All members, whether they are up or not. */
  members: () => readonly PeerId[]
  /** @returns undefined if all shards of a pin are stored */
  checkShards: (pin: Pin, options?: AbortOptions) => Promise<ShardsVerdict | undefined>
}

/** Adds to a status what a client needs to decide whether its pin is stored. */
export async function countedStatus(
  { state, peers, members, checkShards }: CountedStatusComponents,
  info: GlobalPinInfo,
  options?: AbortOptions
): Promise<CountedPinInfo> {
  const listed = Object.keys(info.peerMap)
  const statuses = new Set(Object.values(info.peerMap).map(({ status }) => status))
  // A user sees the pins of other users as unpinned, and must not learn their allocations.
  const isVisible = statuses.values().some((status) => status !== 'unpinned')
  const found = isVisible ? await state.lookup(info.cid, options) : undefined
  const pin = found === 'damaged' ? undefined : found
  // A client always waits for the peer that it has contacted. Users cannot see which peers an operator has chosen.
  const exempt = [peers.peerId, ...(controlOf(pin).chosen ?? [])]
  const peerRoles = clientRolesOf(
    peers,
    [...members(), ...listed].filter((peer) => !exempt.includes(peer))
  )
  const replicas = replicasOf({ ...info, allocations: pin?.allocations ?? null, peerRoles })
  const counted = { ...info, peerRoles, countedPeers: listed.filter((id) => replicas.some(({ peer }) => peer === id)) }
  // As in the Go release, the root of shards with a replication factor is `remote` on every peer.
  const isSharded = statuses.has('sharded') || statuses.values().every((status) => status === 'remote')
  if (pin?.type !== 'meta-pin' || !isSharded) return counted
  return { ...counted, shards: (await checkShards(pin, options)) ?? { state: 'stored', reason: '' } }
}
