import type { PeerId } from '@ipfs-cluster/api'
import type { Datastore } from '@ipfs-cluster/datastore'
import type { RpcClient } from '@ipfs-cluster/gorpc'
import type { ComponentLogger, EventBus, PeerLog, WorkerRegistry } from '@ipfs-cluster/runtime'
import type { Allocator } from '../allocation/allocator/index.ts'
import type { Consensus } from '../consensus/interface.ts'
import type { Records } from '../consensus/records/index.ts'
import type { Adder, AdderComponents } from '../content/import/interface.ts'
import type { PeerState } from '../health/index.ts'
import type { Capacity } from '../ipfs/index.ts'
import type { IpfsConnector } from '../ipfs/interface.ts'
import type { DiskUsage } from '../members/disk-usage.ts'
import type { ClusterEvents } from '../members/events.ts'
import type { KnownMembers } from '../members/known-members.ts'
import type { ClusterNetwork } from '../members/member.ts'
import type { ClusterMetrics } from '../members/metrics.ts'
import type { SchedulingStates } from '../members/scheduling-states.ts'
import type { PinTracker } from '../tracker/index.ts'
import type { PinTraces } from './pin-traces.ts'

/** The components that the use cases of a peer are built on. */
export interface PeerComponents {
  logger: ComponentLogger
  peerId: PeerId
  events: EventBus<ClusterEvents>
  consensus: Consensus
  records: Records
  ipfs: IpfsConnector
  tracker: PinTracker
  workers: WorkerRegistry
  allocator: Allocator
  /** `allocator.balanced.reserve`. @default false */
  reservesSpace?: boolean | undefined
  /** A factory, since the adder uses the peer to pin the added content. */
  adder(components: AdderComponents): Adder
  metrics: ClusterMetrics
  network: ClusterNetwork
  schedulingStates: SchedulingStates
  known: Pick<KnownMembers, 'down' | 'isForgotten' | 'lacksTrustedMember' | 'tags'>
  /** Stores added blocks in the IPFS node, protected from garbage collection. */
  blockWriter: Pick<IpfsConnector, 'putBlocks'>
  /** True if the IPFS node cannot connect to that of a trusted peer. Absent: that is not checked. */
  hasUnconnectedMembers?: () => boolean
  /** Integrity of the files of the datastore. Absent: it has none. */
  datastoreState?: () => Pick<PeerState, 'hasUnverifiedTables' | 'isDatastoreDamaged'>
  /** Absent: the IPFS node never counts as full. */
  capacity?: Pick<Capacity, 'fullReason' | 'isLimited'>
  /** Used and free disk space of the datastore. Absent if unknown. */
  diskUsage?: () => Promise<DiskUsage>
  /** Peers whose clocks are wrong, each with a sentence about it. Absent: it is not known. */
  clocks?: () => ReadonlyMap<PeerId, string>
  /** Stores the progress of shard verification, and the outboxes of webhooks. */
  datastore: Datastore
  /** Calls the methods that Go peers lack. Absent: the peer has no connections. */
  extensionRpc?: RpcClient | undefined
  /** See `PeerInit.peerLog`. */
  peerLog?: Pick<PeerLog, 'lines'> | undefined
  /** Absent: changes of pins are not traced. */
  traces?: Pick<PinTraces, 'ofChanges'>
}
