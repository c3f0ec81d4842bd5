import type { PinOptions } from '@ipfs-cluster/api'
import type { RepairInit } from '../repair/index.ts'

/** Settings of a peer, as in the section `cluster` of service.json. Times are in milliseconds. */
export interface ClusterInit extends RepairInit {
  /** Human-readable name of the peer. */
  peername: string
  /**
   * Minimum number of copies of pins that do not specify it; -1 for every peer.
   *
   * @default -1
   */
  replicationFactorMin?: PinOptions['replicationFactorMin']
  /**
   * Maximum number of copies of pins that do not specify it; -1 for every peer.
   *
   * @default -1
   */
  replicationFactorMax?: PinOptions['replicationFactorMax']
  /**
   * Rely on untrusted peers for storage: their claims count as replicas, and release those of trusted peers.
   *
   * @default false
   */
  pinOnlyOnUntrustedPeers?: boolean | undefined
  /** Name of the cluster, shown in overviews. */
  clusterName?: string
  /**
   * Follow a cluster: the peer does not change the pinset, and does not query other peers for their status.
   *
   * @default false
   */
  followerMode?: boolean
  /**
   * Time between two scans of the pinset for expired pins and missing copies.
   *
   * @default 300,000
   */
  stateSyncInterval?: number
  /**
   * Time between two retries of failed and missing pins.
   *
   * @default 720,000
   */
  pinRecoverInterval?: number
  /**
   * Time between two checks for changed members.
   *
   * @default 5000
   */
  peerWatchInterval?: number
  /**
   * True if anybody in the network can use an API of this peer that changes pins, which a health check reports.
   *
   * @default false
   */
  hasOpenApi?: boolean
  /**
   * Leave the cluster and delete the pinset of this peer when it stops.
   *
   * @default false
   */
  leaveOnShutdown?: boolean
}

export const DEFAULT_REPLICATION_FACTOR = -1
export const DEFAULT_STATE_SYNC_INTERVAL = 5 * 60 * 1000
export const DEFAULT_PIN_RECOVER_INTERVAL = 12 * 60 * 1000
export const DEFAULT_PEER_WATCH_INTERVAL = 5000

// Times are in milliseconds.

/** Timeout for the ID of a member, and for its status of one CID. */
export const MEMBER_TIMEOUT = 15_000

/** Limits for calls to members that this peer does not trust. */
export interface UntrustedLimits {
  /** Timeout of a call that responds at once, and base of the time for a listing. */
  readonly timeout: number
  /** Timeout of a call that reads or writes content; in an upload, of each block. */
  readonly taskTimeout: number
  /** Further time of a listing for each pin in the pinset. Go peers list several times as fast. */
  readonly timePerPin: number
  /** Replies of a listing beyond those that the pinset explains. */
  readonly extraItems: number
}

export const UNTRUSTED_LIMITS: UntrustedLimits = {
  timeout: 2500,
  taskTimeout: 60_000,
  timePerPin: 0.2,
  extraItems: 1000
}

/** If the operator relies on untrusted peers, their listings are worth waiting for even on slow disks. */
export const RELIED_ON_LIMITS: UntrustedLimits = { ...UNTRUSTED_LIMITS, timePerPin: 2 }

/** Pause of the listings of an untrusted member that is cut off repeatedly. */
export const UNTRUSTED_BACKOFF = { initial: 10_000, max: 5 * 60_000 } as const

/** Members whose pauses are remembered; more than the metric store admits. */
export const MAX_BACKOFFS = 10_000

/** Largest reply of an untrusted member in bytes: to a method of the Go release, and to one that batches its replies. */
export const MAX_UNTRUSTED_REPLY = { single: 256 * 1024, batch: 1024 * 1024 } as const

/** Bytes of all replies in a stream of an untrusted member. Go peers repeat the addresses of their node in each status. */
export const MAX_UNTRUSTED_STREAM = { base: 256 * 1024, perPin: 8 * 1024 } as const

