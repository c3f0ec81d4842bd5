import type {
  AddedOutput,
  AddParams,
  Bandwidth,
  ConnectGraph,
  GlobalPinInfo,
  GlobalRepoGc,
  HealthCheck,
  Id,
  IpfsRepoStat,
  Overview,
  PeerId,
  Pin,
  PinChanges,
  PinInfo,
  PinOptions,
  Redundancy,
  ReplacementInfo,
  RetainedPinInfo,
  Safety,
  StatusFilter,
  Time
} from '@ipfs-cluster/api'
import type { AbortOptions, EventSource } from '@ipfs-cluster/utils'
import type { CID } from 'multiformats/cid'
import type { AddEntry, AddOptions } from '../adder/interface.ts'
import type { AllocationExplanation } from '../allocator/index.ts'
import type { ChangeOptions, Consensus } from '../consensus/interface.ts'
import type { ContentSource } from '../ipfs/interface.ts'
import type { ListPinsOptions, StatusCounts } from '../pintracker/interface.ts'
import type { ListedPin } from '../pintracker/listed-pin.ts'
import type { ClusterRepair } from '../repair/interface.ts'
import type { ClusterHoldings } from '../replicas/index.ts'
import type { ClusterErasure, LostBlock } from '../shards/index.ts'
import type { PinState } from '../state/interface.ts'
import type { DiskUsage } from './disk-usage.ts'
import type { ClusterEvents } from './events.ts'
import type { GoneMember } from './known-members.ts'
import type { Member } from './member.ts'
import type { ClusterMetrics } from './metrics.ts'
import type { SafetyOptions } from './safety.ts'

/**
 * A peer, as HTTP APIs and programs use it. Its methods are the use cases of IPFS Cluster for content, on all peers of
 * the cluster; everything else is a part of its own.
 */
export interface Cluster {
  readonly peerId: PeerId
  readonly peername: string
  readonly events: EventSource<ClusterEvents>
  /** The pinset as this peer knows it. */
  readonly state: PinState
  /** This peer alone. */
  readonly local: LocalPeer
  readonly members: ClusterMembers
  readonly metrics: ClusterMetrics
  /** What the IPFS nodes of the peers hold. */
  readonly holdings: Pick<ClusterHoldings, 'refresh'>
  /** Content as stored by the peers of the cluster. */
  readonly content: ClusterContent
  /** Maintenance, draining and rebalancing of peers, and the repair of pins with too few copies. */
  readonly repair: ClusterRepair
  /** Status, check and repair of erasure-coded items. */
  readonly erasure: ClusterErasure
  /** Synchronization with the changes of other peers. */
  readonly consensus: Pick<Consensus, 'outage' | 'progress' | 'announcedHeights' | 'giveUpUnavailable'>

  /**
   * Pins a CID. Resolves when the cluster has accepted the pin, not when IPFS nodes have the content.
   *
   * @throws ClusterError `ERR_NOT_ENOUGH_PEERS`, `ERR_PIN_CONFLICT`, `ERR_FOLLOWER_MODE`, as every method that changes
   * pins
   */
  pin(cid: CID, pinOptions: PinOptions, options?: PinCidOptions): Promise<Pin>
  /** Pins the CID that an IPFS path currently resolves to. */
  pinPath(path: string, pinOptions: PinOptions, options?: PinCidOptions): Promise<Pin>
  /**
   * Protects a DAG on the IPFS node of this peer from garbage collection until the cluster has pinned it. If the cluster
   * does not, the protection ends after 10 minutes.
   *
   * @throws ClusterError `ERR_FOLLOWER_MODE`; `ERR_IPFS` if the node lacks the root or cannot complete the DAG
   */
  pinProvisionally(cid: CID, options?: AbortOptions): Promise<void>
  /**
   * Changes some options of a pin. Its allocations stay the same unless the number of copies changes.
   *
   * @throws ClusterError `ERR_NOT_PINNED` without `create`
   */
  changePin(cid: CID, changes: PinChanges, options?: ChangePinOptions): Promise<Pin>
  /**
   * @returns the removed pin
   * @throws ClusterError `ERR_NOT_PINNED`
   */
  unpin(cid: CID, options?: ChangeOptions): Promise<Pin>
  unpinPath(path: string, options?: ChangeOptions): Promise<Pin>
  /** Pins that this peer will remove once their successors have their replicas, see {@link PinCidOptions.supersedes}. */
  replacements(): ReplacementInfo[]
  /** @throws ClusterError `ERR_NOT_PINNED`, `ERR_PIN_UNREADABLE` */
  pinGet(cid: CID, options?: AbortOptions): Promise<Pin>
  /** The CID that an IPFS path currently resolves to. */
  resolve(path: string, options?: AbortOptions): Promise<CID>

