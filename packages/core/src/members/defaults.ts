// Times are in milliseconds.

/** Timeout for the ID of a member, and for its status of one CID. */
export const MEMBER_TIMEOUT = 15_000

/** Time for which a peer waits for its IPFS node when it reports its holdings. */
export const NODE_TIMEOUT = 5000

/** Time for which the status of a removed pin waits for another peer. It is short, because the Go release asks none. */
export const REMOVED_STATUS_TIMEOUT = 2000

/** Limits for calls to members that this peer does not trust. */
export interface UntrustedLimits {
  /** Timeout of a call that responds at once, and base of the time for a listing. */
  readonly timeout: number
  /** Timeout of a call that reads or writes content; in an upload, of each block. */
  readonly taskTimeout: number
  /** Additional time that a listing gets for each pin in the pinset. Go peers list several times as fast. */
  readonly timePerPin: number
  /** Number of replies that a listing may send beyond the number that the pinset explains. */
  readonly extraItems: number
}

export const UNTRUSTED_LIMITS: UntrustedLimits = {
  timeout: 2500,
  taskTimeout: 60_000,
  timePerPin: 0.2,
  extraItems: 1000
}

/**
 * The limits if the operator relies on untrusted peers, whose listings are then worth waiting for even on slow disks.
 */
export const RELIED_ON_LIMITS: UntrustedLimits = { ...UNTRUSTED_LIMITS, timePerPin: 2 }

/** Pause of the listings of an untrusted member that is cut off repeatedly. */
export const UNTRUSTED_BACKOFF = { initial: 10_000, max: 5 * 60_000 } as const

/** Maximum number of members whose pauses are tracked; more than the metric store admits. */
export const MAX_BACKOFFS = 10_000

/**
 * Largest reply of an untrusted member in bytes: to a method of the Go release, and to a method that batches its
 * replies.
 */
export const MAX_UNTRUSTED_REPLY = { single: 256 * 1024, batch: 1024 * 1024 } as const

/**
 * Bytes of all replies in a stream of an untrusted member. Go peers repeat the addresses of their node in each status.
 */
export const MAX_UNTRUSTED_STREAM = { base: 256 * 1024, perPin: 8 * 1024 } as const

/** Maximum number of statuses of untrusted members that one recovery of all pins reports. */
export const MAX_UNTRUSTED_RECOVERED = 10_000

/** Timeout for the data that a member contributes to an overview. Short, since a user is waiting. */
export const OVERVIEW_TIMEOUT = 2000

/** Time for which the URLs of the REST APIs are cached. It bounds the calls that clients cause between peers. */
export const ADVERTISED_APIS_TTL = 2000

/**
 * Maximum number of unknown peers in an overview. The pinset may name any number of them; the peers with the most pins
 * are included.
 */
export const MAX_DOWN_PEERS = 100

/** Backoff between attempts to connect the IPFS node to the node of a member. */
export const SWARM_BACKOFF = { initial: 15_000, max: 10 * 60 * 1000 } as const

/** Time until the connection of two IPFS nodes is checked again. */
export const SWARM_RECHECK_INTERVAL = 60_000

/**
 * Failed dials in a row after which the IPFS node of a member counts as unconnected. The first dial may be too early.
 */
export const SWARM_FAILURES = 2

/** Number of IPFS nodes of trusted peers that are dialed in parallel, and likewise of followers. */
export const MAX_PARALLEL_SWARM_DIALS = 8

/** Number of addresses that are tried per IPFS node. A node with many network interfaces has about twenty. */
export const MAX_SWARM_ADDRESSES = 32

/** Number of nodes that a peer adds to the peering list of Kubo, which sends each of them all its wants. */
export const MAX_PEERED_NODES = 256

/** Times until a member is checked again for whether it trusts this peer. That rarely changes. */
export const TRUST_RECHECK_INTERVALS = { refused: 60_000, trusted: 10 * 60_000 } as const

/** Number of members whose trust is checked in parallel. */
export const MAX_PARALLEL_TRUST_CHECKS = 16

/** Maximum number of peers that the log reports as not trusting this peer, and as not trusted by it. */
export const MAX_TRUST_REPORTS = 20

/** The RPC protocol in the ID of a peer. */
export { RPC_PROTOCOL } from '@ipfs-cluster/gorpc'

/** Maximum time by which the removal of a peer may be ahead of the local clock. */
export const MAX_CLOCK_LEAD = 10 * 60_000

/** See `cluster.peer_watch_interval`. */
export const DEFAULT_PEER_WATCH_INTERVAL = 5000

/** The number of untrusted members in the ID that an untrusted caller gets. All of them would cost a crowd N² bytes. */
export const SAMPLED_FOLLOWERS = 16

/** The number of other followers that an idle follower looks for, which is also the number that it dials at once. */
export const WANTED_NEIGHBORS = 3

/** Backoff between two searches for neighbors: while a follower is idle, and while it waits for content. */
export const NEIGHBOR_BACKOFF = {
  idle: { initial: 5000, max: 30 * 60_000 },
  fetching: { initial: 5000, max: 60_000 }
} as const

/** The maximum number of followers that wait for a dial, because they share a pin with this peer. */
export const MAX_WANTED_HOLDERS = 64

/**
 * Milliseconds after which a replica that nobody flushes counts as on disk. Linux writes changes back after about 35
 * seconds.
 */
export const SETTLING_TIME = 60_000
