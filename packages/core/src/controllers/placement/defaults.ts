// Times are in milliseconds.

/** Number of pins that one peer reallocates before the new peers have fetched their content. */
export const DEFAULT_CONCURRENCY = 1000

/** Time for which a peer may be down before its erasure-coded shards are rebuilt elsewhere. */
export const DEFAULT_REBUILD_AFTER = 10 * 60 * 1000

/** Maximum number of pins of each kind that the progress of a drain lists. */
export const MAX_NAMED_PINS = 50

/**
 * Number of pins that are processed in parallel. Each pin queries one peer at a time, and their changes are committed
 * together.
 */
export const MAX_PARALLEL_PINS = 24

/**
 * Number of restored pins that are reallocated in parallel. No peer is queried for them, so this limits only the size
 * of a change.
 */
export const MAX_PARALLEL_RESTORED = 500

/** Time between two checks of the peers, and from a change of a pin to its repair. */
export const RECHECK_INTERVAL = 2000

/** Time until a pin whose content does not arrive gives up its slot. */
export const STALL_TIMEOUT = 5 * 60 * 1000

/** Bytes per millisecond below which a transfer counts as stalled, whatever its peer reports. */
export const MIN_TRANSFER_RATE = 250

/** Maximum time between two checks of a transfer that counts toward `repair.max_bytes`. */
export const MAX_TRANSFER_PAUSE = 30_000

/** Number of transfers at which `repair.max_bytes` counts as reached, however small they are. */
export const MAX_TRANSFERS = 10_000

/** Number of failures that a rebalancing lists with their reasons. The others are only counted. */
export const MAX_LOGGED_FAILURES = 5

/** Time before a failed merge from which a peer may lack changes. It covers their delivery and clock skew. */
export const MERGE_FAILURE_MARGIN = 60 * 1000

/** Time after which this peer handles a loss that a Go peer should have handled. */
export const OVERDUE_AFTER = 60 * 1000

/**
 * Time until a drained peer that is offline, and that no pin is allocated to, counts as removed. Longer than a restart
 * of the machine.
 */
export const REMOVED_AFTER = 60 * 60 * 1000

/** Maximum number of peers that are collected from an imported pinset. */
export const MAX_IMPORTED_PEERS = 10_000

/** Maximum number of peers of an imported pinset that are marked as lost. This many fit into the cluster facts. */
export const MAX_LOST = 500

/** Time for which peers of an imported pinset are marked as lost. */
export const LOST_STATE_TTL = 30 * 24 * 60 * 60 * 1000

/**
 * Time after an import in which pins wait for peers that have not started yet, before they settle for their minimum.
 */
export const LATECOMER_TIME = 60 * 60 * 1000

/** Maximum number of moves in a plan. The next plan contains the others. */
export const MAX_MOVES = 10_000

/** Maximum number of scans of the pinset that select the moves of a plan. */
export const MAX_PLAN_SCANS = 10

/** Time for which repair avoids a peer that failed to store a shard or a replica, unless no other peer serves as well. */
export const FAILURE_TTL = 60 * 60 * 1000

/** Number of erasure-coded groups whose placement is checked in one scan. They take some megabytes. */
export const MAX_GROUPS = 5000

/**
 * Number of erasure-coded groups with lost shards that are compared if several peers are down. They take some tens of
 * megabytes.
 */
export const MAX_DAMAGED_GROUPS = 100_000

/**
 * Number of shards that one scan moves away from other shards of their group. These moves are not urgent, since none of
 * the shards is lost.
 */
export const MAX_RELOCATIONS = 100

/** Number of shards that one scan reallocates from a peer that failed to pin them. */
export const MAX_FAILED_SHARDS = 1000

/**
 * Minimum milliseconds for which an IPFS node fails before the pins that it lacks move, and for which a replica is
 * damaged or failed before it is replaced. Kubo also fails while it collects garbage, and most damage heals in place.
 */
export const MIN_FAILING_TIME = 120_000
