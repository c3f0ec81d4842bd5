/** The entry of `trustedPeers` that trusts every peer. */
export const EVERYBODY = '*'

/** Metric whose senders are the members of the cluster. */
export const DEFAULT_PEERSET_METRIC = 'ping'

/** Number of changes that the `batching` option may hold back. Further changes wait for a commit. */
export const DEFAULT_MAX_QUEUE_SIZE = 50_000

/** Bytes of changes that are appended to the journal at once. */
export const MAX_APPENDED_SIZE = 1024 * 1024

/** Maximum number of changes that are queued for the journal. Callers with further changes wait. */
export const MAX_WAITING_CHANGES = 10_000

/**
 * Minimum milliseconds from a change until reallocated pins are compared with concurrent changes of users. Random
 * jitter makes it up to three times as long, so that mostly one peer corrects and the others see the result.
 */
export const RECONCILE_DELAY = 500

/** Maximum log lines per minute about the invalid entries of other peers, which may add any number of them. */
export const MAX_WARNINGS_PER_MINUTE = 20

/** Milliseconds between log lines of a replica that waits for its first pinset. */
export const FIRST_SYNC_REMINDER = 60_000

/** Share of one CPU that the periodic checksum check of the datastore may use. */
export const CHECK_SHARE = 0.1

/**
 * Minimum time between two rebuilds of the datastore of a running peer. Each rebuild keeps a copy of the damaged
 * directory, so a failing disk would fill itself with the copies.
 */
export const MIN_REBUILD_INTERVAL = 60 * 60_000

/** Share of the time that is spent verifying the tables that the start has skipped. Those tables are already in use. */
export const DEFERRED_CHECK_SHARE = 0.5

/**
 * Milliseconds between two checks of new tables. Compactions write gigabytes in an hour, which would delay a restart.
 */
export const RECENT_CHECK_INTERVAL = 10_000