  /**
   * Status of a CID on all peers; `unpinned` if it is not in the pinset. An erasure-coded item is `pinned` while it can be
   * read, with an `error` that begins with "degraded" if it has lost redundancy, and `pin_error` if it cannot be read.
   */
  status(cid: CID, options?: AbortOptions): Promise<GlobalPinInfo>
  /** Explains the status of a CID. If it is not pinned, explains where a pin would be allocated. */
  explain(cid: CID, options?: AbortOptions): Promise<PinExplanation>
  /** Streams the status of all matching pins. */
  statusAll(filter: StatusFilter, options?: AbortOptions): AsyncIterable<GlobalPinInfo>
  /** Like {@link statusAll}, in batches and without decoding settled pins. */
  listStatuses(filter: StatusFilter, options?: ListPinsOptions): AsyncIterable<readonly ListedPin[]>
  /** Retries failed operations of a CID on all peers, and returns the new status. */
  recover(cid: CID, options?: AbortOptions): Promise<GlobalPinInfo>
  /**
   * Retries failed operations of a CID on this peer, and of the shards if it is a sharded item.
   *
   * @throws ClusterError `ERR_NOT_PINNED` if there is neither a pin nor a failed unpin
   */
  recoverLocal(cid: CID, options?: AbortOptions): Promise<PinInfo>
  /** Retries all failed operations on all peers, and yields those that were queued. */
  recoverAll(options?: AbortOptions): AsyncIterable<GlobalPinInfo>

  /**
   * Adds content. Yields one output for each node of the DAG, the root last. Unless `params.noPin` is set, the root is
   * pinned before the last output.
   */
  add(entries: AsyncIterable<AddEntry>, params: AddParams, options?: AddOptions): AsyncIterable<AddedOutput>
  /**
   * Converts a pinned item to an erasure code, or to copies with `none`. Its CID stays the same, and the former shards
   * or copies are kept until the new ones are complete.
   *
   * @yields the progress, and finally the item, whose `redundancy` describes the result
   * @throws ClusterError `ERR_NOT_PINNED`, `ERR_PIN_CONFLICT`, `ERR_NOT_ENOUGH_PEERS`
   */
  convert(root: CID, redundancy: Redundancy, options?: AbortOptions): AsyncIterable<AddedOutput>

  /** Resolves when the peer is READY: its consensus and its IPFS node are available. */
  ready(options?: AbortOptions): Promise<void>
  /**
   * Reason why this peer should not receive requests yet: it is not READY, or has not merged the changes made while it
   * was offline. Undefined if it can serve. Does not depend on other peers being online.
   */
  waitingFor(): string | undefined
}

/** One peer without the others. */
export interface LocalPeer extends Pick<Member, 'id' | 'peers' | 'status' | 'list' | 'recoverAll' | 'repoGc'> {
  /** Version of this program. */
  version(): string
  /** Number of pins by status. */
  pinCounts(options?: AbortOptions): Promise<StatusCounts>
  /** Time since which the oldest queued pin has been waiting; undefined if none is queued. */
  queuedSince(): Time | undefined
  /** True if the IPFS node cannot store further content. */
  isFull(): boolean
  /** Room that the datastore takes and has; undefined for one in memory. */
  diskUsage(): Promise<DiskUsage | undefined>
  /** Traffic with other peers by libp2p protocol. */
  bandwidthByProtocol(): Record<string, Bandwidth>
}

