import type {
  Bandwidth,
  ConnectGraph,
  HealthCheck,
  Id,
  IpfsRepoStat,
  LogLine,
  Overview,
  PeerApi,
  PeerChanges,
  PeerId,
  RepoGc,
  RetainedPinInfo,
  Safety,
  Time,
  TimelineEntry,
  TrendRange,
  TrendSample,
  WorkerStatus
} from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ServedCertificate } from '../../health/index.ts'
import type { SafetyOptions } from '../../health/safety.ts'
import type { DiskUsage } from '../../members/disk-usage.ts'
import type { PeerRow } from '../../members/peer-row.ts'
import type { Member } from '../../members/member.ts'
import type { StatusCounts } from '../../tracker/interface.ts'

/** The operations that involve only this peer. */
export interface LocalPeer extends Pick<Member, 'id' | 'peers' | 'status' | 'list' | 'recoverAll' | 'repoGc'> {
  /** Version of this program. */
  version(): string
  /** Number of pins by status. */
  pinCounts(options?: AbortOptions): Promise<StatusCounts>
  /** Time since which the oldest queued pin has been waiting; undefined if none is queued. */
  queuedSince(): Time | undefined
  /** True if the IPFS node cannot store further content. */
  isFull(): boolean
  /** Used and free disk space of the datastore; undefined for an in-memory datastore. */
  diskUsage(): Promise<DiskUsage | undefined>
  /**
   * Records the TLS certificate that an API serves, for the `deadlines` check.
   *
   * @param api - the section of the API in `service.json`
   */
  setCertificate(api: string, certificate: ServedCertificate): void
  /** The background work of this peer, sorted by name. */
  workers(): WorkerStatus[]
  /** Traffic with other peers by libp2p protocol. */
  bandwidthByProtocol(): Record<string, Bandwidth>
}

export interface OverviewOptions extends AbortOptions {
  /** Name of a tag by which to group the peers. @default no groups */
  by?: string | undefined
}

export interface RemovePeerOptions extends AbortOptions {
  /** Never trust the peer again. A production cluster always revokes a removed peer. @default false */
  revoke?: boolean
}

/** The peers of a cluster. */
export interface ClusterMembers {
  /**
   * The state of each member, this peer first. A member that is down is omitted after 30 days, a drain, or its removal.
   */
  rows(): readonly PeerRow[]
  /** The other peers that are trusted by their ID, even if they have never started. */
  listed(): readonly PeerId[]
  /** REST APIs of the trusted members that are up, ready, and neither under maintenance nor draining. Sorted by ID. */
  apis(options?: AbortOptions): Promise<PeerApi[]>
  /** @returns the ID of the new member */
  add(peer: PeerId, options?: AbortOptions): Promise<Id>
  /**
   * Sets tags of a peer, or trusts it, on all peers.
   *
   * @throws ClusterError `ERR_BAD_REQUEST` for a revoked peer or an invalid tag, `ERR_NOT_SUPPORTED` for tags of a Go
   *   peer
   */
  change(peer: PeerId, changes: Partial<PeerChanges>, options?: AbortOptions): Promise<void>
  /**
   * Removes a member. Its pins are reallocated if it is revoked, or if repinning is enabled.
   *
   * @throws ClusterError `ERR_PEER_REMOVAL` with CRDT consensus, unless the peer is down or revoked
   */
  remove(peer: PeerId, options?: RemovePeerOptions): Promise<void>
  /** State of the peers and of the replicas of pins, with recommendations. Does not read the pinset. */
  overview(options?: OverviewOptions): Promise<Overview>
  /** Recent figures of the cluster, or of one peer, oldest first. Makes no calls. Empty for an unknown peer. */
  trends(range: TrendRange, peer?: PeerId): TrendSample[]
  /** The latest changes of peers, health checks, aliases and erasure-coded pins, newest first. */
  timeline(): TimelineEntry[]
  /**
   * The recent log entries of a trusted peer, oldest first.
   *
   * @throws ClusterError `ERR_BAD_REQUEST` for an untrusted peer, `ERR_RPC_SERVER` for a Go peer
   */
  logs(peer: PeerId, options?: AbortOptions): Promise<LogLine[]>
  /** Results of all checks, the most urgent first. */
  healthChecks(options?: AbortOptions): Promise<HealthCheck[]>
  /**
   * Number of pins by the replicas that exist, now or after the loss of further peers. Polls the peers for their
   * holdings, and does not scan the pinset.
   */
  safety(options?: SafetyOptions): Promise<Safety>
  /**
   * Lists the content that peers keep until others have confirmed their replicas. Includes at most 10,000 pins of each
   * peer that responds.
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
  /** Total size of the repositories of all IPFS nodes that respond, except the nodes of followers. */
  repoStat(options?: AbortOptions): Promise<IpfsRepoStat>
  /** Collects garbage on all IPFS nodes. Yields the results in parts, peer by peer, in the order of their IDs. */
  repoGc(options?: AbortOptions): AsyncIterable<RepoGc>
}
