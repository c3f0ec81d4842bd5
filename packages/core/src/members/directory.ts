import type { PeerId } from '@ipfs-cluster/api'
import { peerWarnings, plainLine } from '@ipfs-cluster/runtime'
import type { ComponentLogger } from '@ipfs-cluster/runtime'
import { storageTrust } from '../allocation/allocator/index.ts'
import type { StorageTrust } from '../allocation/allocator/index.ts'
import type { Consensus } from '../consensus/index.ts'
import { reportedShares } from '../tracker/volunteer/index.ts'
import { RELIED_ON_LIMITS, UNTRUSTED_LIMITS } from './defaults.ts'
import type { UntrustedLimits } from './defaults.ts'
import type { KnownMembers } from './known-members.ts'
import type { ClusterNetwork, Member } from './member.ts'
import { livePeers, peernameOf } from './metrics.ts'
import type { ClusterMetrics } from './metrics.ts'
import type { SchedulingStates } from './scheduling-states.ts'
import { limitUntrusted } from './untrusted-member.ts'

/** The peers of the cluster as this one sees them. The functions are bound, so they can be passed on separately. */
export interface PeerDirectory {
  readonly peerId: PeerId
  /** This peer or another member. Calls to untrusted members have {@link limits}. */
  readonly member: (peer: PeerId) => Member
  /** Peers that are online, this one first. */
  readonly livePeers: () => PeerId[]
  readonly volunteers: () => PeerId[]
  readonly isTrusted: (peer: PeerId) => boolean
  readonly isTrustedToStore: StorageTrust
  /** False for Go peers and followers, which cannot rebuild shards. */
  readonly canRebuild: (peer: PeerId) => boolean
  /** Name of a peer for messages; its ID if it has none. */
  readonly nameOf: (peer: PeerId) => string
  readonly limits: UntrustedLimits
  /** Reports that a call to an untrusted peer has exceeded a limit. */
  readonly onCutOff: (peer: PeerId, reason: string) => void
}

export interface DirectoryComponents {
  peerId: PeerId
  logger: ComponentLogger
  network: ClusterNetwork
  consensus: Pick<Consensus, 'state' | 'isTrusted'>
  metrics: ClusterMetrics
  known: Pick<KnownMembers, 'down'>
  schedulingStates: Pick<SchedulingStates, 'subscribers'>
}

/** @param local - returns this peer, which is created last */
export function peerDirectory(
  { peerId, logger, network, consensus, metrics, known, schedulingStates }: DirectoryComponents,
  local: () => Member,
  init: { pinOnlyOnUntrustedPeers?: boolean | undefined }
): PeerDirectory {
  const warnOnce = peerWarnings(logger.forComponent('cluster'))
  const onCutOff = (peer: PeerId, reason: string): void =>
    warnOnce(peer, `aborted a call to the untrusted peer ${peer}: ${reason}`)
  const limits = init.pinOnlyOnUntrustedPeers === true ? RELIED_ON_LIMITS : UNTRUSTED_LIMITS
  const remote = limitUntrusted({ network, consensus, onCutOff }, limits)
  const isTrusted = (peer: PeerId): boolean => peer === peerId || consensus.isTrusted(peer)
  return {
    peerId,
    member: (peer) => (peer === peerId ? local() : remote(peer)),
    livePeers: () => livePeers(metrics, peerId),
    volunteers: () => [...reportedShares(metrics).keys()],
    isTrusted,
    isTrustedToStore: storageTrust(isTrusted, init),
    canRebuild: (peer) => peer === peerId || schedulingStates.subscribers().includes(peer),
    nameOf: (peer) => plainLine(peernameOf(metrics, peer, known.down())) || peer,
    limits,
    onCutOff
  }
}
