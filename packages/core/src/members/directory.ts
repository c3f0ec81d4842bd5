import type { PeerId } from '@ipfs-cluster/api'
import { peerWarnings, plainLine } from '@ipfs-cluster/runtime'
import type { ComponentLogger } from '@ipfs-cluster/runtime'
import { storageTrust } from '../allocation/allocator/index.ts'
import type { StorageTrust } from '../allocation/allocator/index.ts'
import type { Consensus } from '../consensus/index.ts'
import { reportedShares } from '../tracker/volunteer/index.ts'
import { RELIED_ON_LIMITS, UNTRUSTED_LIMITS } from './defaults.ts'
import type { UntrustedLimits } from './defaults.ts'
import type { ClusterNetwork, Member } from './member.ts'
import { pingOf } from './metrics.ts'
import type { ClusterMetrics } from './metrics.ts'
import type { PeerTrust } from './peer-row.ts'
import type { PeerTable } from './peer-table.ts'
import { SettlingReplicas } from './status/settling-replicas.ts'
import type { SettlingComponents } from './status/settling-replicas.ts'
import { limitUntrusted } from './untrusted-member.ts'
import type { Facts } from './trust/facts.ts'
import type { Recipients } from './trust/recipients.ts'

/** The peers of the cluster as this peer sees them. The functions are bound, so they can be passed on separately. */
export interface PeerDirectory {
  readonly peerId: PeerId
  /** This peer or another member. Calls to untrusted members have {@link limits}. */
  readonly member: (peer: PeerId) => Member
  /** The peers of this cluster that are online, this peer first. */
  readonly livePeers: () => PeerId[]
  readonly volunteers: () => PeerId[]
  readonly isTrusted: (peer: PeerId) => boolean
  readonly isTrustedToStore: StorageTrust
  /** True for an invited follower of a production cluster. Its replicas never count toward the minimum of a pin. */
  readonly isSupplementary: StorageTrust
  /** All invited followers that are supplementary, whether they are online or not. */
  readonly supplementary: () => PeerId[]
  /** The trust of this peer in another peer, or in itself. */
  readonly trustOf: (peer: PeerId) => PeerTrust
  /** True if a peer must not get content from this peer. See `Recipients.refusalOf`. */
  readonly isExposed: (peer: PeerId) => boolean
  /** See `Recipients.confirm`. */
  readonly confirmRecipient: Recipients['confirm']
  /** See `Recipients.isRefusedBy`. */
  readonly isRefusedBy: (peer: PeerId) => boolean
  /** False for a peer that uses Kubo or is down. */
  readonly hasEmbeddedNode: (peer: PeerId) => boolean
  /** True if the blocks of a peer are on disk when it reports a pin. False for a peer that does not declare that. */
  readonly isDurable: (peer: PeerId) => boolean
  readonly settling: SettlingReplicas
  /** True for a trusted peer that can rebuild shards. */
  readonly canRebuild: (peer: PeerId) => boolean
  /** Last known name of a peer, even if it is down or revoked; empty if it has none. */
  readonly peername: (peer: PeerId) => string
  /** Name of a peer for messages; its ID if it has none. */
  readonly nameOf: (peer: PeerId) => string
  /** Name and ID of a peer for messages, or the ID alone. */
  readonly label: (peer: PeerId) => string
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
  facts: Pick<Facts, 'current'>
  peerTable: Pick<PeerTable, 'get' | 'up' | 'peername'>
  recipients: Recipients
  events: SettlingComponents['events']
}

/** @param local - returns this peer, which is created last */
export function peerDirectory(
  { peerId, logger, network, consensus, metrics, facts, peerTable, recipients, events }: DirectoryComponents,
  local: () => Member,
  init: { pinOnlyOnUntrustedPeers?: boolean | undefined }
): PeerDirectory {
  const warnOnce = peerWarnings(logger.forComponent('cluster'))
  const onCutOff = (peer: PeerId, reason: string): void =>
    warnOnce(peer, `aborted a call to the untrusted peer ${peer}: ${reason}`)
  const limits = init.pinOnlyOnUntrustedPeers === true ? RELIED_ON_LIMITS : UNTRUSTED_LIMITS
  const remote = limitUntrusted({ network, consensus, onCutOff }, limits)
  const isTrusted = (peer: PeerId): boolean => peer === peerId || consensus.isTrusted(peer)
  const isTrustedToStore = storageTrust(isTrusted, init)
  const peername = (peer: PeerId): string => pingOf(metrics, peer).peername || peerTable.peername(peer)
  const isDurable = (peer: PeerId): boolean => {
    const ping = pingOf(metrics, peer)
    return ping.ipfsNetwork !== undefined || ping.isDurable === true
  }
  return {
    peerId,
    isDurable,
    settling: new SettlingReplicas({ isDurable, events }),
    hasEmbeddedNode: (peer) => pingOf(metrics, peer).ipfsNetwork !== undefined,
    trustOf: (peer) => peerTable.get(peer).trust,
    isExposed: (peer) => recipients.refusalOf(peer) !== undefined,
    confirmRecipient: (peer, options) => recipients.confirm(peer, options),
    isRefusedBy: (peer) => recipients.isRefusedBy(peer),
    member: (peer) => (peer === peerId ? local() : remote(peer)),
    livePeers: () => {
      const foreign = recipients.foreign()
      return peerTable.up().filter((peer) => !foreign.has(peer))
    },
    volunteers: () => [...reportedShares(metrics).keys()],
    isTrusted,
    isTrustedToStore,
    supplementary: () => facts.current.followers.filter((peer) => !isTrustedToStore(peer)),
    isSupplementary: (peer, pin) => facts.current.followers.includes(peer) && !isTrustedToStore(peer, pin),
    canRebuild: (peer) => peerTable.get(peer).features.includes('rebuild-shards'),
    peername,
    nameOf: (peer) => plainLine(peername(peer)) || peer,
    label: (peer) => (peername(peer) === '' ? peer : `${plainLine(peername(peer))} (${peer})`),
    limits,
    onCutOff
  }
}
