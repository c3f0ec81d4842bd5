// Times are in milliseconds.

export const DEFAULT_STATE_SYNC_INTERVAL = 5 * 60 * 1000

export const DEFAULT_PIN_RECOVER_INTERVAL = 12 * 60 * 1000

/** See `repair.releaseAfter`. */
export const DEFAULT_RELEASE_AFTER = 10 * 60_000

/** Share of the time that background reads of content take. Verifying 1 TiB takes about two days. */
export const READ_SHARE = 0.05
