import type { PeerId } from '@ipfs-cluster/api'
import type { Datastore, LevelDatastoreInit } from '@ipfs-cluster/datastore'
import type { ComponentLogger, Metrics, PeerLog, Tracer, WorkerRegistry } from '@ipfs-cluster/runtime'
import type { AdmissionCheck, AuditLog } from '../access/admission/index.ts'
import type { Allocator, AllocatorComponents, AllocatorInit } from '../allocation/allocator/index.ts'
import type { Informer, PluginInformerComponents } from '../allocation/informer/index.ts'
import type { InformersInit } from '../allocation/informer/informers.ts'
import type { MonitorInit } from '../allocation/monitor/index.ts'
import type { CrdtInit } from '../consensus/crdt/index.ts'
import type { RaftInit } from '../consensus/raft/index.ts'
import type { Adder, AdderComponents } from '../content/import/index.ts'
import type { IpfsConnector, IpfsHttpComponents, IpfsHttpInit, NodeChannel } from '../ipfs/index.ts'
import type { ConnectionsInit } from '../members/rpc/connections.ts'
import type { Network, NetworkComponents } from '../network/index.ts'
import type { PinTracker, PinTrackerComponents, PinTrackerInit } from '../tracker/index.ts'
import type { VolunteerInit } from '../tracker/volunteer/index.ts'
import type { ConsensusComponents, ConsensusSetup } from './consensus-setup.ts'
import type { ClusterInit } from './defaults.ts'
import type { FactsInit } from '../members/trust/facts.ts'
import type { NodeNetwork, RefusedNodes } from '../members/metrics.ts'

/** Settings of the components of a peer, named like the sections of service.json. */
export interface PeerInit {
  peerId: PeerId
  cluster: ClusterInit & { monitorPingInterval?: number }
  /** The settings of LevelDB. Required, unless `overrides.datastore` replaces it. */
  datastore?: LevelDatastoreInit
  /**
   * Set if the datastore is empty or older than at the last run. The peer then drops its pending removals.
   *
   * @default false
   */
  isDatastoreOutdated?: boolean | undefined
  /**
   * Directory of the database for users, tokens and other records. If absent, the records share the datastore of the
   * pinset, and the peer does not detect lost revocations.
   */
  recordsLocation?: string
  /**
   * Milliseconds for which old changes to the records are kept; `Infinity` keeps all of them.
   *
   * @default `crdt.history`
   */
  recordsHistory?: number | undefined
  /**
   * The file for the cluster facts, and the facts that the configuration adds.
   *
   * @default none, stored in the datastore
   */
  facts?: Pick<FactsInit, 'path' | 'configured' | 'protectsApis' | 'raiseFormat'>
  /** Network of the embedded IPFS node. If absent, the network is unknown, as for Kubo. */
  ipfsNetwork?: NodeNetwork | undefined
  /** The members that get no content from this peer. The embedded node must refuse the same nodes. @default none */
  refusedNodes?: RefusedNodes | undefined
  /** The channel to the embedded IPFS node. If absent, all calls use HTTP. */
  nodeChannel?: NodeChannel | undefined
  /** The audit log. If absent, changes and refusals are not audited. */
  audit?: AuditLog | undefined
  crdt?: CrdtInit
  /** If set, the consensus is Raft, and `crdt` is ignored. */
  raft?: RaftInit
  ipfsHttp?: IpfsHttpInit
  stateless?: PinTrackerInit
  balanced?: AllocatorInit
  limits?: {
    /**
     * Set if the IPFS node is the embedded one, which reports the real free space of its disk, and enforces `storage`.
     *
     * @default false
     */
    isEmbedded?: boolean
    /**
     * Bytes that the IPFS node may store.
     *
     * @default 0, no limit
     */
    storage?: number
  }
  /**
   * Storage budget of a follower. Ignored without `cluster.followerMode`. If absent, the peer stores all of its pins.
   */
  volunteer?: VolunteerInit | undefined
  /** Metrics that the peer publishes; absent sections are disabled. */
  informers?: InformersInit
  /** The settings of the libp2p host. If absent, the peer runs without a network. */
  connections?: ConnectionsInit
  monitor?: Pick<MonitorInit, 'checkInterval'>
  logger?: ComponentLogger
  /** The recent entries of the log, which trusted peers can read. If absent, they read an empty log. */
  peerLog?: Pick<PeerLog, 'lines'> | undefined
  /** Lists the background work. Pass one to add the workers of other components of the process. @default a new one */
  workers?: WorkerRegistry
  /** Registry of `@ipfs-cluster/metrics`. If absent, nothing is counted. */
  metrics?: Metrics | undefined
  /** Traces requests. If absent, they are not traced. */
  tracer?: Tracer | undefined
  /** Custom components that replace the default ones. */
  overrides?: PeerOverrides
}

/**
 * Custom components. The peer calls each factory once, and starts and stops the result. See docs/how-to/embedding.md.
 */
export interface PeerOverrides {
  /** Replaces LevelDB. The peer neither repairs a custom datastore nor monitors its disk space. */
  datastore?: (components: { logger: ComponentLogger; metrics?: Metrics | undefined }) => Datastore
  /** Replaces the libp2p host. Requires `connections`, which contains the private key. */
  network?: (components: NetworkComponents) => Network
  consensus?: (components: ConsensusComponents) => ConsensusSetup
  tracker?: (components: PinTrackerComponents) => PinTracker
  ipfs?: (components: IpfsHttpComponents) => IpfsConnector
  allocator?: (components: AllocatorComponents) => Allocator
  /** Informers that are added to the default ones. */
  informers?: readonly ((components: PluginInformerComponents) => Informer)[]
  adder?: (components: AdderComponents) => Adder
  /**
   * Checks that run in order before each change that a user requests.
   *
   * @default none, so every change is admitted
   */
  admission?: readonly AdmissionCheck[]
}
