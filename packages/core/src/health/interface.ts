import type { Alias, ClusterFacts, Deadline, Overview, PeerId, PeerOverview } from '@ipfs-cluster/api'
import type { PolicyReport } from '../allocation/policies/index.ts'
import type { RepairProgress } from '../controllers/placement/index.ts'
import type { Durability, IpfsNetworkProblems, NodePinning } from '../ipfs/index.ts'
import type { NodeNetwork } from '../members/metrics.ts'
import type { Refusal } from '../members/trust/recipients.ts'

/** A kind of new pin that the cluster would refuse. */
export interface WriteFailure {
  /** True for pins without options. */
  readonly isDefault: boolean
  /** True if only this peer refuses these pins. @default false */
  readonly isLocal?: boolean
  readonly reason: string
}

/** State of a cluster that the checks evaluate. */
export interface ClusterState extends Omit<Overview, 'next'> {
  /**
   * The followers besides this peer, and uninvited peers in a production cluster, that are online and have no
   * allocations. They come and go, so they are not among the `peers`.
   */
  readonly followers: readonly PeerOverview[]
  readonly facts: ClusterFacts
  /** See `Facts.otherEpochs`. */
  readonly otherEpochs: ReadonlyMap<PeerId, number>
  /** See `PeerTable.foreignMembers`. */
  readonly foreignMembers: ReadonlyMap<PeerId, string | undefined>
  /** The network of each embedded IPFS node, by peer. */
  readonly networks: ReadonlyMap<PeerId, NodeNetwork | undefined>
  /** The peers that send no content to public nodes, because of `ipfs_node.refuse_public_nodes`. */
  readonly refusing: ReadonlySet<PeerId>
  /** See `Recipients.refused`. */
  readonly refused: ReadonlyMap<PeerId, Refusal>
  /** See `PeerReport.settings`. */
  readonly settings: ReadonlyMap<PeerId, Readonly<Record<string, string>> | undefined>
  readonly writeFailures: readonly WriteFailure[]
  /** An alias whose pending version was never stored has no versions here. */
  readonly aliases: readonly Alias[]
  /** See `Safety.possiblyUnavailable`. */
  readonly possiblyUnavailable: number
  /** Number of unavailable pins that may never have been stored. See `findUnfetched`. */
  readonly unfetched: number
  /** See `Holders.inconclusive`. */
  readonly inconclusive: readonly PeerId[]
  /** Peers that are up, but have failed to report the results of their checks. */
  readonly unreported: readonly PeerId[]
  /** See `PeerReport.undecided`. */
  readonly undecided: ReadonlyMap<PeerId, readonly string[]>
  /** Peers whose blocks are not verified periodically. */
  readonly unscrubbed: readonly PeerId[]
  readonly policies: PolicyReport
  /** The checks whose results the peers report in `problems`. */
  readonly peerChecks: readonly Check[]
  readonly repair: Pick<RepairProgress, 'failed' | 'reasons'>
  /** Peers with clock skew, each with a sentence that describes it. */
  readonly clocks: ReadonlyMap<PeerId, string>
  /** False if only this peer was queried, so that nothing is known about the versions and the trust of the others. */
  readonly isComplete: boolean
  /** False until all peers that are online have sent their metrics to this peer, which has just started. */
  readonly isSettled: boolean
}

/** Facts that a peer reads once for its report and for all its checks. Unknown facts are absent. */
export interface PeerFacts {
  /** Why the IPFS node does not respond; empty if it does. */
  readonly ipfsError?: string
  readonly pinning?: NodePinning | undefined
  /** Bytes used by the IPFS node, and its limit. */
  readonly repoSize?: bigint | undefined
  readonly storageMax?: bigint | undefined
  /** True if the IPFS node cannot store further content. */
  readonly isFull?: boolean | undefined
  /** See `IpfsBucketStat.bucketFault`. */
  readonly bucketFault?: string | undefined
  readonly ipfsNetwork?: IpfsNetworkProblems | undefined
  /** See `IpfsConnector.durability`. */
  readonly durability?: Durability | undefined
  /** Free bytes on the disk of the datastore. */
  readonly diskFree?: number | undefined
  /** See `PeerOverview.historyFaults`. */
  readonly historyFaults?: readonly string[] | undefined
  /** See `PeerOverview.gcBlockedBy`. */
  readonly gcBlockedBy?: string | undefined
  /** See `PeerOverview.removalObstacle`. */
  readonly removalObstacle?: string | undefined
  /** APIs that should require credentials, but do not. */
  readonly openApis?: readonly string[] | undefined
  /** See `PeerOverview.deadlines`. */
  readonly deadlines?: readonly Deadline[] | undefined
}

/**
 * A problem that a check has found. It is `critical` if stored content is unavailable, if clients cannot read or write,
 * or if pinset data is lost. It is a `warning` if that will happen unless an operator acts.
 */
export interface Problem {
  /** `unknown` if the check can explain why it has no result yet. */
  readonly state: 'unknown' | 'warning' | 'critical'
  readonly text: string
  /** Figures about the problem. */
  readonly detail?: string
  /** The fix, as an imperative; empty if the cluster solves the problem itself. */
  readonly advice: string
  readonly peers?: readonly PeerId[]
  /**
   * True if the problem does not depend on which peers are online, so that it counts right after a start.
   *
   * @default false
   */
  readonly isCertain?: boolean
}

/** A named check. */
export interface Check {
  readonly name: string
  /** Statement that is true if there is no problem. */
  readonly ok: string
  /** Figures to show whether or not there is a problem. */
  readonly detail?: ((state: ClusterState) => string | undefined) | undefined
  /** The peers that a passing result does not cover. @default none */
  readonly skipped?: ((state: ClusterState) => readonly PeerOverview[]) | undefined
  /** The peers whose missing reports make a result unknown. @default the peers whose replicas cannot be counted */
  readonly awaited?: ((state: ClusterState) => readonly PeerOverview[]) | undefined
  /** True if the cluster does not use the feature that the check covers. @default false */
  readonly isDisabled?: ((state: ClusterState) => boolean) | undefined
  /** Looks for the problem. Returns undefined if there is none, and `unknown` if the state is inconclusive. */
  find(state: ClusterState): Problem | 'unknown' | undefined
}

/** A check of the cluster as a whole. */
export interface ClusterCheck extends Check {
  /** The worst state that `find` returns. */
  readonly severity: Problem['state']
}

/** A check that each peer makes of itself. */
export interface PeerCheck extends Omit<Check, 'find'> {
  readonly severity: Problem['state'] | ((peers: readonly PeerOverview[], state: ClusterState) => Problem['state'])
  /** Milliseconds for which the problem has to last. @default 0 */
  readonly after?: number
  /** True if the facts come from the IPFS node, and are unknown while it is down. @default false */
  readonly needsNode?: boolean
  /** True if the facts lack what the check needs, although the IPFS node may respond. @default false */
  readonly isUndecided?: (facts: PeerFacts) => boolean
  /** Tests for the problem. An error counts as a failure. */
  readonly isFailing: (facts: PeerFacts) => boolean | Promise<boolean>
  /** @param names - peers that have the problem */
  readonly text: (names: string, peers: readonly PeerOverview[]) => string
  readonly advice: (names: string, peers: readonly PeerOverview[], state: ClusterState) => string
}

/** A check whose condition needs a component, and is added when the check is registered. */
export type CheckTexts = Omit<PeerCheck, 'isFailing'>
