// Times are in milliseconds.

/** Time for which a caller waits for the holdings of a peer. */
export const REFRESH_TIMEOUT = 2000

/** Time after which a poll fails. Longer than a peer waits for its IPFS node. */
export const POLL_TIMEOUT = 15_000

/** Pause after a peer has refused a poll, for followers, which may be many. Other peers repeat it at the next round. */
export const REFUSAL_PAUSE = 10 * 60_000

/** Keys that are kept of the reports of all peers together, at some 100 bytes each. Further ones are only counted. */
export const MAX_KEYS = 200_000

/** Changed pins that are remembered until each peer has reported again. Further ones are only counted. */
export const MAX_CHANGES = 10_000

/** A Go peer has to scan its pinset for a poll. If that takes longer than this, polls are spaced out. */
export const FAST_LISTING = 500

/** Inverse of the share of its time that a Go peer spends on the polls of all peers together. */
export const LISTING_PAUSE_FACTOR = 5

/** Direct pins whose status is requested from a Go peer one by one in a poll. */
export const MAX_DIRECT_CHECKS = 1000

/** Time for which a Go peer counts as full after one of its pins failed for lack of disk space. */
export const FULL_TIME = 10 * 60_000

/** Size of a test write to a Go peer, and the minimum milliseconds between two. Go peers have no call that removes it. */
export const GO_PROBE = { bytes: 64 * 1024, interval: 60_000 }

/** Peers whose last report is kept. The others count as unknown. */
export const MAX_LAST_REPORTS = 256
