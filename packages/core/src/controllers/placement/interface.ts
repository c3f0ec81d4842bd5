import type {
  BlockingPinInfo,
  Id,
  IpfsRepoStat,
  PeerId,
  Pin,
  PinInfo,
  SchedulingAction,
  SizeTotal,
  Time
} from '@ipfs-cluster/api'
import type { AbortOptions, ComponentLogger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Allocator, GroupsOf, PinSizes, SpaceGuard, StorageTrust } from '../../allocation/allocator/index.ts'
import type { TagSource } from '../../allocation/failure-domains.ts'
import type { Policies } from '../../allocation/policies/index.ts'
import type { PinWriter } from '../../consensus/index.ts'
import type { Consensus } from '../../consensus/interface.ts'
import type { ClusterHoldings } from '../../content/replicas/index.ts'
import type { ShardNeighbours } from '../../content/shards/index.ts'
import type { MemberStatusOptions } from '../../members/member.ts'
import type { Coordination } from '../../members/coordination.ts'
import type { PeerTable } from '../../members/peer-table.ts'
import type { RemovalGate } from '../../members/removal-gate.ts'
import type { SchedulingState, SchedulingStates } from '../../members/scheduling-states.ts'
import type { Facts } from '../../members/trust/facts.ts'
import type { ControllerRuntime } from '../runtime/index.ts'
import type { RebalancePlan } from './rebalance-planner.ts'

/** Settings of the repair: `cluster.disable_repinning` and the group `cluster.repair` of service.json. */
export interface RepairInit {
  /**
   * Keeps the allocations of peers that go offline.
   *
   * @default true
   */
  disableRepinning?: boolean
  repair?: {
    /**
     * Milliseconds for which a peer or its IPFS node may be down before its pins are reallocated. A damaged or failed
     * replica is replaced after the same time, but after two minutes at the earliest.
     *
     * @default 0, at the alert, as in the Go release
     */
    after?: number | undefined
    /**
     * Like `after`, for erasure-coded shards. They are rebuilt whatever `disableRepinning` is.
     *
     * @default `after` if that is set; otherwise 600,000
     */
    rebuildShardsAfter?: number | undefined
    /**
     * Milliseconds after which the shards of a converted pin are removed, and after which a
     * follower that may not ask for confirmations releases content.
     *
     * @default 600,000
     */
    releaseAfter?: number
    /**
     * Number of pins that this peer reallocates before the new peers have fetched their content.
     *
     * @default 1000
     */
    concurrency?: number
    /**
     * Bytes that this peer moves at once for repairs, drains and rebalancing together. A larger pin moves alone.
     *
     * @default 0, no limit
     */
    maxBytes?: number
    /**
     * Milliseconds between two rounds in which this peer verifies its pins and shards; 0 disables them.
     *
     * @default 30 days
     */
    scrubInterval?: number
  }
  /**
   * Milliseconds between two pings of a peer.
   *
   * @default 15,000
   */
  monitorPingInterval?: number
}

export interface RepairComponents extends MemberCalls {
  peerTable: Pick<PeerTable, 'get' | 'writers'>
  facts: Pick<Facts, 'events'>
  logger: ComponentLogger
  consensus: Pick<Consensus, 'state' | 'peers' | 'isTrusted' | 'isRevoked' | 'leader' | 'fault' | 'quorum'>
  writer: PinWriter
  /** See `Pinning.withFactors`. */
  withFactors: (pin: Pin) => Pin
  coordination: Pick<Coordination, 'isCoordinator' | 'writers' | 'candidates'>
  runtime: Pick<ControllerRuntime, 'add'>
  allocator: Allocator
  groupsOf: GroupsOf
  policies: Pick<Policies, 'isEnabled' | 'find' | 'findFor' | 'of' | 'peers'>
  sizes: PinSizes
  space: Pick<SpaceGuard, 'reserve' | 'free'>
  schedulingStates: SchedulingStates
  removalGate: Pick<RemovalGate, 'whyOutdated'>
  holdings: Pick<
    ClusterHoldings,
    | 'failingFor'
    | 'fullPeers'
    | 'peersThatAre'
    | 'lastFailed'
    | 'lastMissing'
    | 'latest'
    | 'lastReport'
    | 'mergeFailedAt'
    | 'nodeDownFor'
    | 'refresh'
    | 'retainersOf'
  >
}

