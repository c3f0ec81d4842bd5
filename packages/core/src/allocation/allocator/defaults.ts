/**
 * The default metrics by which the allocator ranks peers, as in the Go release. It spreads pins over the values of the
 * tag `group`, then prefers the peers with the most free space. A peer must publish both metrics to be allocated pins.
 */
export const DEFAULT_ALLOCATE_BY: readonly string[] = ['tag:group', 'freespace']

/** Minimum time in milliseconds between two log lines about pins without enough peers. */
export const SHORTAGE_LOG_INTERVAL = 1000
/** Maximum number of peers that a log line about a shortage lists. */
export const SHORTAGE_LOG_PEERS = 20
