/**
 * @packageDocumentation
 *
 * A peer of a cluster. `createPeer` creates one from settings, and from custom components if there are any.
 *
 * @example const peer = createPeer({ peerId, cluster: { peername: 'here' }, datastore: { location:
 *   '/var/lib/cluster/leveldb' } }) await peer.start() await peer.cluster.ready() await peer.cluster.pin(cid,
 *   defaultPinOptions()) await peer.stop()
 */
export type { ClusterAccess, IdentityGrant, Login } from '../access/index.ts'
export type { OwnedPin, OwnedRequests, RequestLabels, RequestRange, Reservation } from '../operations/requests/index.ts'
export type { ClusterSizes } from '../controllers/sizes/index.ts'
export { refusalOf } from '../access/admission/gate.ts'
export type { AdmissionCheck, AuditEvent, AuditLog, Caller, Change } from '../access/admission/index.ts'
export type { ConsensusComponents, ConsensusSetup } from './consensus-setup.ts'
export type { Connections, ConnectionsInit } from '../members/rpc/connections.ts'
export type { ClusterInit } from './defaults.ts'
export type { DiskUsage } from '../members/disk-usage.ts'
export type { ClusterEvents } from '../members/events.ts'
export { decodeStatusEntry, globalPinInfoOf, statusEntryOf } from '../members/status/global-pin-info.ts'
export { peerMapOf } from '../tracker/index.ts'
export type { ClusterAliases } from '../operations/aliases/index.ts'
export type { ChangePolicyOptions } from '../allocation/policies/index.ts'
export type { Cluster, ClusterPolicies } from './interface.ts'
export type { PinExplanation } from '../members/status/interface.ts'
export type { ClusterContent } from '../content/content.ts'
export type { ChangePinOptions, PinCidOptions, ResolveOptions } from '../operations/pin/interface.ts'
export type { ConfirmOptions } from '../operations/pin/confirmations.ts'
export type { ConfirmedPins } from '../operations/pin/confirmed-pins.ts'
export type { ClusterMembers, LocalPeer, OverviewOptions } from './members/interface.ts'
export type { InformersInit } from '../allocation/informer/informers.ts'
export type { Liveness, PeerRow } from '../members/peer-row.ts'
export { peerInitFromConfig } from './from-config.ts'
export type { ClusterNetwork, Member } from '../members/member.ts'
export { NO_NETWORK } from '../members/member.ts'
export type { ClusterMetrics, PingValue } from '../members/metrics.ts'
export type { ServedCertificate } from '../health/index.ts'
export type { SafetyOptions } from '../health/safety.ts'
export type { ConfigOrigin } from './plugins.ts'
export { loadPlugins } from './plugins.ts'
export type { PeerInit, PeerOverrides } from './init.ts'
export type { Peer } from './peer.ts'
export { createPeer } from './peer.ts'
export type {
  ClusterRepair,
  DrainProgress,
  Move,
  RebalancePlan,
  RebalanceProgress,
  RepairInit,
  RepairProgress
} from '../controllers/placement/index.ts'
export type { ChangeOptions } from '../consensus/interface.ts'
export type { ClusterDenylist, DenialsInit, DenyOptions } from '../access/denylist/index.ts'
export type { ClusterErasure } from '../content/shards/index.ts'
export type { AddEntry } from '../content/import/interface.ts'
export type { StatusEntry, SettledStatus } from '../tracker/index.ts'
export { settledInfo } from '../tracker/status.ts'
export { VERSION } from '@ipfs-cluster/api'
export type { ClusterWebhooks } from '../controllers/webhooks/index.ts'
export type { SchedulingState } from '../members/scheduling-states.ts'
export { startEpoch } from '../members/trust/epochs.ts'
export { isFull } from '../members/trust/merge-facts.ts'
export { parseInvitation } from '../members/trust/invitation-token.ts'
export type { InvitationToken } from '../members/trust/invitation-token.ts'
export { redeemInvitation } from '../members/trust/redeem.ts'
export type { Joined } from '../members/trust/redeem.ts'
export type { NodeNetwork, RefusedNodes } from '../members/metrics.ts'