/** The information that placement needs from the members of the cluster. */
export interface MemberCalls extends TagSource {
  peerId: PeerId
  isTrustedToStore: StorageTrust
  /** See `PeerDirectory.isSupplementary`. */
  isSupplementary: StorageTrust
  /** Online followers with a storage budget that may get the content of this cluster. */
  volunteers: () => readonly PeerId[]
  /** Name and ID of a peer, for log lines. */
  label: (peer: PeerId) => string
  /** Members that are online. */
  livePeers(options?: AbortOptions): Promise<readonly PeerId[]>
  /** The IDs of all members. */
  ids(options?: AbortOptions): AsyncIterable<Id>
  /** Members that refuse calls of this peer, and so may not receive its changes either. */
  refusing(): readonly PeerId[]
  repoStat(peer: PeerId, options?: AbortOptions): Promise<IpfsRepoStat>
  /**
   * True if a peer stores the content of a CID; false if the peer cannot be reached. The default proof is a sample.
   *
   * @throws ClusterError `ERR_NOT_TRUSTED` if the peer does not trust this peer
   */
  hasContent(peer: PeerId, cid: CID, options?: MemberStatusOptions): Promise<boolean>
  /** True if a verification by {@link hasContent} waits for the blocks on one of these peers to reach its disk. */
  isSettling(cid: CID, peers: readonly PeerId[]): boolean
  /** Status of a pin on a peer. */
  statusOn(peer: PeerId, cid: CID, options: AbortOptions): Promise<PinInfo>
  /** Pins that a peer failed to pin. */
  failedPins(peer: PeerId, options: AbortOptions): AsyncIterable<CID>
  /** The other shards of the group of an erasure-coded shard. Undefined for other pins, and if they cannot be read. */
  neighbours(pin: Pin, options: AbortOptions): Promise<ShardNeighbours | undefined>
  /** True if a peer can rebuild lost shards. Go peers cannot. */
  canRebuild(peer: PeerId): boolean
}

/** Reallocations by this peer since its start. The other peers do their share. */
export interface RepairProgress {
  /** Peers that have been offline for too long. */
  down: PeerId[]
  /** End of the grace period of the other offline peers. Undefined if there are none. */
  startsAt?: Record<PeerId, Time> | undefined
  /** Number of pins that were allocated to other peers. */
  placed: number
  /** Number of pins with surplus replicas that were removed. */
  trimmed: number
  /** Number of pins that were reallocated, but whose new peers do not have the content yet. */
  waiting: number
  /** Number of under-replicated pins whose last repair has failed. */
  failed: number
  /** Reasons of the first failures, and of peers that do not report whether they store the content. */
  reasons: string[]
}

/** Progress of a drain, from the whole pinset. */
export interface DrainProgress {
  peer: PeerId
  /** Number of pins on the peer when the drain began; 0 if it is not drained. */
  total: number
  /**
   * Number of pins still allocated to the peer, or, once there are none, of the pins that it retains. At 0, the peer
   * can be removed, unless the drain is inactive.
   */
  left: number
  /** True if no drain is running. The last replicas of pins on every peer are then not counted. */
  isInactive: boolean
  /** Size of the pins still allocated to the peer. Absent once the drain is complete. */
  size?: SizeTotal | undefined
  /** Number of these pins that were reallocated, but whose new peers do not have the content yet. */
  moving: number
  /** Number of pins on every peer, which need no reallocation. */
  everywhere: number
  /** Known reasons why pins are left, with instructions. */
  reasons: string[]
  /** The first pins that are left, each with the reason. */
  blocking: BlockingPinInfo[]
  /** The first pins that were moved without a confirmation, because no peer stores their content. */
  neverHeld: CID[]
}

