/**
 * @packageDocumentation
 *
 * A peer of a cluster. `createPeer` creates one from settings, and from custom components if there are any.
 *
 * @example
 * const peer = createPeer({ peerId, cluster: { peername: 'here' }, datastore: { location: '/var/lib/cluster/leveldb' } })
 * await peer.start()
 * await peer.cluster.ready()
 * await peer.cluster.pin(cid, defaultPinOptions())
 * await peer.stop()
 */
export type { ClusterAccess, IdentityGrant, Login } from '../access/index.ts'
export type { OwnedPin, OwnedRequests, RequestLabels, RequestRange, Reservation } from '../requests/index.ts'
export type { ClusterSizes } from '../sizes/index.ts'
export { refusalOf } from '../admission/gate.ts'
export type { AdmissionCheck, AuditEvent, AuditLog, Caller, Change } from '../admission/index.ts'
export type { ConsensusComponents, ConsensusSetup } from './consensus-setup.ts'
export type { Connections, ConnectionsInit } from '../members/rpc/connections.ts'
export type { ClusterInit } from './defaults.ts'
export type { DiskUsage } from '../members/disk-usage.ts'
export type { ClusterEvents } from '../events/index.ts'
export { decodeStatusEntry, globalPinInfoOf, statusEntryOf } from '../status/global-pin-info.ts'
export type { ClusterAliases } from '../aliases/index.ts'
export type { ChangePolicyOptions } from '../policies/index.ts'
export type { Cluster, ClusterPolicies } from './interface.ts'
export type { PinExplanation } from '../status/interface.ts'
export type { ClusterContent } from '../adding/interface.ts'
export type { ChangePinOptions, PinCidOptions, ResolveOptions } from '../pinning/interface.ts'
export type { ConfirmOptions } from '../pinning/confirmations.ts'
export type { ConfirmedPins } from '../pinning/confirmed-pins.ts'
export type { ClusterMembers, LocalPeer, OverviewOptions } from '../members/interface.ts'
export type { InformersInit } from '../informer/informers.ts'
export type { DownMember } from '../members/known-members.ts'
export { peerInitFromConfig } from './from-config.ts'
export type { ClusterNetwork, Member } from '../members/member.ts'
export { NO_NETWORK } from '../members/member.ts'
export type { ClusterMetrics, PingValue } from '../members/metrics.ts'
export type { SafetyOptions } from '../health/safety.ts'
export { parsePing } from '../members/metrics.ts'
export type { ConfigOrigin } from './plugins.ts'
export { loadPlugins } from './plugins.ts'
export type { PeerInit, PeerOverrides } from './init.ts'
export type { Peer } from './peer.ts'
export { createPeer } from './peer.ts'
export type {
  ClusterRepair,
  DrainProgress,
  SchedulingKind,
  Move,
  SchedulingState,
  RebalancePlan,
  RebalanceProgress,
  RepairInit,
  RepairProgress
} from '../repair/index.ts'
export type { ChangeOptions } from '../consensus/interface.ts'
export type { ClusterDenylist, DenialsInit, DenyOptions } from '../denials/index.ts'
export type { ClusterErasure } from '../shards/index.ts'
export type { AddEntry } from '../adder/interface.ts'
export type { StatusEntry, SettledStatus } from '../pintracker/index.ts'
export { settledInfo } from '../pintracker/status.ts'
export { VERSION } from '@ipfs-cluster/api'
export type { ClusterWebhooks } from '../webhooks/index.ts'
