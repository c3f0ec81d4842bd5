import type { Alias, Overview, PeerId, Time } from '@ipfs-cluster/api'
import type { IpfsNetworkProblems } from '../ipfs/index.ts'
import type { RepairProgress } from '../controllers/placement/index.ts'
import type { PolicyReport } from '../allocation/policies/index.ts'

/** State of a cluster that the checks evaluate. */
export interface ClusterState extends Omit<Overview, 'next'> {
  /** True if lost shards are rebuilt automatically. */
  readonly rebuildsShards: boolean
  /** Absent: the cluster has no aliases. */
  readonly aliases?: readonly Alias[] | undefined
  /** Absent: the cluster has no placement policies. */
  readonly policies?: PolicyReport | undefined
  readonly repair: Pick<RepairProgress, 'failed' | 'reasons'>
  /** Peers whose clocks are wrong, each with a sentence about it. */
  readonly clocks: ReadonlyMap<PeerId, string>
  /** False if only this peer was queried, so that nothing is known about the versions and the trust of the others. */
  readonly isComplete: boolean
  /** False until all peers that are online have sent their metrics to this one, which has just started. */
  readonly isSettled: boolean
}

/** State of a peer that its own checks evaluate. Facts that are not known are absent. */
export interface PeerState {
  /** Why the IPFS node does not respond; empty if it does. */
  readonly ipfsError?: string
  /** Bytes used by the IPFS node, and its limit. */
  readonly repoSize?: bigint | undefined
  readonly storageMax?: bigint | undefined
  /** True if the IPFS node cannot store further content. */
  readonly isFull?: boolean | undefined
  /** See `IpfsBucketStat.bucketFault`. */
  readonly bucketFault?: string | undefined
  readonly ipfsNetwork?: IpfsNetworkProblems | undefined
  /** True if the IPFS node cannot connect to that of a trusted peer that is online. */
  readonly hasUnconnectedMembers?: boolean | undefined
  /** True if peer discovery through `peer_addresses` is failing, and no peer is connected. */
  readonly isIsolated?: boolean | undefined
  /** Free bytes on the disk of the datastore. */
  readonly diskFree?: number | undefined
  /** True until the tables that a large datastore has skipped at the start are verified. */
  readonly hasUnverifiedTables?: boolean | undefined
  /** True if the datastore is corrupt and not rebuilt yet. */
  readonly isDatastoreDamaged?: boolean | undefined
  /** Number of failed pins and unpins. */
  readonly failed?: number | undefined
  /** Number of pins and shards with corrupt or missing blocks that are not repaired yet. */
  readonly damaged?: number | undefined
  /** Time since which the oldest queued pin has been waiting. */
  readonly queuedSince?: Time | undefined
  /** True if the peer knows of changes that it has not merged. */
  readonly lacksChanges?: boolean | undefined
  /** See `PeerOverview.historyFaults`. */
  readonly historyFaults?: readonly string[] | undefined
  /** True if webhook deliveries keep failing, or events were dropped recently. */
  readonly hasFailingWebhooks?: boolean | undefined
  /** True if the peer is a Raft member that does not replicate the log. */
  readonly isStalled?: boolean | undefined
  /** APIs that should require credentials, but do not. */
  readonly openApis?: readonly string[] | undefined
  /** True if the cluster has users, and every holder of the cluster secret can change their records. */
  readonly hasOpenRecords?: boolean | undefined
  /** True if a denylist file cannot be read or written, or has malformed lines. */
  readonly hasDenylistProblem?: boolean | undefined
  /** True if changes to the records can be neither fetched nor stored. */
  readonly hasStalledRecords?: boolean | undefined
  /** True if tokens are rejected because the peer has lost records. */
  readonly hasLostRecords?: boolean | undefined
}

/** A problem that a check has found. */
export interface Problem {
  /** `unknown` if the check can explain why it has no result yet. */
  readonly state: 'unknown' | 'warning' | 'critical'
  readonly text: string
  /** Figures about it. */
  readonly detail?: string
  /** What to do, as an imperative; empty if the cluster solves the problem itself. */
  readonly advice: string
  readonly peers?: readonly PeerId[]
}

/** A named check. */
export interface Check {
  readonly name: string
  /** Statement that is true if there is no problem. */
  readonly ok: string
  /** Figures to show whether or not there is a problem. */
  readonly detail?: ((peers: ClusterState['peers']) => string | undefined) | undefined
  /** @returns undefined if there is no problem; `unknown` if the state does not tell */
  find(state: ClusterState): Problem | 'unknown' | undefined
}