/** Progress of a rebalancing that was started on this peer. */
export interface RebalanceProgress {
  state: 'idle' | 'running' | 'stopping'
  /** Number of moves. */
  total: number
  done: number
  /** Number of moves whose new peer does not have the content yet. */
  moving: number
  failed: number
  /** True if the plan left out a peer or reached its size limit, so that another run is needed. */
  isPartial: boolean
  /** Reasons of the first failures, and why the plan is partial. */
  reasons: string[]
}

/**
 * Operations for peers and their pins. Scheduling states are cluster-wide and survive restarts. Go peers ignore
 * them.
 */
export interface ClusterRepair {
  /** Peers that are under maintenance, cordoned, drained or lost. */
  schedulingStates(): SchedulingState[]
  /**
   * Lets a peer be offline without a reallocation of its pins.
   *
   * @param options.until - Unix milliseconds at which the maintenance ends. If absent, it lasts until {@link uncordon}
   * @throws ClusterError `ERR_SCHEDULING_LIMIT` if too many peers have a scheduling state, `ERR_BAD_PEER_ID` if the
   *   peer ID is malformed, `ERR_SCHEDULING_CONFLICT` if the pins of an import are leaving the peer
   */
  setMaintenance(peer: PeerId, options?: AbortOptions & { until?: number }): Promise<SchedulingState>
  /**
   * Excludes a peer from new allocations. The peer keeps its pins.
   *
   * @throws ClusterError `ERR_SCHEDULING_LIMIT` if too many peers have a scheduling state, `ERR_BAD_PEER_ID` if the
   *   peer ID is malformed, `ERR_SCHEDULING_CONFLICT` if the pins of an import are leaving the peer
   */
  cordon(peer: PeerId, options?: AbortOptions): Promise<SchedulingState>
  /**
   * Moves all pins of a peer to others, each only once another peer stores its content, and excludes the peer from new
   * allocations. A drained peer that was stopped counts as removed after an hour.
   *
   * @param options.toMinimum - if there are too few other peers, reduce pins to their minimum number of replicas
   * @throws ClusterError `ERR_SCHEDULING_LIMIT` if too many peers have a scheduling state, `ERR_BAD_PEER_ID` if the
   *   peer ID is malformed
   */
  drain(peer: PeerId, options?: AbortOptions & { toMinimum?: boolean }): Promise<SchedulingState>
  /** Computes the progress of a drain by scanning the pinset. */
  drainProgress(peer: PeerId, options?: AbortOptions): Promise<DrainProgress>
  /**
   * Ends maintenance, cordon or drain. Pins that were moved already stay on their new peers.
   *
   * @param options.kind - the state to end. `drain` includes `lost`. If absent, any state is ended
   * @throws ClusterError `ERR_SCHEDULING_CONFLICT` if the peer is in another state
   */
  uncordon(peer: PeerId, options?: AbortOptions & { kind?: SchedulingAction }): Promise<void>
  progress(): RepairProgress

  /** Plans moves that correct policy violations, spread replicas over groups, and balance storage. Changes nothing. */
  planRebalance(options?: AbortOptions): Promise<RebalancePlan>
  /**
   * Executes a plan in the background. Each pin is added to its new peer first, and removed from the old peer once the
   * new peer stores the content. If this peer stops, the moves that it has started still finish.
   *
   * @throws ClusterError `ERR_BUSY` while another plan is executed
   */
  startRebalance(plan: RebalancePlan, options?: AbortOptions): Promise<void> | void
  rebalanceProgress(): RebalanceProgress
  /** Starts no more moves, and completes or reverts the moves in progress. Resolves when they have ended. */
  stopRebalance(options?: AbortOptions): Promise<void>
}
