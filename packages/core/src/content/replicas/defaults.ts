// Times are in milliseconds.

/** Time for which a caller waits for the holdings of a peer. */
export const REFRESH_TIMEOUT = 2000

/** Time after which a poll fails. It is longer than the time that a peer waits for its IPFS node. */
export const POLL_TIMEOUT = 15_000

/**
 * Backoff of a follower after a peer has refused its poll, because followers may be numerous. Other peers retry in the
 * next round.
 */
export const REFUSAL_PAUSE = 10 * 60_000

/**
 * Maximum number of keys that are kept from the reports of all peers together, at about 100 bytes each. Further keys
 * are only counted.
 */
export const MAX_KEYS = 200_000

/** Maximum number of changed pins that are tracked until each peer reports again. Further changes are only counted. */
export const MAX_CHANGES = 10_000

/** A Go peer has to scan its pinset for a poll. If that takes longer than this, polls are spaced out. */
export const FAST_LISTING = 500

/** Inverse of the share of its time that a Go peer spends on the polls of all peers together. */
export const LISTING_PAUSE_FACTOR = 5

/** Maximum number of direct pins whose status is requested from a Go peer one by one in a poll. */
export const MAX_DIRECT_CHECKS = 1000

/** Time for which a Go peer counts as full after one of its pins failed for lack of disk space. */
export const FULL_TIME = 10 * 60_000

/**
 * Size of a test write to a Go peer, and the minimum interval between two writes. Go peers offer no call that removes
 * the test block.
 */
export const GO_PROBE = { bytes: 64 * 1024, interval: 60_000 }

/** Maximum number of peers whose last report is kept. The others count as unknown. */
export const MAX_LAST_REPORTS = 256
