/**
 * The metrics that a peer must publish to be allocated pins, as in the Go release v1.1.6: pins are spread over groups,
 * then the peers with most free space come first.
 */
export const DEFAULT_ALLOCATE_BY: readonly string[] = ['tag:group', 'freespace']

/** Minimum time in milliseconds between two log lines about pins without enough peers. */
export const SHORTAGE_LOG_INTERVAL = 1000
/** Maximum number of peers that a log line about a shortage lists. */
export const SHORTAGE_LOG_PEERS = 20
