import { controlOf, countedPeersOf } from '@ipfs-cluster/api'
import type { CountedPinInfo, GlobalPinInfo, PeerId, PeerRole, Pin, ShardsVerdict } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { PinState } from '../../state/index.ts'
import type { PeerDirectory } from '../directory.ts'

export type RoleSources = Pick<PeerDirectory, 'isTrusted' | 'isTrustedToStore' | 'volunteers'> &
  Partial<Pick<PeerDirectory, 'isSupplementary' | 'isExposed'>>

/** Returns a function that tells how the replicas of a peer count. It returns undefined if they always do. */
export function rolesFrom(peers: RoleSources): (peer: PeerId) => PeerRole | undefined {
  const volunteers = new Set(peers.volunteers())
  return (peer) => {
    if (peers.isSupplementary?.(peer) === true) return 'supplementary'
    if (!peers.isTrustedToStore(peer)) return 'untrusted'
    // Followers come and go, and a volunteer stores only a share of the pins for every peer. A peer that gets no
    // content would never finish.
    return !peers.isTrusted(peer) || volunteers.has(peer) || peers.isExposed?.(peer) === true ? 'optional' : undefined
  }
}

export interface CountedStatusComponents {
  state: Pick<PinState, 'lookup'>
  peers: RoleSources & Pick<PeerDirectory, 'peerId'>
  /** All members, whether they are up or not. */
  members(): readonly PeerId[]
  /** @returns undefined if all shards of a pin are stored */
  checkShards(pin: Pin, options?: AbortOptions): Promise<ShardsVerdict | undefined>
}

/** The roles of the other members, for clients. A client always waits for the peer that it has contacted. */
export function peerRoles(
  { peers, members }: Pick<CountedStatusComponents, 'peers' | 'members'>,
  others: readonly PeerId[] = []
): Record<PeerId, PeerRole> {
  const roleOf = rolesFrom(peers)
  const roles: Record<PeerId, PeerRole> = {}
  for (const peer of [...members(), ...others]) {
    const role = roleOf(peer)
    if (role !== undefined && peer !== peers.peerId) roles[peer] = role
  }
  return roles
}

/** Adds to a status what a client needs to decide whether its pin is stored. */
export async function countedStatus(
  components: CountedStatusComponents,
  info: GlobalPinInfo,
  options?: AbortOptions
): Promise<CountedPinInfo> {
  const listed = Object.keys(info.peerMap)
  const statuses = new Set(Object.values(info.peerMap).map(({ status }) => status))
  // A user sees the pins of other users as unpinned, and must not learn their allocations.
  const isVisible = statuses.values().some((status) => status !== 'unpinned')
  const found = isVisible ? await components.state.lookup(info.cid, options) : undefined
  const pin = found === 'damaged' ? undefined : found
  const roles = peerRoles(components, listed)
  // The status that a user sees lacks the metadata with this choice.
  for (const peer of controlOf(pin).chosen ?? []) delete roles[peer]
  const counted = countedPeersOf(pin ?? { ...info, allocations: null }, listed, (peer) => roles[peer])
  const countedPeers = listed.filter((peer) => counted.some((each) => each.peer === peer))
  if (pin?.type !== 'meta-pin' || !statuses.has('sharded')) return { ...info, countedPeers, peerRoles: roles }
  const { state = 'stored', reason = '' } = (await components.checkShards(pin, options)) ?? {}
  return { ...info, countedPeers, peerRoles: roles, shards: { state, reason } }
}
