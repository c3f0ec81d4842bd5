import type { PeerId } from '@ipfs-cluster/api'
import type { Datastore } from '@ipfs-cluster/datastore'
import type { RpcClient } from '@ipfs-cluster/gorpc'
import type { ComponentLogger, EventBus, PeerLog, WorkerRegistry } from '@ipfs-cluster/runtime'
import type { AuditLog } from '../access/admission/index.ts'
import type { Allocator } from '../allocation/allocator/index.ts'
import type { Freshness, PinWriter } from '../consensus/index.ts'
import type { Consensus } from '../consensus/interface.ts'
import type { Records } from '../consensus/records/index.ts'
import type { Adder, AdderComponents } from '../content/import/interface.ts'
import type { AcceptedLosses, DamageRecord } from '../content/verify/index.ts'
import type { ProvisionalPins } from '../controllers/retention/provisional-pins.ts'
import type { Capacity, NodeWatch } from '../ipfs/index.ts'
import type { IpfsConnector } from '../ipfs/interface.ts'
import type { Disk } from '../members/disk-usage.ts'
import type { ClusterEvents } from '../members/events.ts'
import type { IpfsSwarm } from '../members/ipfs-swarm.ts'
import type { PeerTable } from '../members/peer-table.ts'
import type { ClusterNetwork } from '../members/member.ts'
import type { ClusterMetrics } from '../members/metrics.ts'
import type { SchedulingStates } from '../members/scheduling-states.ts'
import type { PinTracker } from '../tracker/index.ts'
import type { LocalTrash } from '../tracker/trash/local-trash.ts'
import type { Facts } from '../members/trust/facts.ts'
import type { Recipients } from '../members/trust/recipients.ts'

/** The components that the use cases of a peer are built on. */
export interface PeerComponents {
  logger: ComponentLogger
  peerId: PeerId
  events: EventBus<ClusterEvents>
  consensus: Consensus
  writer: PinWriter
  records: Records
  facts: Facts
  freshness: Freshness
  ipfs: IpfsConnector
  nodeWatch: Omit<NodeWatch, 'ipfs'>
  tracker: PinTracker
  /** The storage share of this peer. Set only on a volunteer. */
  share?: { readonly allocatable: number } | undefined
  workers: WorkerRegistry
  allocator: Allocator
  /** The setting `allocator.balanced.allocate_by`. */
  allocateBy?: readonly string[] | undefined
  /** The setting `allocator.balanced.reserve`. @default false */
  reservesSpace?: boolean | undefined
  /** Creates the adder. This is a factory, because the adder uses the peer to pin the added content. */
  adder(components: AdderComponents): Adder
  metrics: ClusterMetrics
  network: ClusterNetwork
  schedulingStates: SchedulingStates
  peerTable: PeerTable
  recipients: Recipients
  /** The peers that the configuration or the peerstore names. */
  configuredPeers: () => Promise<PeerId[]>
  localTrash: LocalTrash
  damaged: DamageRecord
  losses: AcceptedLosses
  /** Stores added blocks in the IPFS node, protected from garbage collection. */
  blockWriter: ProvisionalPins
  swarm: Pick<IpfsSwarm, 'hasUnconnectedMembers'>
  capacity: Pick<Capacity, 'fullReason' | 'isLimited' | 'reclaimsTrash' | 'withoutTrash'>
  /** The peers with clock skew, each with a message that describes it. */
  clocks: () => ReadonlyMap<PeerId, string>
  datastore: Datastore
  disk: Disk
  /** Calls the methods that Go peers lack. Undefined if the peer has no connections. */
  extensionRpc: RpcClient | undefined
  /** See `PeerInit.audit`. */
  audit?: AuditLog | undefined
  /** See `PeerInit.peerLog`. */
  peerLog?: Pick<PeerLog, 'lines'> | undefined
}