/** The peers of a cluster. */
export interface ClusterMembers {
  /** Former members that are offline, latest first. Forgotten after 30 days, or once they have been drained. */
  gone(): readonly GoneMember[]
  /** @returns the ID of the new member */
  add(peer: PeerId, options?: AbortOptions): Promise<Id>
  /** Removes a member. With repinning enabled, its pins are reallocated before. */
  remove(peer: PeerId, options?: AbortOptions): Promise<void>
  /** State of the peers and of the copies of pins, with recommendations. Does not read the pinset. */
  overview(options?: AbortOptions): Promise<Overview>
  /** Results of all checks, the most urgent first. */
  healthChecks(options?: AbortOptions): Promise<HealthCheck[]>
  /**
   * Number of pins by the replicas that exist, now or after the loss of further peers. Polls the peers for their holdings,
   * and does not scan the pinset.
   */
  safety(options?: SafetyOptions): Promise<Safety>
  /**
   * Content that peers keep until others have confirmed their replicas; of each peer that responds at most 10,000 pins.
   *
   * @throws ClusterError `ERR_PEER_UNREACHABLE` if `peer` is given, and its holdings are unknown
   */
  retained(options?: AbortOptions & { peer?: PeerId | undefined }): Promise<RetainedPinInfo[]>
  /**
   * Makes a peer unpin retained content without a confirmation. That may delete the last replica.
   *
   * @param cid - undefined for all of its retained content
   * @returns number of released pins
   */
  release(peer: PeerId, cid: CID | undefined, options?: AbortOptions): Promise<number>
  /** Connections between the peers, and between their IPFS nodes. */
  connectGraph(options?: AbortOptions): Promise<ConnectGraph>
  /** Total size of the repositories of all IPFS nodes that respond. */
  repoStat(options?: AbortOptions): Promise<IpfsRepoStat>
  /** Collects garbage on all IPFS nodes. */
  repoGc(options?: AbortOptions): Promise<GlobalRepoGc>
}

/** Reads content from the peers that have it. */
export interface ClusterContent {
  /**
   * Opens the DAG below a CID for one reader.
   *
   * @param options - the signal ends the read-ahead
   */
  open(root: CID, options?: AbortOptions): ContentSource
  /**
   * Like {@link open}, for erasure-coded items with lost shards, which IPFS nodes would search forever. Undefined for
   * all other content, which IPFS nodes can fetch themselves.
   */
  openIncomplete(root: CID, options?: AbortOptions): Promise<ContentSource | undefined>
  /**
   * Rebuilds a lost block of an erasure-coded item for a reader of this peer's IPFS node.
   *
   * @returns undefined if the block is not part of the group
   * @throws ClusterError `ERR_SHARDS_LOST` if too many shards are lost
   */
  rebuildBlock(block: LostBlock, options?: AbortOptions): Promise<Uint8Array | undefined>
}

/** Status and allocation of a CID, with the reasons for both. */
export interface PinExplanation {
  /** `detail` is set for every peer. */
  readonly info: GlobalPinInfo
  /** Current result of the allocator. Absent for pins on every peer, and if the allocator does not support it. */
  readonly allocation?: AllocationExplanation
}

export interface PinCidOptions extends ChangeOptions {
  /**
   * A pin that this one replaces. It is removed once the new one has its minimum of replicas, also after a restart of this
   * peer. Pinning it again, or unpinning the new one, cancels that.
   *
   * @default none
   */
  supersedes?: CID | undefined
  /**
   * Set if the content was just stored in the IPFS node of this peer, and has no other source. A new pin then gets a
   * trusted replica, as in an add.
   *
   * @default false
   */
  isAdded?: boolean
}

export interface ChangePinOptions extends ChangeOptions {
  /**
   * Pin the CID if it is not pinned.
   *
   * @default false
   */
  create?: boolean
}
