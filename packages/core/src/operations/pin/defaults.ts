// Times are in milliseconds.

/** Time until a provisional pin is removed if the cluster does not pin the content. */
export const PROVISIONAL_PIN_TIMEOUT = 10 * 60_000

/** Time between two checks of provisional pins. */
export const PROVISIONAL_PIN_CHECK_INTERVAL = 60_000

/** The number of pins that periodic tasks change in parallel. The consensus commits them together. */
export const MAX_PARALLEL_CHANGES = 64

/**
 * Time until a committed change is visible in the state of this peer: with a leader, that is shortly after the commit.
 */
export const MAX_STATE_LAG = 3000

/** Time between two checks for a committed change. */
export const STATE_CHECK_INTERVAL = 20

/** Time since its latest shard after which the sharded add of a Go peer counts as abandoned. */
export const MAX_GO_SHARD_INTERVAL = 86_400_000

/** The replication factor -1 pins content on every peer. */
export const DEFAULT_REPLICATION_FACTOR = -1

/** Time between the removal of the last request and the expiry of its pin, in which late requests can arrive. */
export const DEFAULT_GRACE_PERIOD = 3_600_000

/** Milliseconds for which the records of a release and of a removed version are kept. */
export const RELEASE_RETENTION = 30 * 86_400_000