/** Untrusted peers that receive the blocks of an add beside a trusted one. The others fetch them over IPFS. */
export const MAX_UNTRUSTED_SINKS = 8

/** Statuses of untrusted members that one recovery of all pins reports. */
export const MAX_UNTRUSTED_RECOVERED = 10_000

/** Timeout for the data that a member contributes to an overview. Short, since a user is waiting. */
export const OVERVIEW_TIMEOUT = 2000

/**
 * Maximum number of unknown peers in an overview. The pinset may name any number of them; those with the most pins are
 * included.
 */
export const MAX_GONE_PEERS = 100

/** Backoff between attempts to connect the IPFS node to that of a member. */
export const SWARM_BACKOFF = { initial: 15_000, max: 10 * 60 * 1000 } as const

/** Time until the connection of two IPFS nodes is checked again. */
export const SWARM_RECHECK_INTERVAL = 60_000

/** Failed dials in a row after which the IPFS node of a member counts as unconnected. The first may be too early. */
export const SWARM_FAILURES = 2

/** IPFS nodes that are dialed in parallel, to limit the burst in a cluster of hundreds. */
export const MAX_PARALLEL_SWARM_DIALS = 8

/** Addresses that are tried per IPFS node. A node with many network interfaces has about twenty. */
export const MAX_SWARM_ADDRESSES = 32

/** Times until a member is checked again for whether it trusts this peer. That rarely changes. */
export const TRUST_RECHECK_INTERVALS = { refused: 60_000, trusted: 10 * 60_000 } as const

/** Members whose trust is checked in parallel. */
export const MAX_PARALLEL_TRUST_CHECKS = 16

/** Maximum number of peers that the log reports as not trusting this one, and as not trusted by it. */
export const MAX_TRUST_REPORTS = 20

/** The RPC protocol in the ID of a peer. */
export { RPC_PROTOCOL } from '@ipfs-cluster/gorpc'

/** Timeout for reading a cluster DAG. Short, since it is pinned on every peer. */
export const CLUSTER_DAG_TIMEOUT = 10_000

/** Time until a provisional pin is removed if the cluster does not pin the content. */
export const PROVISIONAL_PIN_TIMEOUT = 10 * 60_000

/** See `repair.releaseAfter`. */
export const DEFAULT_RELEASE_AFTER = 10 * 60_000

/** Time for which a peer waits for its IPFS node when it reports its holdings. */
export const NODE_TIMEOUT = 5000

/** Time between two checks of provisional pins. */
export const PROVISIONAL_PIN_CHECK_INTERVAL = 60_000

/** Pins that periodic tasks change in parallel: the consensus commits them together. */
export const MAX_PARALLEL_CHANGES = 64

/** Orphaned parts of items that are collected in one scan of the pinset. */
export const MAX_ORPHANED_PARTS = 1000

/** Time until a conversion fails because a peer has not pinned its part. */
export const CONVERSION_TIMEOUT = 10 * 60_000

/** Time between two checks of the parts of a conversion. */
export const CONVERSION_CHECK_INTERVAL = 500

/**
 * Time until a committed change is visible in the state of this peer: with a leader, that is shortly after the commit.
 */
export const MAX_STATE_LAG = 3000

/** Time between two checks for a committed change. */
export const STATE_CHECK_INTERVAL = 20

/** Share of one processor that the periodic checksum check of the datastore may use. */
export const CHECK_SHARE = 0.1

/**
 * Minimum time between two rebuilds of the datastore of a running peer. Each keeps a copy of the damaged folder, so a
 * failing disk would fill itself with them.
 */
export const MIN_REBUILD_INTERVAL = 60 * 60_000

/** Part of the pubsub topic of the CRDT, which separates clusters with the same secret. */
export const DEFAULT_CLUSTER_NAME = 'ipfs-cluster'
