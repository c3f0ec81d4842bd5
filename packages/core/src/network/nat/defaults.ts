/** AutoNAT v1 (https://github.com/libp2p/specs/blob/master/autonat/autonat-v1.md). */
export const AUTONAT_PROTOCOL = '/libp2p/autonat/1.0.0'

/** Largest AutoNAT message in bytes, as in go-libp2p. */
export const MAX_AUTONAT_MESSAGE = 4096

/**
 * The maximum number of addresses in a request. It keeps the request below {@link MAX_AUTONAT_MESSAGE} on a machine
 * with many interfaces.
 */
export const MAX_TESTED_ADDRESSES = 16

/** The timeout of an AutoNAT request in milliseconds. A Go peer reports a failed dial only after 15 seconds. */
export const AUTONAT_TIMEOUT = 30_000

/** The number of ports that one dial-back tries, and the timeout for each in milliseconds. */
export const MAX_DIAL_BACK_ADDRESSES = 4
export const DIAL_BACK_TIMEOUT = 5000

/** Rate limits for dial-backs, per peer and in total, as in go-libp2p. */
export const DIAL_BACKS_PER_PEER = { perSecond: 3 / 60, burst: 3 }
export const DIAL_BACKS = { perSecond: 30 / 60, burst: 30 }

/** Milliseconds until reachability is tested again, by the last result. */
export const RETEST_DELAY = { reachable: 900_000, unreachable: 300_000, unknown: 20_000 }

/** Milliseconds between checks of the external address and the relay reservation. */
export const TRAVERSAL_INTERVAL = 10_000

/** Milliseconds between searches for a UPnP gateway. The library's default is 5 seconds, forever. */
export const GATEWAY_SEARCH_INTERVAL = 300_000

/**
 * Limits of our relay in a cluster with a secret. go-libp2p's defaults, 2 minutes and 128 KiB, are meant for untrusted
 * peers, and would cut off the status of a few hundred pins. Pubsub and blocks avoid every connection that has limits.
 */
export const MEMBER_RELAY_LIMITS = { defaultDurationLimit: 3_600_000, defaultDataLimit: 1n << 32n }

/** The maximum number of reservations on our relay, as in go-libp2p. */
export const MAX_RESERVATIONS = 128
